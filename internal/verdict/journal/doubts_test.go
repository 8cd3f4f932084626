package journal

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestDecidedBy checks that a doubt asks for all that decides it, and for nothing that the user has given.
func TestDecidedBy(t *testing.T) {
	// The record with sequence number 1 never arrives, and two others are stored.
	gap := func(s *setup) {
		p := s.peer("c")
		p.send(by(1, 0, "o-0=v"))
		p.send(by(1, 2, "o-2=v"))
		p.send(by(1, 0, "o-2=v").inEpoch(1))
	}
	// A service reads the topics a and b, and reads a again after a restart.
	replay := func(committed int64) func(*setup) {
		return func(s *setup) {
			s.peer("feeder").preload("a", 10)
			s.peer("feeder").sendTo("b", 0, plain("b-1=v").raw())
			for n, output := range []string{"o-1=v", "o-1=w"} {
				p := s.peer("service")
				p.join("billing")
				p.fetchInput(0)
				p.handle(&kmsg.OffsetFetchRequest{Version: 5, Group: "billing", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "b", Partitions: []int32{0}}}})
				p.fetch("b", int64(n), 1)
				<-time.After(time.Millisecond)
				p.send(plain(output))
				<-time.After(time.Millisecond)
			}
			s.peer("service").commitInput("billing", committed)
		}
	}
	const (
		byBoth = "--records b=N and --records orders=N with the right number"
		orElse = ", or --identity key if each record has its own key, or --expect at-least-once if duplicates are harmless"
	)
	type records = map[string]uint64
	for name, c := range map[string]struct {
		play func(*setup)
		q    verdict.Query
		kind verdict.DoubtKind
		want string // "" for no such doubt
	}{
		"a gap":              {gap, verdict.Query{}, verdict.DoubtGap, "--records orders=N with the right number"},
		"a gap, and too few": {gap, verdict.Query{Records: records{"orders": 3}}, verdict.DoubtGap, ""},
		"a gap, and duplicates": {gap, verdict.Query{Records: records{"orders": 1}, Expect: verdict.PromiseAtLeastOnce}, verdict.DoubtGap,
			"a check of your own that each record is stored, because a duplicate may take the place of a lost one in the count"},
		"equal records, and too few": {func(s *setup) { s.peer("c").send(plain("o=v")); s.peer("d").send(plain("o=v")) },
			verdict.Query{Records: records{"orders": 3}}, verdict.DoubtEqual, "the wrong count, above"},
		"two inputs":               {replay(10), verdict.Query{}, verdict.DoubtReadAgain, byBoth + orElse},
		"two inputs, one number":   {replay(10), verdict.Query{Records: records{"orders": 2}}, verdict.DoubtReadAgain, byBoth + orElse},
		"two inputs, both numbers": {replay(10), verdict.Query{Records: records{"orders": 2, "b": 1}}, verdict.DoubtReadAgain, ""},
		"a lag":                    {replay(5), verdict.Query{Records: records{"orders": 2, "b": 1}}, verdict.DoubtReadAgain, byBoth + " once the group has no lag" + orElse},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSetup(t, Options{})
				c.play(s)
				c.q.Final = true
				r, err := s.journal.Verdict(t.Context(), c.q)
				if err != nil {
					t.Fatal(err)
				}
				got := ""
				for _, d := range r.Topics[0].Doubts {
					if d.Kind == c.kind {
						got = d.DecidedBy
					}
				}
				if got != c.want {
					t.Errorf("got %q, want %q:\n%s", got, c.want, r)
				}
			})
		})
	}
}
