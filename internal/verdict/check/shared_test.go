package check

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// TestSharedFaults lists the doubts that the rule of a story may have caused, if a suite shares it.
func TestSharedFaults(t *testing.T) {
	const tooLarge = 10
	hit := func(s *story, records string, backoff int) {
		d := s.send(records, failed(notLeader))
		s.wait(backoff)
		s.retry(d)
	}
	readTwice := func(s *story) { s.group(facts.Sent, 0, 5); s.group(facts.Sent, 0, 5) }
	ticks := func(s *story) { s.send("tick"); s.send("tick"); s.send("tick") }
	for _, c := range []example{
		{"a cured hit", "", func(s *story) { hit(s, "tick", 10); ticks(s); readTwice(s) }},
		{"a slow retry of an equal record", DoubtEqual, func(s *story) { hit(s, "tick", 500); ticks(s) }},
		{"a slow retry of another record", "", func(s *story) { hit(s, "a", 500); ticks(s) }},
		{"input again soon after a slow retry", DoubtReadAgain, func(s *story) { hit(s, "a", 500); s.wait(700); readTwice(s) }},
		{"input again long after a slow retry", "", func(s *story) { hit(s, "a", 500); s.wait(900); readTwice(s) }},
		{"input again before a slow retry", "", func(s *story) { readTwice(s); hit(s, "a", 500) }},
		{"a long and a short retry", DoubtReadAgain, func(s *story) {
			long := s.send("a", failed(notLeader))
			hit(s, "b", 500)
			s.wait(2000)
			readTwice(s)
			s.retry(long)
		}},
		{"no retry", DoubtEqual + " " + DoubtReadAgain, func(s *story) { s.send("a", failed(notLeader)); s.wait(5000); ticks(s); readTwice(s) }},
		{"no retry of the last batch", "", func(s *story) { ticks(s); readTwice(s); s.send("a", failed(notLeader)) }},
		{"a short delay", DoubtEqual, func(s *story) { s.send("a", took(5)); ticks(s) }},
		{"a delay before the error", DoubtEqual, func(s *story) { s.truth.Sharing.Rules[0].Delays = true; hit(s, "a", 10); ticks(s) }},
		{"a rule at another API", DoubtReadAgain, func(s *story) { s.FirstFaults[facts.FaultSource{Rule: "a rule"}] = s.now; readTwice(s) }},
		{"a fault of the test", "", func(s *story) { s.FirstFaults[facts.FaultSource{}] = s.now; ticks(s); readTwice(s) }},
		{"a fault of a test with its own verdict", DoubtReadAgain, func(s *story) {
			s.FirstFaults[facts.FaultSource{}], s.truth.Sharing.IsSuite = s.now, false
			readTwice(s)
		}},
		{"a record that the broker rejects anyway", "", func(s *story) {
			s.retry(s.send("a", before, failed(notLeader)), before, failed(tooLarge))
			s.Deliveries[1].Rule = ""
			ticks(s)
		}},
		{"the sequence number goes to another record", DoubtEqual, func(s *story) {
			d := s.send("a", failed(notLeader))
			d.Records = newStory().send("b").Records
			s.retry(d)
			ticks(s)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			s.FirstFaults, s.truth.Sharing = map[facts.FaultSource]time.Time{}, Sharing{Rules: []SharedRule{{Text: "a rule"}}, IsSuite: true}
			s.idempotent()
			c.play(s)
			provoked := map[string]bool{}
			for _, topic := range s.check().Topics {
				for kind, d := range topic.Doubts {
					if d.Provoked && kind != DoubtUnheard { // that one is always excused
						provoked[kind] = true
					}
				}
			}
			if got := strings.Join(slices.Sorted(maps.Keys(provoked)), " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// An application that has waited for a slow retry may have given up, and written its record again.
func TestProbableDuplicateAfterSharedFault(t *testing.T) {
	for backoff, want := range map[int]string{10: "", 500: "1 probably_duplicated?"} {
		s := newStory()
		s.truth.Sharing = Sharing{Rules: []SharedRule{{Text: "a rule"}}, IsSuite: true}
		s.idempotent()
		d := s.send("a", failed(notLeader))
		s.wait(backoff)
		s.retry(d)
		s.send("a")
		if got := summary(s.check()); got != want {
			t.Errorf("after %d ms: got %q, want %q", backoff, got, want)
		}
	}
}
