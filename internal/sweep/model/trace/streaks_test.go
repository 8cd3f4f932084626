package trace

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestFailing(t *testing.T) {
	respond := func(tr *Trace, problem string) {
		tr.NoteAct(time.Now(), Act{Event: Event{Kind: Called, Dependency: "DB", Text: "INSERT", Error: problem, Response: Delivered}})
	}
	for name, c := range map[string]struct {
		then   func(*Trace)
		later  time.Duration
		goesOn bool
	}{
		"within twice its pause": {func(*Trace) {}, 4 * time.Second, true},
		"long ago":               {func(*Trace) {}, 5 * time.Second, false},
		"a success":              {func(tr *Trace) { respond(tr, "") }, 0, false},
		"another error":          {func(tr *Trace) { respond(tr, "40001") }, 0, false},
		"a commit":               {func(tr *Trace) { tr.state.Commits = []Commit{{Offset: 1}} }, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tr := New(nil)
				for range minStreak {
					<-time.After(2 * time.Second)
					respond(tr, "23505")
				}
				c.then(tr)
				if got := tr.Failing(time.Now().Add(c.later), 0); (got != nil) != c.goesOn {
					t.Errorf("got %v, want a streak: %t", got, c.goesOn)
				} else if got != nil {
					savedtext.Check(t, "means: INSERT at DB got 23505 three times in a row", got.String())
				}
			})
		})
	}
}
