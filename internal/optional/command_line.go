package optional

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
)

// commandLine returns the words of the command that repeats the run, with the fault rules that are active now.
func commandLine(s *server.Server) []string {
	words := append([]string{"fencepost", "--seed", strconv.FormatUint(s.Config.Seed, 10)}, s.Config.Flags...)
	var topics []broker.Topic // that the flags create
	var rules []fault.Rule    // that the flags add
	if s.Config.Flags != nil {
		topics, rules = s.Config.Topics, slices.Clone(s.Config.ScenarioRules)
	} else if n := s.Config.Broker.Brokers; n > 1 {
		words = append(words, "--brokers", strconv.Itoa(n))
	}
	if !s.Backend.IsReal() { // a real cluster keeps its topics
		s.Backend.EachTopic(func(name string, partitions int, _ int64) {
			isGiven := slices.ContainsFunc(topics, func(t broker.Topic) bool { return t.Name == name })
			if partitions > 1 && !isGiven && !strings.HasPrefix(name, "__") {
				words = append(words, "--topic", fmt.Sprintf("%s:%d", name, partitions))
			}
		})
	}
	if s.Config.DropsAcks && s.Config.Flags == nil { // else it is one of the flags
		words = append(words, "--drop-acks")
	}
	rules = append(rules, sharedInRepeat(s)...)
	for _, f := range s.Faults.Status() {
		text := f.Rule.String()
		if i := slices.IndexFunc(rules, func(r fault.Rule) bool { return r.String() == text }); i >= 0 {
			rules = slices.Delete(rules, i, i+1)
		} else {
			words = append(words, "--fault", text)
		}
	}
	return append(words, "--", "YOUR-PROGRAM")
}

// sharedInRepeat returns the rules that --drop-acks adds to the command. A rule from the page replaces none of them in this run,
// but it does as a flag, so the command has to name those.
func sharedInRepeat(s *server.Server) []fault.Rule {
	own := s.Faults.OwnStatus()
	return slices.DeleteFunc(s.Config.SharedRules(), func(shared fault.Rule) bool {
		return slices.ContainsFunc(own, func(f fault.Status) bool { return fault.Replaces(f.Rule, shared) })
	})
}
