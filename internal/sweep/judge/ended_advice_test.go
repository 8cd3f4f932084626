package judge

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestAdviceForWrongCount(t *testing.T) {
	for doubt, want := range map[verdict.DoubtKind]string{verdict.DoubtEqual: "--identity", verdict.DoubtWaited: "--allow"} {
		topic := verdict.Topic{Totals: map[verdict.Kind]int{verdict.WrongCount: 3}, Doubts: []verdict.Doubt{{Kind: doubt}}}
		if got := adviceFor(cell.OutcomeOfKind(verdict.WrongCount), &verdict.Report{Topics: []verdict.Topic{topic}}, nil); !strings.Contains(got, want) {
			t.Errorf("with the doubt %s: got %q, want %s", doubt, got, want)
		}
	}
}
