package web_test

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestPageRecords tests the states and the pages of records, with real clients.
func TestPageRecords(t *testing.T) {
	browser := web.OpenBrowser(t)
	for _, c := range []struct {
		name string
		test func(*page)
	}{
		{"open transaction", testOpenTransaction},
		{"committed before many aborted", testCommittedBeforeAborted},
		{"compacted topic", testCompactedPages},
		{"topic created again", testRecordsOfOldBatch},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(&page{Browser: browser, t: t}) })
	}
}

const recordKeys = "#records .key"

// numbered returns the keys from PREFIX-first to PREFIX-last, the last one first.
func numbered(prefix string, first, last int) (keys []string) {
	for i := last; i >= first; i-- {
		keys = append(keys, fmt.Sprint(prefix, "-", i))
	}
	return keys
}

// ordersWithKeys returns n records with the keys PREFIX-0 and so on.
func ordersWithKeys(prefix string, n int) (records []*kgo.Record) {
	for i := range n {
		records = append(records, &kgo.Record{Topic: "orders", Key: fmt.Append(nil, prefix, "-", i), Value: []byte("an order")})
	}
	return records
}

// beginWith writes records in a new transaction, and returns the function that ends it.
func (p *page) beginWith(id string, records []*kgo.Record) func(kgo.TransactionEndTry) {
	client := p.client(kgo.TransactionalID(id))
	p.check(client.BeginTransaction())
	p.check(client.ProduceSync(p.t.Context(), records...).FirstErr())
	return func(end kgo.TransactionEndTry) { p.check(client.EndTransaction(p.t.Context(), end)) }
}

func testOpenTransaction(p *page) {
	const states = "#records td:has(+ td time)"
	p.start(kafkatest.Topic("orders", 2))
	p.beginWith("billing", ordersWithKeys("a", 1))(kgo.TryAbort)
	end := p.beginWith("<b>slow", ordersWithKeys("b", 1))
	p.beginWith("billing", ordersWithKeys("c", 1))(kgo.TryCommit)
	p.produce(ordersWithKeys("d", 1)...)
	p.shows(states, "none held back", "committed held back", "open", "aborted")
	p.shows("#offsets td:not(:last-child)", "0", "2", "6")
	p.Await(`/^<b>slow from offset 2, open for \d+ s$/.test(document.querySelector("#offsets td:last-child").innerText)`)
	p.CheckLayout("transactions")

	end(kgo.TryCommit)
	p.enter("partition", "0")
	p.shows(states, "none", "committed", "committed", "aborted")
	p.shows("#offsets", "Log start offset 0, last stable offset 7, high watermark 7.")
}

func testCommittedBeforeAborted(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	p.beginWith("billing", ordersWithKeys("commit", 5))(kgo.TryCommit)
	p.beginWith("billing", ordersWithKeys("abort", 25))(kgo.TryAbort)
	p.click("#committed")
	p.shows(recordKeys, numbered("commit", 0, 4)...)
	p.has("[data-do=read-before]", 0)
}

func testCompactedPages(p *page) {
	p.start()
	_, err := kadm.NewClient(p.client()).CreateTopic(p.t.Context(), 1, 1, map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}, "orders")
	p.check(err)
	p.produce(ordersWithKeys("old", 5)...)
	for range 10 {
		p.produce(ordersWithKeys("new", 20)...)
	}
	p.check(p.broker.Compact("orders"))
	p.shows(recordKeys, numbered("new", 0, 19)...)
	p.click("[data-do=read-before]")
	p.shows(recordKeys, numbered("old", 0, 4)...)
	p.has("[data-do=read-before]", 0)
	p.click("[data-do=read-from]")
	p.shows(recordKeys, numbered("new", 0, 19)...)
	p.has("[data-do=read-from]", 0)
}

func testRecordsOfOldBatch(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	p.produce(ordersWithKeys("old", 1)...)
	admin := kadm.NewClient(p.client())
	_, err := admin.DeleteTopic(p.t.Context(), "orders")
	p.check(err)
	_, err = admin.CreateTopic(p.t.Context(), 1, 1, nil, "orders")
	p.check(err)
	p.produce(ordersWithKeys("new", 1)...)
	p.has("#batches > li > details", 2)
	for _, batch := range []string{"#batches > li:first-child", "#batches > li:last-child"} {
		p.click(batch + " summary")
		p.click(batch + " details details summary")
	}
	p.shows("#batches details details :is(.key, .hint)", "new-0", "They were deleted with their topic.")
}
