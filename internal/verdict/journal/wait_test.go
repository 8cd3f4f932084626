package journal

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestRejectionDuringWait has a record that arrives while the verdict of a test waits for another one, and is rejected.
func TestRejectionDuringWait(t *testing.T) {
	for want, retries := range map[verdict.State]bool{verdict.ExactlyOnce: true, verdict.NotExactlyOnce: false} {
		t.Run(string(want), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSetup(t, Options{}, "error NOT_LEADER_OR_FOLLOWER before produce attempt=1 times=2")
				first, late := s.peer("first"), s.peer("late")
				first.send(plain("o-1=v"))
				time.AfterFunc(100*time.Millisecond, func() { late.send(plain("o-2=v")) })
				time.AfterFunc(200*time.Millisecond, func() { first.send(plain("o-1=v")) })
				if retries {
					time.AfterFunc(400*time.Millisecond, func() { late.send(plain("o-2=v")) })
				}
				if r, err := s.journal.Verdict(t.Context(), verdict.Query{Wait: 5 * time.Second, Final: true}); err != nil || r.State != want {
					t.Errorf("want %s, got error %v and:\n%s", want, err, r)
				}
			})
		})
	}
}
