package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An Attempt is what an instance may try again and again.
type Attempt struct {
	Instance   int
	Dependency string `json:",omitempty"` // "" for the broker
	Text       string // of a call, or such as: Produce to orders
}

// A Streak is the same error for each of the last responses to an attempt. A commit that advances ends it, because then the program gets on.
type Streak struct {
	Attempt
	Process string `json:",omitempty"`
	Error   string
	Count   int

	commits int // before it
	last    time.Time
	gap     time.Duration // the longest between two errors
}

func (s *Streak) String() string {
	what := s.Text
	if s.Dependency != "" {
		what = fmt.Sprintf("%q at %s", s.Text, s.Dependency)
	}
	if s.Process != "" {
		what = s.Process + "'s " + what
	}
	return fmt.Sprintf("%s got %s %d times in a row", what, s.Error, s.Count)
}

// minStreak is the number of errors from which they are more than the usual retry.
const minStreak = 3

// countLocked records the response to an attempt. problem is "" for a success.
func (t *Trace) countLocked(a Attempt, problem string) {
	if problem == "" {
		delete(t.streaks, a)
		return
	}
	s, now := t.streaks[a], time.Now()
	if s.Error != problem || s.commits != len(t.state.Commits) {
		s = Streak{Attempt: a, Process: t.nameLocked(a.Instance), Error: problem, commits: len(t.state.Commits), last: now}
	}
	s.Count, s.gap, s.last = s.Count+1, max(s.gap, now.Sub(s.last)), now
	put(t.streaks, a, s)
}

// countResponseLocked records the response to a request that writes, or that joins a group.
func (t *Trace) countResponseLocked(x *exchange) {
	count := func(text string, code int16) {
		var e Event
		e.setError(code)
		t.countLocked(Attempt{Instance: t.state.Lives[x.life].Instance, Text: text}, e.Error)
	}
	resp, isProduce := x.reply.Response.(*kmsg.ProduceResponse)
	if !isProduce {
		count(kmsg.NameForKey(x.req.Body.Key()), wire.FirstError(x.reply.Response))
		return
	}
	for _, topic := range resp.Topics {
		var code int16
		for _, p := range topic.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
		count("Produce to "+topic.Topic, code)
	}
}

// Failing returns the longest streak that still went on at some time, or nil. A backoff may double its pause, and be late by some slack.
func (t *Trace) Failing(at time.Time, slack time.Duration) *Streak {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := slices.DeleteFunc(slices.Collect(maps.Values(t.streaks)), func(s Streak) bool {
		return s.Count < minStreak || s.commits != len(t.state.Commits) || at.Sub(s.last) > 2*s.gap+slack
	})
	if len(all) == 0 {
		return nil
	}
	return new(slices.MaxFunc(all, func(a, b Streak) int { return cmp.Or(a.Count-b.Count, cmp.Compare(b.Text, a.Text)) }))
}
