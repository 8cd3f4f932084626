package verdict

import (
	"cmp"
)

// This file words a report for a Go test, which has options in place of flags. api is the package of those options: kafkatest or fencepost.

// optionsOfFlags has the option for each flag that a message of the broker names. A flag with its value comes before the flag alone.
var optionsOfFlags = []spelling{
	{flagPattern("expect at-least-once"), `Expect("at-least-once")`},
	{flagPattern(`identity (\S*key)`), `Identity("$2")`},
	{flagPattern("identity"), "Identity"},
	{flagPattern("records 0"), "ExpectRecords(topic, 0)"},
	{flagPattern(`records (\S+)=N`), `ExpectRecords("$2", N)`},
	{flagPattern("records"), "ExpectRecords"},
	{flagPattern("ordered"), "Ordered"},
	{flagPattern("data"), "DataDir"},
	{flagPattern("brokers"), "Brokers"},
	{flagPattern("listen ADDR=ADVERTISED"), `Listen("ADDR=ADVERTISED")`},
	{flagPattern(`topic (\S+), or in a running broker with fencepost topics create \S+`), `Topic("$2", 1)`},
	{flagPattern(`topic (\S+)`), `Topic("$2", 1)`},
	{flagPattern(`kafka-version (\S+)`), `KafkaVersion("$2")`},
}

// SentenceInGo returns a sentence with options in place of flags.
func SentenceInGo(sentence string) string {
	return respell(sentence, optionsOfFlags, "kafkatest.")
}

// InGo returns a copy of a report for a Go test to print.
func InGo(r Report) Report {
	r = reword(r, SentenceInGo)
	for _, t := range r.Topics {
		for n, f := range t.Findings {
			t.Findings[n].Advice = cmp.Or(SentenceInGo(f.AdviceInGo), f.Advice)
		}
	}
	return r
}
