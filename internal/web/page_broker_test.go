package web_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestPageWithClients tests the page of a whole broker, with real clients.
func TestPageWithClients(t *testing.T) {
	tier.Need(t, tier.Full)
	browser := web.OpenBrowser(t)
	for _, c := range []struct {
		name string
		test func(*page)
	}{
		{"topics", testTopics},
		{"search", testSearch},
		{"aborted records", testAborted},
		{"times and JSON", testTimesAndJSON},
		{"one line for each record", testRecordLines},
		{"schemas", testSchemas},
		{"groups and doubts", testGroupsAndDoubts},
		{"a share group", testShareGroup},
		{"group that skips", testSkipped},
		{"command", testCommand},
		{"command of a suite", testCommandOfSuite},
		{"groups of a stopped broker", testStoppedGroups},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(&page{Browser: browser, t: t}) })
	}
}

type page struct {
	web.Browser
	t      *testing.T
	broker *kafkatest.Broker
}

func (p *page) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *page) start(options ...kafkatest.Option) {
	p.startBroker(options...)
	p.Visit(p.t, "http://"+p.broker.HTTPAddr())
}

func (p *page) startBroker(options ...kafkatest.Option) {
	b, err := kafkatest.Run(append(options, fencepost.HTTP("127.0.0.1:0"))...)
	p.check(err)
	p.t.Cleanup(func() { b.Close() })
	p.broker = b
}

func (p *page) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(p.broker.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	p.check(err)
	p.t.Cleanup(client.Close)
	return client
}

func (p *page) produce(records ...*kgo.Record) {
	p.check(p.client().ProduceSync(p.t.Context(), records...).FirstErr())
}

// produceOrders writes n orders to three partitions in turn, one each second.
func (p *page) produceOrders(n int) {
	var records []*kgo.Record
	for i := range n {
		records = append(records, &kgo.Record{
			Topic: "orders", Partition: int32(i % 3), Timestamp: time.Unix(1_700_000_000+int64(i), 0),
			Key: fmt.Appendf(nil, "o-%d", i), Value: fmt.Appendf(nil, `{"order":%d,"items":["tea"]}`, i),
		})
	}
	p.produce(records...)
}

// shows waits until the elements of a selector have these texts, with each run of white space as one space.
func (p *page) shows(selector string, texts ...string) {
	p.t.Helper()
	p.Await(fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.innerText.replace(/\s+/g, " ").trim()).join("|") === %q`, selector, strings.Join(texts, "|")))
}

// reads waits until the line of a group has the number of consumed records and a second number. It compares the line with a saved copy.
func (p *page) reads(consumed, other int) {
	p.t.Helper()
	p.Await(fmt.Sprintf(`/\b%d\b.*\b%d\b/.test(document.querySelector("#groups .reading").innerText)`, consumed, other))
	p.Says("reading", "#groups .reading", 1)
}

func (p *page) has(selector string, n int) {
	p.t.Helper()
	p.Await(fmt.Sprintf(`document.querySelectorAll(%q).length === %d`, selector, n))
}

func (p *page) click(selector string) {
	p.t.Helper()
	p.Await(fmt.Sprintf(`(document.querySelector(%q).click(), true)`, selector))
}

func (p *page) enter(id, value string) {
	p.Run(`const e = document.getElementById(arguments[0]);
		e.value = arguments[1];
		for (const kind of ["input", "change"]) e.dispatchEvent(new Event(kind, { bubbles: true }))`, id, value)
}

func (p *page) search(text string) {
	p.enter("wanted", text)
	p.click("#read button")
}

func testSchemas(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	p.Await(`document.getElementById("version").innerText !== "" && !document.getElementById("decode").checkVisibility()`)
	p.start(kafkatest.Topic("orders", 1), fencepost.Schema("orders=../schema/testdata/common/money.proto"))
	p.check(p.broker.Write(p.t.Context(), "orders", `{"cents": 499}`))
	p.click("#records .record")
	p.shows("#records .bytes", `{ "cents": 499 }`)
	p.click("#decode")
	p.shows("#records .bytes", "AAAAAAEACPMD")
}

func testTopics(p *page) {
	options := []kafkatest.Option{kafkatest.Topic("orders", 3), kafkatest.Topic("orders.DLT", 1)}
	for i := range 250 {
		options = append(options, kafkatest.Topic(fmt.Sprintf("audit-%03d", i), 1))
	}
	p.start(options...)
	p.shows("#topic-list .hint", "and 52 more: use the filter")
	p.produceOrders(2)
	p.shows("#topic-name", "orders") // the first with records
	p.enter("topic-filter", "Orders")
	p.shows("#topic-list li", "orders 2 records, 3 partitions", "orders.DLT empty, 1 partition")
	p.click(`#topic-list [data-topic="orders.DLT"]`)
	p.shows("#topic-name, #topic-list [aria-current] b, #records", "orders.DLT", "orders.DLT", "No records.")
	p.enter("topic-filter", "<b>")
	p.shows("#topic-list li", "No topic has “<b>” in its name.")
	p.click("#verdict .topic summary")
	p.click("#verdict [data-do=show-topic]")
	p.shows("#topic-name", "orders")
}

