package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

func TestSharedKey(t *testing.T) {
	const pattern, want = "POST /charges", "Idempotency-Key and orders_0"
	namesKey := func(text string) bool {
		return strings.Contains(text, "Idempotency-Key") && strings.Contains(text, "orders_0")
	}
	key := &dependency.SharedKey{Pattern: pattern, Header: "Idempotency-Key", Key: "orders_0"}
	saved := recordedSweep{design: "payments", bug: "swallows-503", with: paysAtStub}

	t.Run("two runs disagree", func(t *testing.T) {
		program, all := saved.load(t)
		sink := compare.CallsSink.Named(pattern)
		all[1].SharedKey, all[1].Outputs[sink] = key, all[1].Outputs[sink][1:]
		if _, err := sweep.Calibrate(program, withoutFaults(all)); err == nil || !namesKey(err.Error()) {
			t.Errorf("got %v, want %s", err, want)
		}
	})
	t.Run("both runs merge the same calls", func(t *testing.T) {
		program, all := saved.load(t)
		all[0].SharedKey, all[1].SharedKey = key, &dependency.SharedKey{Pattern: pattern, Header: key.Header, Key: "orders_1"}
		notes := slices.DeleteFunc(judge(t, program, all).Notes, func(n note.Note) bool { return n.Name != note.SharedKey })
		if len(notes) != 1 || !namesKey(notes[0].Text) {
			t.Errorf("got the notes %v, want one with %s", notes, want)
		}
	})
	t.Run("after a fault", func(t *testing.T) {
		program, all := saved.load(t)
		cellsOf(all)[0].SharedKey = key
		if got := judge(t, program, all).Findings[0].Evidence; !namesKey(got) {
			t.Errorf("got %q, want %s", got, want)
		}
	})
}
