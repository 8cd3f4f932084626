package note

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

func TestFailingNotes(t *testing.T) {
	write := func(text, problem string) trace.Act {
		return trace.Act{Event: trace.Event{Kind: trace.Called, Process: "worker", Text: text, Error: problem}, Writes: true}
	}
	notes := failingNotes([]trace.Act{write("INSERT a", "SQLSTATE 23505"), write("INSERT a", ""), write("INSERT b", "SQLSTATE 42P10"), write("INSERT b", "SQLSTATE 42P10")})
	if want := `even without faults "INSERT b" of worker always gets SQLSTATE 42P10`; len(notes) != 1 || notes[0].Text != want {
		t.Errorf("got %v, want %s", notes, want)
	}
}