func testSearch(p *page) {
	const keys = "#records td:nth-child(4)"
	p.start(kafkatest.Topic("orders", 3))
	p.produceOrders(90)
	var newest []string
	for i := range 20 {
		newest = append(newest, fmt.Sprintf("o-%d", 89-i))
	}
	p.shows(keys, newest...)

	p.search("o-17")
	p.shows("#found", "1 record with “o-17” in all 3 partitions.")
	p.shows("#records td:is(:nth-child(-n+2), :nth-child(4))", "2", "5", "o-17")
	p.enter("partition", "0")
	p.Await(`document.getElementById("found").innerText.startsWith("No records with “o-17” in partition 0.")`)
	p.click("#records [data-do=choose-topic]")
	p.shows(keys, "o-17")

	p.search("tea")
	p.shows("#found", "The first 20 records with “tea” in all 3 partitions.")
	p.click("[data-do=more-records]")
	p.shows("#found", "90 records with “tea” in all 3 partitions.")
	p.has(keys, 90)
	p.has("[data-do=more-records]", 0)

	p.Run(`document.getElementById("write").parentNode.open = true`)
	p.enter("new-key", "by hand")
	p.click("#write button")
	p.shows("#records tr:first-child td:nth-child(4)", "by hand")
}

func testAborted(p *page) {
	const keys = "#records td:has(time) + td"
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.TransactionalID("t"), kgo.DefaultProduceTopic("orders"))
	for i, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		p.check(client.BeginTransaction())
		p.check(client.ProduceSync(p.t.Context(), kgo.KeyStringRecord(fmt.Sprint("o-", i), "v")).FirstErr())
		p.check(client.EndTransaction(p.t.Context(), end))
	}
	p.shows(keys, "o-1", "o-0")
	p.click("#committed")
	p.shows(keys, "o-1")
}

func testTimesAndJSON(p *page) {
	const stored = `{"id":12345678901234567890,"price":1.10,"big":1e999,"2":"a\"{,:\\","id": [ ],"to":{"tags":[null,"\u00e9 <img src=x>"]}}`
	const formatted = `{
  "id": 12345678901234567890,
  "price": 1.10,
  "big": 1e999,
  "2": "a\"{,:\\",
  "id": [],
  "to": {
    "tags": [
      null,
      "\u00e9 <img src=x>"
    ]
  }
}`
	p.start(kafkatest.Topic("orders", 1))
	p.SetTimeZone("Asia/Kolkata")
	defer p.SetTimeZone("")
	long := strings.Repeat("x", 5000)
	var records []*kgo.Record
	for _, value := range []string{stored, `{"cut":[1,`, "[\"a\u202eb\"]", "\xff\x00", long} {
		records = append(records, &kgo.Record{Topic: "orders", Timestamp: time.UnixMilli(1_700_000_000_123), Value: []byte(value)})
	}
	p.produce(records...)
	value := func(offset int, want string) {
		p.t.Helper()
		p.Await(fmt.Sprintf(`document.querySelector('#records [data-key="record orders 0 %d"] .value').innerText === %s`, offset, strconv.Quote(want)))
	}
	p.shows("#records tr:first-child .record", long[:200]+"…")
	for range records {
		p.click("#records [aria-expanded=false]")
	}
	value(0, formatted)
	value(1, `{"cut":[1,`)
	value(2, "[\n  \"a\\u202eb\"\n]")
	value(3, "base64 /wA=")
	p.shows("#records tr:first-child time", "2023-11-15 03:43:20.123")
	p.has("main img", 0)
	value(4, long)
	p.click("#format")
	value(0, stored)
}

