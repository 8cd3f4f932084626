package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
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
	if got, want := failingWrites(x, y), `even without faults "INSERT b" of worker always gets SQLSTATE 42P10`; len(got) != 1 || got[0].Note().Text != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
