package journal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestExpiredOnArrival(t *testing.T) {
	const hour = "3600000"
	now := time.Now().UnixMilli()
	old := now - 2*time.Hour.Milliseconds()
	for name, c := range map[string]struct {
		configs map[string]string
		time    int64
		isNoted bool
	}{
		"an old batch":             {map[string]string{"retention.ms": hour}, old, true},
		"a new batch":              {map[string]string{"retention.ms": hour}, now, false},
		"a batch without a time":   {map[string]string{"retention.ms": hour}, -1, false},
		"the broker sets the time": {map[string]string{"retention.ms": hour, "message.timestamp.type": "LogAppendTime"}, old, false},
		"a compacted topic":        {map[string]string{"retention.ms": hour, "cleanup.policy": "compact"}, old, false},
		"no retention":             {nil, 1000, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSetup(t, Options{})
			if err := s.broker.CreateTopic("events", 1, c.configs); err != nil {
				t.Fatal(err)
			}
			relay := s.peer("relay")
			for range 2 { // a retry does not count
				if got := relay.sendTo("events", 0, by(1, 0, "k=a", "k=b").at(c.time).raw()); got.ErrorCode != 0 {
					t.Fatalf("error %d", got.ErrorCode)
				}
			}
			r, err := s.journal.Verdict(t.Context(), verdict.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			var topics []string // each has one note
			if c.isNoted {
				topics = []string{"events"}
				savedtext.Check(t, "note", strings.Join(r.Topics[0].Notes, "\n"))
			}
			if !r.State.Passed() || len(r.Topics[0].Notes) != len(topics) || !slices.Equal(s.journal.ExpiredTopics(), topics) {
				t.Errorf("want a pass with a note on the topics %q, got %q:\n%s", topics, s.journal.ExpiredTopics(), r.String())
			}
		})
	}
}
