package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestFailingWrites(t *testing.T) {
	write := func(text, problem string) trace.Act {
		return trace.Act{Event: trace.Event{Kind: trace.Called, Process: "worker", Text: text, Error: problem}, Shape: text, Writes: true}
	}
	read := write("SELECT", "SQLSTATE 42P01")
	read.Writes = false
	both := []trace.Act{read, write("INSERT a", "SQLSTATE 23503"), write("INSERT d", "SQLSTATE 23505"), write("INSERT b", "SQLSTATE 42P10"), write("INSERT b", "SQLSTATE 42P10")}
	x := append([]trace.Act{write("UPDATE c", "SQLSTATE 40P01")}, both...)
	y := append([]trace.Act{write("INSERT a", "")}, both...)
	got := failingWrites(x, y)
	if len(got) != 1 || got[0].Text != "INSERT b" || got[0].Error != "SQLSTATE 42P10" {
		t.Fatalf("got %v, want only INSERT b", got)
	}
	savedtext.Check(t, "means: even without faults, that insert of worker always fails", got[0].Note().Text)
}
