package verdict

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file words a report for a test, which has options in place of flags.

// A spelling is the option that a test has for a flag. $2 is what the flag's pattern has in parentheses.
type spelling struct {
	flag   func() *regexp.Regexp
	option string
}

func flagPattern(flag string) func() *regexp.Regexp { return text.Regexp(`(^|[ (])--` + flag) }

// spellings has the options of the packages that use the HTTP API. Other flags stay, because those packages pass flags on.
var spellings = map[string][]spelling{
	"python": spellingsOf(`expect="at-least-once"`, `identity="$2"`, `topics=[{"name": "$2", "records": N}]`),
	"java":   spellingsOf(`expect = "at-least-once"`, `identity = "$2"`, `topics = "{name: $2, records: N}"`),
	"node":   spellingsOf(`expect: 'at-least-once'`, `identity: '$2'`, `topics: [{ name: '$2', records: N }]`),
}

func spellingsOf(atLeastOnce, identity, records string) []spelling {
	return []spelling{
		{flagPattern("expect at-least-once"), atLeastOnce},
		{flagPattern(`identity (\S*key)`), identity},
		{flagPattern("identity"), "the option identity"},
		{flagPattern(`records (\S+)=N`), records},
	}
}

// Languages returns the values that InLanguage takes.
func Languages() []string { return slices.Sorted(maps.Keys(spellings)) }

// InLanguage returns a copy of a report for a test in one of the Languages to print.
func InLanguage(r Report, language string) Report {
	return reword(r, func(s string) string { return respell(s, spellings[language], "") })
}

// respell returns a sentence with options in place of flags. prefix comes before each option.
func respell(sentence string, all []spelling, prefix string) string {
	sentence = strings.Replace(sentence, "--input with --effects", "a sweep with effects", 1) // a test's broker starts no program
	for _, o := range all {
		if strings.Contains(sentence, "--") {
			sentence = o.flag().ReplaceAllString(sentence, "${1}"+prefix+o.option)
		}
	}
	return sentence
}

// reword returns a copy of a report with other advice, notes and limits. The texts that quote records stay as they are.
func reword(r Report, change func(string) string) Report {
	all := func(sentences []string) (changed []string) {
		for _, s := range sentences {
			changed = append(changed, change(s))
		}
		return changed
	}
	r.Topics, r.Notes, r.Limits = slices.Clone(r.Topics), all(r.Notes), all(r.Limits)
	for i := range r.Topics {
		t := &r.Topics[i]
		t.Findings, t.Doubts, t.Notes, t.Limits = slices.Clone(t.Findings), slices.Clone(t.Doubts), all(t.Notes), all(t.Limits)
		t.DecidedBy = change(t.DecidedBy)
		for n, f := range t.Findings {
			t.Findings[n].Advice = change(f.Advice)
		}
		for n, d := range t.Doubts {
			t.Doubts[n].DecidedBy = change(d.DecidedBy)
		}
	}
	return r
}
