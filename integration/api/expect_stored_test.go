package api

import (
	"strings"
	"testing"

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
		named  []named
		before func(*kafkatest.Broker) error // the verdict
		passes bool
		want   string
	}{
		"by key, by value and by both": {named: []named{{"orders", "k", ""}, {"orders", "", "a"}, {"orders", "k", "b"}}, passes: true},
		"another value":                {named: []named{{"orders", "k", "c"}}, want: `falsely acknowledged  key "k" is not stored, although`},
		"more often than stored":       {named: []named{{"orders", "", "a"}, {"orders", "", "a"}}, want: `value "a" is not stored`},
		"in an open transaction":       {named: []named{{"drafts", "", "open"}}, want: `value "open" is not stored`},
		"in a topic that is unknown":   {named: []named{{"ordres", "k", ""}}, want: "ordres is not exactly once"},
		"in an ignored topic":          {named: []named{{"drafts-log", "k", ""}}, passes: true},
		"before a reset":               {named: []named{{"orders", "k", "c"}}, before: func(b *kafkatest.Broker) error { b.Reset(); return nil }, passes: true},
		"removed by compaction": {
			named: []named{{"orders", "k", "a"}}, before: func(b *kafkatest.Broker) error { return b.Compact("orders") }, passes: true, want: "were not looked up",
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
			if v := finalVerdict(t, b, kafkatest.Query{}); v.State.Passed() != c.passes || !strings.Contains(v.String(), c.want) {
				t.Errorf("got %s\nwant passes %v, and %q", v, c.passes, c.want)
			}
		})
	}
}
