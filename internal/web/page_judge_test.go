package web_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestPageAgreesWithVerdict checks that the page says what the verdict says.
func TestPageAgreesWithVerdict(t *testing.T) {
	tier.Need(t, tier.Full)
	browser := web.OpenBrowser(t)
	for _, c := range []struct {
		name string
		test func(*page)
	}{
		{"states of transactions", testBatchTransactions},
		{"retry in a larger batch", testRetryInLargerBatch},
		{"equal batches on purpose", testEqualBatches},
		{"retry across a restart", testRetryAcrossRestart},
		{"lag in a transactional topic", testTransactionalLag},
		{"lag of records that are gone", testLagOfGoneRecords},
		{"a pipelined request that is never handled", testNeverHandled},
		{"a search while a transaction ends", testSearchFollows},
		{"a new verdict while a group reads", testNewVerdict},
		{"older batches", testOlderBatches},
		{"a rule beside those of the suite", testRuleBesideSuite},
		{"a rule that never fired", testUnfiredRule},
		{"a suite without acks", testFinalOfSuite},
		{"equal values of two producers", testEqualValues},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(&page{Browser: browser, t: t}) })
	}
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("history ", seed), func(t *testing.T) { testSeededHistory(&page{Browser: browser, t: t}, seed) })
	}
}

// eager returns a client that retries at once.
func (p *page) eager(options ...kgo.Opt) *kgo.Client {
	return p.client(append(options, kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }), kgo.MetadataMinAge(10*time.Millisecond))...)
}

// orders returns records that are equal in each call, with their timestamps.
func orders(topic string, from, to int) (all []*kgo.Record) {
	for i := from; i < to; i++ {
		all = append(all, &kgo.Record{Topic: topic, Key: fmt.Appendf(nil, "o-%d", i), Timestamp: ordersTime})
	}
	return all
}

var ordersTime = time.Now()

// sendBatch sends records in one batch. The client needs kgo.ManualFlushing.
func (p *page) sendBatch(client *kgo.Client, records []*kgo.Record) {
	for _, r := range records {
		client.Produce(p.t.Context(), r, nil)
	}
	p.check(client.Flush(p.t.Context()))
}

func (p *page) addFault(rule string) {
	response, err := http.Post("http://"+p.broker.HTTPAddr()+"/faults", "text/plain", strings.NewReader(rule))
	p.check(err)
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		p.t.Fatalf("the rule %q got the status %s", rule, response.Status)
	}
}

func (p *page) openBatch(n int) {
	p.click(fmt.Sprintf("#batches > li:nth-child(%d) > details > summary", n))
}

func testBatchTransactions(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.TransactionalID("t"), kgo.ManualFlushing())
	p.check(client.BeginTransaction())
	p.sendBatch(client, orders("orders", 0, 2))
	p.shows("#batches .transaction", "open")
	p.check(client.EndTransaction(p.t.Context(), kgo.TryAbort))
	p.shows("#batches .transaction", "aborted")
	p.Says("headline", "#verdict.plain #headline", 1)
	p.has("#verdict .good, #batches .good", 0)

	p.check(client.BeginTransaction())
	p.sendBatch(client, orders("orders", 2, 3))
	p.check(client.EndTransaction(p.t.Context(), kgo.TryCommit))
	p.produce(orders("orders", 3, 4)...)
	p.has("#batches > li > details", 3)
	p.shows("#batches .transaction", "committed", "aborted")
	p.openBatch(3)
	p.Says("conclusion", "#batches .conclusion", 1)
}

func testRetryInLargerBatch(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	p.addFault("error UNKNOWN_SERVER_ERROR after produce")
	client := p.eager(kgo.DisableIdempotentWrite(), kgo.ManualFlushing())
	p.sendBatch(client, orders("orders", 0, 1))
	p.sendBatch(client, orders("orders", 0, 3))
	p.Says("remarks", "#batches .remark .bad", 2)
	p.Says("headline", "#verdict.bad #headline", 1)
	p.openBatch(1)
	p.openBatch(2)
	p.Says("conclusions", "#batches .conclusion.bad", 2)
}

func testEqualBatches(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.DisableIdempotentWrite(), kgo.ManualFlushing())
	for range 2 {
		p.sendBatch(client, orders("orders", 0, 1))
	}
	p.shows("#batches .attempts", "stored ✓ acknowledged", "stored ✓ acknowledged")
	p.has("#verdict.good", 1)
}

func testRetryAcrossRestart(p *page) {
	options := []kafkatest.Option{kafkatest.Topic("orders", 1), kafkatest.DataDir(p.t.TempDir())}
	send := func() {
		p.sendBatch(p.client(kgo.DisableIdempotentWrite(), kgo.ManualFlushing()), orders("orders", 0, 1))
	}
	first, err := kafkatest.Run(options...)
	p.check(err)
	p.broker = first
	send()
	first.Close()

	p.start(options...)
	p.Says("headline", "#verdict.plain #headline", 1)
	send()
	p.Says("remark", "#batches .remark .warn", 1)
	p.openBatch(1)
	p.Says("conclusion", "#batches .conclusion.warn", 1)
	p.agreesWithVerdict("")
}

func testTransactionalLag(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.TransactionalID("t"), kgo.ManualFlushing())
	p.check(client.BeginTransaction())
	p.sendBatch(client, orders("orders", 0, 2))
	p.check(client.EndTransaction(p.t.Context(), kgo.TryCommit))
	p.check(p.consume("billing-1", 2).CommitRecords(p.t.Context(), &kgo.Record{Topic: "orders", Offset: 1, LeaderEpoch: -1}))
	p.click(`[data-details="offsets billing"] summary`)
	p.shows(`[aria-label="Offsets of billing"] tbody td:is(:nth-child(2), :last-child)`, "2", "0") // only the marker follows
	p.shows("#groups > li > p", "billing Stable total lag 0")
}

