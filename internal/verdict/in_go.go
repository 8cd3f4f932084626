package verdict

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file words a report for a Go test, which has options in place of flags. api is the package of those options: kafkatest or fencepost.

// optionsOfFlags has the option for each flag that a message of the broker names. A flag with its value comes before the flag alone.
var optionsOfFlags = []struct {
	flag   func() *regexp.Regexp
	option string
}{
	{flagPattern("expect at-least-once"), `Expect("at-least-once")`},
	{flagPattern("identity key"), `Identity("key")`},
	{flagPattern("identity"), "Identity"},
	{flagPattern("records 0"), "ExpectRecords(topic, 0)"},
	{flagPattern("records"), "ExpectRecords"},
	{flagPattern("ordered"), "Ordered"},
	{flagPattern("brokers"), "Brokers"},
	{flagPattern("listen ADDR=ADVERTISED"), `Listen("ADDR=ADVERTISED")`},
	{flagPattern(`topic (\S+), or in a running broker with fencepost topics create \S+`), `Topic("$2", 1)`},
	{flagPattern(`topic (\S+)`), `Topic("$2", 1)`},
	{flagPattern(`kafka-version (\S+)`), `KafkaVersion("$2")`},
}

func flagPattern(flag string) func() *regexp.Regexp { return text.Regexp(`(^|[ (])--` + flag) }

// SentenceInGo returns a sentence with options in place of flags.
func SentenceInGo(sentence, api string) string {
	for _, o := range optionsOfFlags {
		if strings.Contains(sentence, "--") {
			sentence = o.flag().ReplaceAllString(sentence, "${1}"+api+"."+o.option)
		}
	}
	return sentence
}

// InGo returns a copy of a report for a Go test to print. The texts that quote records stay as they are.
func InGo(r Report, api string) Report {
	all := func(sentences []string) (inGo []string) {
		for _, s := range sentences {
			inGo = append(inGo, SentenceInGo(s, api))
		}
		return inGo
	}
	r.Topics, r.Notes, r.Limits = slices.Clone(r.Topics), all(r.Notes), all(r.Limits)
	for i := range r.Topics {
		t := &r.Topics[i]
		t.Findings, t.Doubts, t.Notes, t.Limits = slices.Clone(t.Findings), slices.Clone(t.Doubts), all(t.Notes), all(t.Limits)
		for n, f := range t.Findings {
			t.Findings[n].Advice = SentenceInGo(cmp.Or(f.AdviceInGo, f.Advice), api)
		}
		for n, d := range t.Doubts {
			t.Doubts[n].DecidedBy = SentenceInGo(d.DecidedBy, api)
		}
	}
	return r
}
