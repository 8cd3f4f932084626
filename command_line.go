package fencepost

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
)

// CommandFlags sets the flags of the command fencepost that equal the other options, for "Copy command" on the page. Leave
// out --seed and --fault, which the broker adds, and passwords. Without this option, the command has only the seed, the
// brokers, the topics and the fault rules.
func CommandFlags(flags ...string) Option {
	return func(c *config) error { c.flags = append([]string{}, flags...); return nil }
}

// commandLine returns the words of the command that repeats the run, with the fault rules that are active now.
func (b *Broker) commandLine() []string {
	words := append([]string{"fencepost", "--seed", strconv.FormatUint(b.seed, 10)}, b.config.flags...)
	var topics []broker.Topic // that the flags create
	var rules []fault.Rule    // that the flags add
	if b.config.flags != nil {
		topics, rules = b.config.topics, slices.Clone(b.config.scenarioRules)
	} else if n := b.config.broker.Brokers; n > 1 {
		words = append(words, "--brokers", strconv.Itoa(n))
	}
	if b.gateway == nil { // a real cluster keeps its topics
		b.broker.EachTopic(func(name string, partitions int, _ int64) {
			isGiven := slices.ContainsFunc(topics, func(t broker.Topic) bool { return t.Name == name })
			if partitions > 1 && !isGiven && !strings.HasPrefix(name, "__") {
				words = append(words, "--topic", fmt.Sprintf("%s:%d", name, partitions))
			}
		})
	}
	for _, f := range b.Faults() {
		text := f.Rule.String()
		if i := slices.IndexFunc(rules, func(r fault.Rule) bool { return r.String() == text }); i >= 0 {
			rules = slices.Delete(rules, i, i+1)
		} else {
			words = append(words, "--fault", text)
		}
	}
	return append(words, "--", "YOUR-PROGRAM")
}