func testOlderBatches(p *page) {
	const rows = "#batches > li > details"
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.ManualFlushing())
	for i := range 205 {
		p.sendBatch(client, orders("orders", i, i+1))
	}
	p.Await(`document.querySelector("#batches .name").innerText.includes("sequence 204 ")`)
	p.has(rows, 200)
	p.shows("#older", "Show older batches (5 more)")
	p.click("#older")
	p.has(rows, 5)
	p.shows("#batches > li:last-child .name", "orders-0 1 record with sequence 0 of producer 1000, epoch 0")
	p.shows("#more, #older:not([hidden])", "Show 200 newer batches")
	p.click("#more")
	p.has(rows, 200)
}

// testSeededHistory writes to three topics, each with a kind of producer and with faults that a seed chooses.
func testSeededHistory(p *page, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	topics := []string{"audit", "invoices", "orders"}
	p.start(kafkatest.Seed(seed), kafkatest.Topic(topics[0], 1), kafkatest.Topic(topics[1], 1), kafkatest.Topic(topics[2], 1))
	isOpen := false
	for _, topic := range topics {
		switch random.IntN(3) {
		case 0:
			p.playBatches(p.eager(kgo.ManualFlushing(), kgo.DisableIdempotentWrite()), topic, 0, random)
		case 1:
			p.playBatches(p.eager(kgo.ManualFlushing()), topic, 0, random)
		default:
			isOpen = p.playTransactions(topic, random) || isOpen
		}
	}
	p.agreesWithVerdict("")
	if isOpen {
		p.click("#final:not([hidden])")
		p.agreesWithVerdict("?final=true")
		p.click("#is-final:not([hidden]) button")
		p.agreesWithVerdict("")
	}
}

// playBatches sends up to three batches, and returns the number of the next record.
func (p *page) playBatches(client *kgo.Client, topic string, next int, random *rand.Rand) int {
	faults := []string{"disconnect after produce", "error NOT_ENOUGH_REPLICAS before produce", "error NOT_ENOUGH_REPLICAS_AFTER_APPEND after produce"}
	for range 1 + random.IntN(3) {
		if i := random.IntN(2 * len(faults)); i < len(faults) {
			p.addFault(fmt.Sprintf("%s topic=%s name=%s-%d", faults[i], topic, topic, next))
		}
		end := next + 1 + random.IntN(3)
		p.sendBatch(client, orders(topic, next, end))
		next = end
	}
	return next
}

// playTransactions commits or aborts up to two transactions. It reports whether it has left one open instead.
func (p *page) playTransactions(topic string, random *rand.Rand) (isOpen bool) {
	client, next := p.eager(kgo.ManualFlushing(), kgo.TransactionalID(topic)), 0
	for range 1 + random.IntN(2) {
		p.check(client.BeginTransaction())
		next = p.playBatches(client, topic, next, random)
		if random.IntN(4) == 0 {
			return true
		}
		p.check(client.EndTransaction(p.t.Context(), kgo.TransactionEndTry(random.IntN(2) == 0)))
	}
	return false
}

// agreesWithVerdict compares the page with GET /verdict, whose text `fencepost verdict` prints.
func (p *page) agreesWithVerdict(query string) {
	p.t.Helper()
	response, err := http.Get("http://" + p.broker.HTTPAddr() + "/verdict" + query)
	p.check(err)
	defer response.Body.Close()
	var v web.Verdict
	p.check(json.NewDecoder(response.Body).Decode(&v))
	p.t.Log(v.Text)

	// Each topic has the headline of the command, with its state and its counts.
	p.has("#verdict .topic", len(v.Topics))
	for _, t := range v.Topics {
		h := verdict.HeadlineOf(&t, v.Result)
		p.Await(fmt.Sprintf(`[...document.querySelectorAll("#verdict .topic > details > summary")].some((s) => s.textContent.includes(%q) && s.textContent.includes(%q))`,
			t.Name, h.Claim+h.Detail))
	}
	looks := map[verdict.State]string{
		verdict.NotExactlyOnce: ".bad", verdict.Pending: ".waiting", verdict.Undecided: ".warn", verdict.ExactlyOnce: ":not(.bad, .waiting)",
	}
	p.has("#verdict"+looks[v.State], 1)

	// The batches add up to the counts.
	for _, t := range v.Topics {
		records := func(selector, tag string, want uint64) {
			p.t.Helper()
			p.Await(fmt.Sprintf(`[...document.querySelectorAll("#batches %s")].filter((e) => %s.test(e.textContent)).map((e) => e.closest("summary"))
				.filter((s) => s.querySelector(".name b").textContent === "%s-0").reduce((n, s) => n + parseInt(s.querySelector(".name small").textContent), 0) === %d`,
				selector, tag, t.Name, want))
		}
		records(".attempts .tag", "/^stored/", t.Counts.Records)
		records(".attempts .tag", "/^aborted$/", t.Counts.Aborted)
		records(".attempts .tag", "/^open$/", uint64(t.Pending+t.Totals[verdict.NeverCommitted]))
		records(".attempts .tag", "/^stored again$/", uint64(t.Totals[verdict.Duplicated]))
		records(".remark .bad", "/./", uint64(t.Totals[verdict.Duplicated]+t.Totals[verdict.NeverCommitted]))
	}
}
