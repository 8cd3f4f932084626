package verdict

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A Reported is a record that the program itself has reported as written. A nil key or value stands for any.
type Reported struct{ Key, Value []byte }

func (r Reported) name() string {
	switch {
	case r.Key != nil:
		return "key " + facts.Quote(r.Key)
	case r.Value != nil:
		return "value " + facts.Quote(r.Value)
	}
	return "a record"
}

const adviceOnReport = "report a record as written only after its own acknowledgement, or after the commit of its transaction: a buffered record needs a flush, and a request can fail in one partition and succeed in the others"

// addUnstored adds a finding for each record that the program has reported as written, and that the topic lacks.
func (t *Topic) addUnstored(all []Reported) {
	var findings []Finding
	for _, r := range all {
		t.Totals[FalselyAcknowledged]++
		findings = append(findings, Finding{
			Kind: FalselyAcknowledged, Records: 1, First: r.name(), Copies: []Copy{}, Advice: adviceOnReport,
			Text: fmt.Sprintf("%s is not stored, although the program has reported it as written", r.name()),
		})
	}
	t.Findings = slices.Insert(t.Findings, 0, findings...) // their kind is the worst
	t.Findings = t.Findings[:min(len(t.Findings), MaxFindings)]
}
