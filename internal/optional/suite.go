package optional

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/suite"
)

// This file translates the scenarios of tests for package suite, which reads no file.

var errSetsUp = errors.New("this test shares its broker's state, so its scenario can only say what passes: add a fault rule in the test itself")

// readTest reads the scenario of a test that keeps the records of those before it.
func readTest(start *server.Config, text []byte) (suite.Test, error) {
	s, err := scenario.Parse("", text)
	if err != nil {
		return suite.Test{}, err
	}
	if len(s.Faults)+len(s.GroupConfig)+len(s.BrokerConfig) > 0 {
		return suite.Test{}, errSetsUp
	}
	c := *start
	c.Topics, c.Expected = nil, map[string]uint64{}
	if err := ApplyScenario(&c, s); err != nil {
		return suite.Test{}, err
	}
	return suite.Test{
		Criteria: c.Criteria, Expected: c.Expected, IsUnchecked: s.Expect == scenario.ExpectNothing,
		HasOptions: len(bytes.Trim(text, "{} \r\n")) > 0,
	}, nil
}

// undoneFlags returns the flags of the start that do not hold with these expected numbers of records and these topics.
func undoneFlags(start *server.Config, expected map[string]uint64, topics []broker.Topic) (flags []string) {
	for _, want := range start.Topics {
		if !slices.ContainsFunc(topics, func(got broker.Topic) bool { return satisfies(got, want) }) {
			flags = append(flags, "--topic "+want.Name)
		}
	}
	for topic, want := range start.Expected {
		if got, ok := expected[topic]; !ok || got != want {
			flags = append(flags, fmt.Sprintf("--records %s=%d", topic, want))
		}
	}
	return flags
}

// satisfies reports whether a topic has all that want declares.
func satisfies(got, want broker.Topic) bool {
	if want.Partitions > 0 && got.Partitions != want.Partitions {
		return false
	}
	for name, value := range want.Configs {
		if got.Configs[name] != value {
			return false
		}
	}
	return got.Name == want.Name
}
