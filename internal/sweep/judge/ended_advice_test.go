package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

func TestAdviceForWrongCount(t *testing.T) {
	for doubt, want := range map[verdict.DoubtKind]string{verdict.DoubtEqual: "--identity", verdict.DoubtWaited: "--allow"} {
		topic := verdict.Topic{Totals: map[verdict.Kind]int{verdict.WrongCount: 3}, Doubts: []verdict.Doubt{{Kind: doubt}}}
		if got := adviceFor(&recording.Recording{Cell: cell.Cell{}}, ended.Decision{Outcome: cell.OutcomeOfKind(verdict.WrongCount)}, &verdict.Report{Topics: []verdict.Topic{topic}}, nil); !strings.Contains(got, want) {
			t.Errorf("with the doubt %s: got %q, want %s", doubt, got, want)
		}
	}
}

// The flag for a program whose number of records varies would hide a duplicate.
func TestAdviceForSurplusInLongOutage(t *testing.T) {
	report := verdict.NewReport(&verdict.Run{
		Topics: []verdict.Observed{{Topic: facts.Topic{Name: "orders"}, Expected: new(uint64(3))}},
		Log:    facts.Log{Visible: map[facts.Topic]int{{Name: "orders"}: 4}},
	}, verdict.Query{Final: true})
	got := adviceFor(&recording.Recording{Cell: cell.Cell{Fault: cell.LongOutage}}, ended.Decision{Outcome: cell.WrongCount}, &report, nil)
	if strings.Contains(got, "--allow") {
		t.Errorf("got %q, want the choices for a record that is sent again", got)
	}
	savedtext.Check(t, "means: leave retries to the client", got)
}

func TestAdviceAfterExitCode(t *testing.T) {
	for fault, gist := range map[string]string{
		cell.Disconnect: "kgo.AlwaysRetryEOF()", cell.Retriable: "let the client retry", cell.Drop: "--allow '*=program failed'", cell.Fatal: "no retry cures it",
	} {
		v := verdict.Report{State: verdict.NotExactlyOnce}
		v.Topics = []verdict.Topic{{Name: "orders", State: v.State, Totals: map[verdict.Kind]int{verdict.WrongCount: 1}}}
		v.Topics[0].Findings = []verdict.Finding{{Kind: verdict.WrongCount, Advice: "call flush()"}}
		run := recording.Recording{Cell: cell.Cell{API: "init_producer_id", Fault: fault}, HitSoftware: "kgo 1.22", Reached: true, ExitCode: 1, Verdict: &v}
		var decision Decision
		judgeEnded(&decision, &run, &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{}}}, nil)
		p := decision.Problems[0]
		savedtext.Check(t, fault+" means: it has reported the error; "+gist, p.Advice)
		if !strings.Contains(p.Verdict, string(cell.WrongCount)) || strings.Contains(p.Verdict, "call flush()") {
			t.Errorf("%s: got %q, want the wrong count without advice", fault, p.Verdict)
		}
	}
}