func testRecordLines(p *page) {
	const trace = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01"
	const heights = `[...document.querySelectorAll("#records tbody tr")].map((r) => r.offsetHeight)`
	key := strings.Repeat("k", 300)
	p.start(kafkatest.Topic("orders", 1))
	p.produce(&kgo.Record{Topic: "orders", Value: []byte("short")}, &kgo.Record{
		Topic: "orders", Key: []byte(key), Value: []byte(strings.Repeat("one\ntwo ", 100)),
		Headers: []kgo.RecordHeader{{Key: "traceparent", Value: []byte(trace)}, {Key: "<b>"}},
	})
	p.shows("#records .record > small", "2 headers")
	p.Await(`Math.max(...` + heights + `) < 1.5 * Math.min(...` + heights + `)`)
	p.click("#records .record")
	p.shows("#records .headers > *", "traceparent", trace, "<b>", "null")
	p.shows("#records tr:first-child .key", key)
}

// consume reads n records in the group billing.
func (p *page) consume(clientID string, n int) *kgo.Client {
	client := p.client(kgo.ClientID(clientID), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	for n > 0 {
		fetches := client.PollFetches(p.t.Context())
		p.check(fetches.Err())
		n -= fetches.NumRecords()
	}
	return client
}

func testShareGroup(p *page) {
	p.start(kafkatest.Topic("orders", 1), kafkatest.GroupConfig("share.auto.offset.reset=earliest"))
	p.produceOrders(1)
	member := p.client(kgo.ShareGroup("mail"), kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(50*time.Millisecond))
	fetches := member.PollFetches(p.t.Context())
	p.check(fetches.Err())
	fetches.EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckReject) })
	p.check(member.FlushAcks(p.t.Context()))
	p.reads(1, 1)
}

func testGroupsAndDoubts(p *page) {
	p.start(kafkatest.Topic("orders", 3), kafkatest.Topic("orders.DLT", 1))
	p.produceOrders(9)
	p.consume("billing-1", 9).Close() // without a commit
	second := p.consume("billing-<2>", 9)
	p.check(second.CommitRecords(p.t.Context(), &kgo.Record{Topic: "orders", Partition: 1, Offset: 1, LeaderEpoch: -1}))

	p.shows("#groups > li > p", "billing Stable total lag 7")
	p.shows(`[aria-label="Members of billing"] td div`, "billing-<2>", "orders: 0, 1, 2")
	p.click(`[data-details="offsets billing"] summary`)
	p.shows(`[aria-label="Offsets of billing"] tbody tr`, "orders-0 none 3 3", "orders-1 2 3 1", "orders-2 none 3 3")

	p.Says("headline", "#verdict.warn #headline", 1)
	p.reads(9, 9)
	p.Await(`document.querySelector("#open-topics .doubt").innerText.includes("9")`)
	p.Says("doubt", "#open-topics .doubt", 1)
	p.CheckLayout("groups")

	p.click(`#groups [data-partition="1"]`)
	p.shows("#records td:nth-child(3)", "o-7", "o-4", "o-1")
}

// testSkipped lets a consumer commit past two records that it was never sent.
func testSkipped(p *page) {
	p.start(kafkatest.Topic("orders", 1))
	order := func(key string) *kgo.Record { return &kgo.Record{Topic: "orders", Key: []byte(key)} }
	p.produce(order("o-0"))
	consumer := p.consume("billing-1", 1)
	p.check(consumer.CommitRecords(p.t.Context(), &kgo.Record{Topic: "orders", Offset: 2, LeaderEpoch: -1}))
	consumer.Close()
	p.produce(order("o-1"), order("o-2"), order("o-3"))
	p.check(p.consume("billing-2", 1).CommitUncommittedOffsets(p.t.Context()))
	p.reads(2, 2)
}

// testCommand lets a shell split the command.
func testCommand(p *page) {
	scenario := filepath.Join(p.t.TempDir(), "it's $HOME.yaml")
	p.check(os.WriteFile(scenario, []byte("topics: [\"orders:3\"]\nfaults: [delay 1ms before fetch]\n"), 0o600))
	flags := []string{"--scenario", scenario, "--ignore", "*-changelog"}
	p.start(kafkatest.Seed(1<<63+1), fencepost.Scenario(scenario), kafkatest.Ignore("*-changelog"), fencepost.CommandFlags(flags...))
	const rule = "drop after produce client=\"a b\""
	p.enter("rule", rule)
	p.click("#add button[type=submit]")
	p.Await(`document.querySelector("#repeat button").dataset.text.includes("drop")`)
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+p.Run(`return document.querySelector("#repeat button").dataset.text`)).Output()
	p.check(err)
	want := slices.Concat([]string{"fencepost", "--seed", "9223372036854775809"}, flags, []string{"--fault", rule, "--", "YOUR-PROGRAM", ""})
	if got := strings.Split(string(out), "\n"); !slices.Equal(got, want) {
		p.t.Errorf("got %q, want %q", got, want)
	}
}
