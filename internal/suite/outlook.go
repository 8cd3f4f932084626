package suite

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An Outlook has what speaks against a pass if the run ends now, besides the findings and doubts of its report.
type Outlook struct {
	Unfired  []fault.Status // the rules that have to fire
	Failure  string         // why the final verdict fails for lack of records, or ""
	Untested []string       // why the run shows nothing about the rules of the suite
	Damage   []Remark       // from before the report, which has failed no test

	DropsAcks bool   // the broker was started with --drop-acks
	IsInForce bool   // it has the rule that drops the ack of each stored batch
	Summary   string // what the rules of the suite have tested; "" unless the report is that of a suite
}

// Outlook returns the outlook with a report, which need not be final. It counts nothing, so it can be called at any time.
func (m *Member) Outlook(r *verdict.Report) Outlook {
	o := Outlook{
		Unfired: m.server.Faults.Unfired(), Failure: strings.TrimSpace(ConcludeFinal(*r, nil).Details),
		Damage: m.Part().Damage, DropsAcks: m.server.Config.DropsAcks,
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	isRemoved := false
	for _, rule := range m.server.Config.SharedRules() {
		_, err := m.server.Faults.Lookup(rule.String())
		isWanted := m.sources[rule.String()] != fromTest && !m.hasOwn // else the test has chosen other rules
		isRemoved = isRemoved || isWanted && err != nil
		o.IsInForce = o.IsInForce || err == nil && rule.Phase == fault.After
	}
	if r.Suite != nil {
		counts := Counts{SuiteCounts: *r.Suite}
		o.Summary = counts.summary(m.rules)
		if why := counts.whyNoRetry(); why != "" {
			o.Untested = append(o.Untested, why)
		}
	}
	if isRemoved {
		o.Untested = append(o.Untested, "a rule of --drop-acks was removed, so later batches are not tested. Restart the broker to get it back")
	}
	if len(o.Untested) == 0 && o.IsInForce && r.Stored() && !slices.ContainsFunc(r.Topics, hasLostAck) {
		o.Untested = append(o.Untested, "no stored batch has lost its ack, so nothing shows that a retry is safe")
	}
	return o
}

func hasLostAck(t verdict.Topic) bool { return t.Counts.ResponsesLost+t.Counts.FalseErrors > 0 }
