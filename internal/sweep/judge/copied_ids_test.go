package judge

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestDoubtAfterCopy(t *testing.T) {
	// Record n is a transfer from the account 2+n%4 to the next. All but the last have the quantity 1.
	var inputs []compare.Input
	for n := range 12 {
		value := fmt.Sprintf(`{"id": "b-%d", "from": %d, "to": %d, "quantity": %d}`, n, 2+n%4, 2+(n+1)%4, 1+n/11*8)
		inputs = append(inputs, compare.Input{Record: compare.Record{Value: []byte(value)}})
	}
	x := compare.NewIndex(inputs)
	for name, c := range map[string]struct {
		missing []int
		fields  string // "" if the loss is proven
	}{
		"one account of the copy":  {[]int{3, 7}, "(from)"},
		"both of its accounts":     {[]int{3, 5}, "(from, to)"},
		"only the usual quantity":  {[]int{3, 6}, ""},
		"a record that is unknown": {[]int{3, compare.NoInput}, ""},
	} {
		f := &compare.Finding{Records: len(c.missing)}
		for _, input := range c.missing {
			f.Subjects = append(f.Subjects, compare.Subject{Input: input})
		}
		problems := []Problem{{Outcome: cell.Lost, Finding: f}}
		doubtAfterCopy(problems, x, map[string]string{"2": "from", "3": "to", "1": "quantity"})
		if got := problems[0].Unproven; (got == "") != (c.fields == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.fields)
		} else if got != "" {
			savedtext.Check(t, name+" means: "+c.fields, got)
		}
	}
}
