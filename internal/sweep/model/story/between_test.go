package story

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestUnusualCallsOfARequest(t *testing.T) {
	write := func(text string, rows int) trace.Act {
		return trace.Act{Event: trace.Event{Kind: trace.Called, Text: text, Response: trace.Delivered}, Life: -1, Writes: true, Applied: true, Rows: &rows}
	}
	path := func(usual *Path, acts ...trace.Act) *Path {
		return NewRun(acts, &trace.State{}).Between(0, 1, func(a *trace.Act) bool { return strings.HasSuffix(a.Text, "orders") }, usual)
	}
	insert := write("INSERT INTO orders", 1)
	var got []string
	for _, s := range path(path(nil, insert), insert, write("UPDATE migrations", 1), write("DELETE FROM orders", 0), write("UPDATE orders", 1)).Steps {
		got = append(got, s.Text)
	}
	if want := []string{"INSERT INTO orders", "UPDATE orders"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
