package journal

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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
	byBoth := []string{"--records b=N", "--records orders=N", "--identity key", "--expect at-least-once"}
	type records = map[string]uint64
	for name, c := range map[string]struct {
		play   func(*setup)
		q      verdict.Query
		kind   verdict.DoubtKind
		isOpen bool     // the verdict has such a doubt
		flags  []string // that decide it
	}{
		"a gap":                 {gap, verdict.Query{}, verdict.DoubtGap, true, []string{"--records orders=N"}},
		"a gap, and too few":    {gap, verdict.Query{Records: records{"orders": 3}}, verdict.DoubtGap, false, nil},
		"a gap, and duplicates": {gap, verdict.Query{Records: records{"orders": 1}, Expect: verdict.PromiseAtLeastOnce}, verdict.DoubtGap, true, nil},
		"equal records, and too few": {func(s *setup) { s.peer("c").send(plain("o=v")); s.peer("d").send(plain("o=v")) },
			verdict.Query{Records: records{"orders": 3}}, verdict.DoubtEqual, true, nil},
		"two inputs":               {replay(10), verdict.Query{}, verdict.DoubtReadAgain, true, byBoth},
		"two inputs, one number":   {replay(10), verdict.Query{Records: records{"orders": 2}}, verdict.DoubtReadAgain, true, byBoth},
		"two inputs, both numbers": {replay(10), verdict.Query{Records: records{"orders": 2, "b": 1}}, verdict.DoubtReadAgain, false, nil},
		"a lag":                    {replay(5), verdict.Query{Records: records{"orders": 2, "b": 1}}, verdict.DoubtReadAgain, true, byBoth},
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
				i := slices.IndexFunc(r.Topics[0].Doubts, func(d verdict.Doubt) bool { return d.Kind == c.kind })
				if (i >= 0) != c.isOpen {
					t.Fatalf("want the doubt %s: %v, got:\n%s", c.kind, c.isOpen, r)
				}
				if !c.isOpen {
					return
				}
				got := r.Topics[0].Doubts[i].DecidedBy
				lacks := func(flag string) bool { return !strings.Contains(got, flag) }
				if slices.ContainsFunc(c.flags, lacks) || strings.Count(got, "--") != len(c.flags) {
					t.Errorf("got %q, want just the flags %q", got, c.flags)
				}
				savedtext.Check(t, "", got)
			})
		})
	}
}
