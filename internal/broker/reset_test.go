package broker

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

func TestReset(t *testing.T) {
	retention := map[string]string{"retention.ms": "1000"}
	b := startBroker(t, Options{AutoCreate: true})
	for _, topic := range []Topic{{"same", 2, nil}, {"more", 1, nil}, {"configs", 1, retention}, {"other-configs", 1, nil}, {"like-automatic", 1, nil}, {"special", 3, nil}} {
		b.mustCreateTopic(topic.Name, topic.Partitions, topic.Configs)
	}
	c := b.connect()
	c.mustProduce("same", 1, fixture.NewBatch(fixture.Values("a", "b")))
	c.do(c.offsetCommitRequest(9, "g", "same", 1, 2))
	ids := map[string][16]byte{}
	for _, name := range b.Topics() {
		ids[name] = b.topicID(name)
	}
	if err := b.Reset([]Topic{{"same", 2, nil}, {"more", 2, nil}, {"configs", 1, retention}, {"other-configs", 1, retention}, {"new", -1, nil}}, producer.Reject); err != nil {
		t.Fatal(err)
	}
	topics := func() (names []string) {
		b.EachTopic(func(name string, _ int, _ int64) { names = append(names, name) })
		return names
	}
	want(t, "topics", topics(), []string{"configs", "like-automatic", "more", "new", "other-configs", "same"})
	for name, same := range map[string]bool{"same": true, "configs": true, "like-automatic": true, "more": false, "other-configs": false} {
		want(t, "whether "+name+" has its old id", b.topicID(name) == ids[name], same)
	}
	want(t, "partitions", len(b.topicByName("more").allPartitions()), 2)
	want(t, "start and end", []int64{c.startOffset("same", 1), c.endOffset("same", 1)}, []int64{2, 2})
	want(t, "committed offsets", fetchedOffsets(c.do(c.offsetFetchRequest(9, "g", "same", 1))), []int64{-1})
	want(t, "groups", len(b.groups.List()), 0)

	if err := b.Reset([]Topic{{"same", 2, nil}}, producer.Accept); err != nil {
		t.Fatal(err)
	}
	want(t, "topics with another policy", topics(), []string{"same"})
	want(t, "whether it has its old id", b.topicID("same") == ids["same"], false)
	if err := b.Reset([]Topic{{"a b", 2, nil}}, producer.Accept); err == nil {
		t.Error("there is no error for an invalid name")
	}
}

// TestResetAbortsTransactions checks that the next test can read committed records at once.
func TestResetAbortsTransactions(t *testing.T) {
	b, c := startWithTopics(t, "a")
	p := c.initTxnProducer()
	want(t, "error", c.produceTxn(p, "a", 0, 1), "NONE")
	if err := b.Reset([]Topic{{"a", 2, nil}}, producer.Reject); err != nil {
		t.Fatal(err)
	}
	c.mustProduce("a", 0, fixture.NewBatch(fixture.Values("next")))
	start := c.startOffset("a", 0)
	want(t, "committed batches", c.fetchCommitted("a", start).Offsets, []int64{start})
}
