package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

func TestArrays(t *testing.T) {
	const usual, reversed = "l={o-1,o-2}", "l={o-2,o-1}"
	tableOf := func(all string) compare.Run { return rows(strings.Split(all, "; ")...) }
	for name, c := range map[string]struct{ a, b, got, want string }{
		"another order":          {usual, reversed, reversed, ""},
		"twice":                  {usual, reversed, "l={o-2,o-1,o-2}", "l duplicated o-2"},
		"gone":                   {usual, reversed, "l={o-1}", "l lost o-2"},
		"an id of two requests":  {usual, reversed, "l={o-2}", "l lost o-1"},
		"one gone and one new":   {usual, reversed, "l={o-2,o-2}", "note on l"},
		"an element without id":  {usual, reversed, "l={o-1,o-2,restart}", "note on l"},
		"JSON":                   {`l={"a":["o-1","o-2"]}`, `l={"a":["o-2","o-1"]}`, `l={"a":["o-2","o-2","o-1"]}`, "l.a duplicated o-2"},
		"a position by chance":   {`l=["x","o-1","o-2"]`, `l=["x","o-2","o-1"]`, `l=["o-1","x","o-2"]`, ""},
		"in another row":         {usual + "; l={x}", reversed + "; l={x}", "l={o-1}; l={x,o-2}", "note on l note on l"},
		"twice in another row":   {usual + "; l={x}", reversed + "; l={x}", "l={o-1}; l={x,o-2,o-2}", "note on l note on l"},
		"the runs disagree":      {"l={o-2,x}", "l={y,o-2}", "l={o-2,o-2,x}", ""},
		"errors":                 {"errors={o-1,o-2}", "errors={o-2,o-1}", "errors={o-2,o-1,o-2}", ""},
		"ignored":                {"skip={o-1,o-2}", "skip={o-2,o-1}", "skip={o-1}", ""},
		"an order that is fixed": {usual, usual, reversed, "l is {o-2,o-1}"},
	} {
		t.Run(name, func(t *testing.T) {
			r := Runs{Steps: stepsOf(tableOf(c.a)), Other: tableOf(c.b), Ignores: func(name string) bool { return name == "orders.skip" }}
			for _, request := range []string{"POST o-1", "POST o-2", "PUT o-1"} {
				r.Requests = append(r.Requests, compare.Input{Record: compare.Record{Value: []byte(request)}})
			}
			l, err := NewComparer(r)
			if err != nil {
				t.Fatal(err)
			}
			want, run, got := l.View(tableOf(c.a)), l.View(tableOf(c.got)), ""
			for _, d := range slices.Concat(l.Compare(want, run), l.CompareExtraFields(want, run)) {
				switch d.Role {
				case compare.Unordered:
					got += " note on " + d.Field
				case compare.Listed:
					got += fmt.Sprint(d.Field, " ", d.Means, " ", d.Name)
				default:
					got += d.Field + " is " + d.Got
				}
			}
			if strings.TrimSpace(got) != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if s := l.Sinks()[0]; c.want != "" && (len(s.Skipped) > 0 || len(s.Values) != 1) {
				t.Errorf("the array is not reported as compared: %+v", s)
			}
		})
	}
}
