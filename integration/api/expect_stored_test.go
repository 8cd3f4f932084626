package api

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestExpectStored(t *testing.T) {
	t.Parallel()
	type named struct{ topic, key, value string } // "" stands for nil
	bytesOf := func(s string) []byte {
		if s == "" {
			return nil
		}
		return []byte(s)
	}
	for name, c := range map[string]struct {
		named    []named
		before   func(*kafkatest.Broker) error // the verdict
		passes   bool
		hasLimit bool
		want     string // the record that is falsely acknowledged
	}{
		"by key, by value and by both": {named: []named{{"orders", "k", ""}, {"orders", "", "a"}, {"orders", "k", "b"}}, passes: true},
		"another value":                {named: []named{{"orders", "k", "c"}}, want: `key "k"`},
		"more often than stored":       {named: []named{{"orders", "", "a"}, {"orders", "", "a"}}, want: `value "a"`},
		"in an open transaction":       {named: []named{{"drafts", "", "open"}}, want: `value "open"`},
		"in a topic that is unknown":   {named: []named{{"ordres", "k", ""}}, want: `key "k"`},
		"in an ignored topic":          {named: []named{{"drafts-log", "k", ""}}, passes: true},
		"before a reset":               {named: []named{{"orders", "k", "c"}}, before: func(b *kafkatest.Broker) error { b.Reset(); return nil }, passes: true},
		"removed by compaction": {
			named: []named{{"orders", "k", "a"}}, before: func(b *kafkatest.Broker) error { return b.Compact("orders") }, passes: true, hasLimit: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Topic("orders", 1, "cleanup.policy=compact"), kafkatest.Topic("drafts", 1), kafkatest.Ignore("*-log"))
			send(t, newClient(t, b), "orders", "a", "b")
			if c.named[0].topic == "drafts" {
				transactional := newClient(t, b, kgo.TransactionalID("t"))
				if err := transactional.BeginTransaction(); err != nil {
					t.Fatal(err)
				}
				send(t, transactional, "drafts", "open")
			}
			for _, n := range c.named {
				b.ExpectStored(n.topic, bytesOf(n.key), bytesOf(n.value))
			}
			if c.before != nil {
				if err := c.before(b); err != nil {
					t.Fatal(err)
				}
			}
			v, got, limits := finalVerdict(t, b, kafkatest.Query{}), "", []string(nil)
			for _, topic := range v.Topics {
				limits = append(limits, topic.Limits...)
				for _, f := range topic.Findings {
					if topic.Name == c.named[0].topic && f.Kind == verdict.FalselyAcknowledged {
						got += f.First
						savedtext.Check(t, "finding", f.Text)
					}
				}
			}
			if v.State.Passed() != c.passes || got != c.want || (len(limits) > 0) != c.hasLimit {
				t.Errorf("got %s\nwant passes %v, a limit %v, and %q", v, c.passes, c.hasLimit, c.want)
			}
			if c.hasLimit {
				savedtext.Check(t, "limit", strings.Join(limits, "\n"))
			}
		})
	}
}
