package web

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// screenshots is for looking at the page:
//
//	FENCEPOST_TESTS=e2e go test ./internal/web -run TestPage -screenshots DIR
var screenshots = flag.String("screenshots", "", "save screenshots of the page in this `directory`")

// TestPage tests the page in one browser. Each subtest has its own broker.
func TestPage(t *testing.T) {
	b := openBrowser(t)
	for _, c := range []struct {
		name string
		test func(*testing.T, *browser)
	}{
		{"nothing produced", testEmptyPage},
		{"verdict", testVerdict},
		{"pending verdict", testPending},
		{"doubt", testDoubt},
		{"100 topics", testManyTopics},
		{"batches", testBatches},
		{"1000 batches", testManyBatches},
		{"picture of a finding", testFindingPicture},
		{"picture without events", testPictureWithoutEvents},
		{"picture of a retry", testRetryPicture},
		{"first screen follows", testFeatured},
		{"producers", testProducers},
		{"records", testReadAndWrite},
		{"brokers and groups", testBrokersAndGroups},
		{"HTML in a client id", testEscaping},
		{"add and remove rules", testRules},
		{"rule that does not fire", testNearMiss},
		{"reset", testPageReset},
		{"server restarts", testRestart},
		{"layout", testLayout},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, b) })
	}
	b.t = t
}

// visit starts a broker and opens its page.
func (b *browser) visit(t *testing.T) *harness {
	h := newHarness(t)
	b.visitServer(t, h.server.handler)
	t.Cleanup(func() { h.server.Shutdown(t.Context()) }) // only event streams are open
	return h
}

func (b *browser) visitServer(t *testing.T, handler http.Handler) {
	b.t = t
	s := httptest.NewServer(handler)
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	t.Cleanup(func() { b.open("about:blank") })
	b.consoleErrors() // of the previous test
	b.open(s.URL)
	b.await(isLive)
}

// checkConsole fails the test if the console has an error, except for those that contain a text of ignored.
func checkConsole(t *testing.T, b *browser, ignored ...string) {
	t.Helper()
	for _, c := range b.consoleErrors() {
		if !slices.ContainsFunc(ignored, func(s string) bool { return strings.Contains(c, s) }) {
			t.Errorf("console error: %s", c)
		}
	}
}

const (
	isLive    = `document.body.dataset.live === "true"`
	headline  = `document.getElementById("headline").textContent`
	rows      = `document.querySelectorAll("#batches details").length`
	ruleCount = `document.querySelectorAll("#rules [data-do=remove-rule]").length`
)

// row is the text of a batch in the list, from 0 for the newest.
func row(n int) string {
	return fmt.Sprintf(`document.querySelectorAll("#batches summary")[%d].innerText.replace(/\s+/g, " ")`, n)
}

func testEmptyPage(t *testing.T, b *browser) {
	h := b.visit(t)
	b.await(`document.getElementById("kafka").textContent === "127.0.0.1:9092"`)
	b.await(`document.getElementById("seed").textContent === "42"`)
	b.says("no records", "#verdict.plain #headline", 1)
	b.await(`document.title === "Fencepost"`)
	b.await(`document.getElementById("batches").innerText === "No batches."`)
	run[any](b, `document.querySelector("#copy-kafka button").focus()`)
	b.press("\uE007") // Enter; browsers allow the clipboard only after a real key or click
	b.await(`document.querySelector("#copy-kafka button").textContent === "Copied"`)
	for _, rule := range run[[]string](b, `return [...document.querySelectorAll("#examples button")].map((e) => e.dataset.text)`) {
		h.addRule(rule) // fails if it is invalid
	}
	b.says("bad example", "#example .conclusion.bad", 1)
	b.says("good example", "#example .conclusion.good", 1)
	run[any](b, `document.querySelector("#meaning button").click()`)
	b.await(`document.getElementById("rule").value === "` + loseEveryAck + `"`)
	checkConsole(t, b)
}

func testVerdict(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("error NOT_LEADER_OR_FOLLOWER before produce topic=orders")
	h.produce(batch{topic: "orders", producer: 1000, records: 2})
	h.produce(batch{topic: "audit", records: 2})
	b.says("passed topic", "#passed-topics .topic > details > summary", 1)
	b.says("pending", "#verdict.waiting #headline", 1)
	run[any](b, `document.getElementById("final").click()`)
	b.says("final", "#verdict.bad :is(#headline, #meaning)", 2)
	b.await(`document.title === ` + headline + ` + " – Fencepost"`)
	b.await(`document.querySelectorAll("#open-topics .findings > li").length === 1`)
	b.says("finding", "#open-topics .findings > li .tag.bad", 1)
	b.await(`document.getElementById("final").hidden`)
	checkConsole(t, b)
}

// testPending lets a producer retry after each kind of fault. The page must not show a finding.
func testPending(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("disconnect after produce")
	h.addRule("error NOT_LEADER_OR_FOLLOWER before produce")
	h.addRule("error REQUEST_TIMED_OUT after produce")
	for range 3 {
		h.produce(batch{topic: "orders", producer: 1000, records: 10})
		b.looks("waiting")
		if n := run[int](b, `return document.querySelectorAll("#verdict .bad").length`); n > 0 {
			t.Errorf("got %d findings, want none", n)
		}
	}
	h.produce(batch{topic: "orders", producer: 1000, records: 10})
	b.says("", "#verdict.good #headline, #example h2", 2)
	checkConsole(t, b)
}

func testDoubt(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("delay 1ms before produce")
	for range 2 {
		h.produce(batch{topic: "orders", records: 1})
	}
	b.says("doubt", "#verdict.warn .doubt", 1)
	b.says("headline", "#headline", 1)
	b.await(`document.querySelector(".doubt").innerText.includes("--records")`)
	checkConsole(t, b)
}

// testManyTopics checks that the page stays short, and that findings can be opened.
func testManyTopics(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("disconnect after produce topic=bad-* attempt=1 times=all")
	for i := range 100 {
		topic := fmt.Sprintf("good-%02d", i)
		if i%10 == 0 {
			topic = fmt.Sprintf("bad-%02d", i)
		}
		if err := h.broker.CreateTopic(topic, 1, nil); err != nil {
			t.Fatal(err)
		}
		for n := range 5 {
			for range 2 - min(1, i%10) { // each is sent again if its response was lost
				h.produce(batch{topic: topic, first: int32(n), records: 1})
			}
		}
	}
	b.await(`document.querySelectorAll("#passed-topics .topic").length === 90 && document.querySelectorAll("#open-topics .topic").length === 10`)
	b.says("", "#verdict.bad :is(#headline, #passed)", 2)
	findings := `document.querySelectorAll("#open-topics > :first-child .findings > li").length`
	b.await(findings + ` === 3`)
	b.resize(1280, 900)
	if height := run[int](b, `return document.documentElement.scrollHeight`); height > 4000 {
		t.Errorf("the page is %d pixels high", height)
	}
	run[any](b, `document.querySelector("#open-topics > :first-child [data-do=all-findings]").click()`)
	b.await(findings + ` === 5`)
	run[any](b, `document.querySelector("#open-topics > :last-child summary").click()`)
	b.await(`document.querySelectorAll("#open-topics > :last-child .findings > li").length === 3`)
	checkConsole(t, b)
}

func (b *browser) choosePartition(n int) {
	run[any](b, `const s = document.getElementById("partition"); s.value = arguments[0]; s.dispatchEvent(new Event("change"))`, n)
}

func testProducers(t *testing.T, b *browser) {
	h := b.visit(t)
	for first := int32(0); first < 70; first += 10 {
		h.produce(batch{topic: "orders", partition: 1, producer: 1000, first: first, records: 10})
	}
	b.await(`document.getElementById("topic-name").innerText === "orders"`)
	b.choosePartition(1)
	producers := `document.getElementById("producers").innerText.replace(/\s+/g, " ")`
	b.await(producers + ` === "Producer 1000 epoch 0, next sequence 70 20–29 30–39 40–49 50–59 60–69"`)
	h.produce(batch{topic: "orders", partition: 1, producer: 1000, epoch: 1, records: 10})
	b.await(producers + ` === "Producer 1000 epoch 1, next sequence 10 0–9"`)
	checkConsole(t, b)
}

func testReadAndWrite(t *testing.T, b *browser) {
	h := b.visit(t)
	for first := int32(0); first < 50; first += 10 {
		h.produce(batch{topic: "orders", producer: 1000, first: first, records: 10})
	}
	// offsets returns the offsets of the records in an element.
	offsets := func(in string) string {
		return `[...document.querySelectorAll("` + in + ` tbody td:first-child")].map((c) => c.innerText).join(" ")`
	}
	b.await(`document.getElementById("topic-name").innerText === "orders"`)
	b.choosePartition(0)
	b.await(offsets("#records") + `.startsWith("49 48") && document.querySelectorAll("#records tbody tr").length === 20`)
	run[any](b, `document.querySelector("#records [data-do=read-before]").click()`) // earlier
	b.await(offsets("#records") + `.startsWith("29 28")`)
	run[any](b, `document.getElementById("wanted").value = "o-4"; document.querySelector("#read button").click()`)
	b.await(offsets("#records") + ` === "4 40 41 42 43 44 45 46 47 48 49"`)
	run[any](b, `document.getElementById("from").value = "47"; document.querySelector("#read button").click()`)
	b.await(offsets("#records") + ` === "47 48 49"`)
	run[any](b, `document.getElementById("write").parentNode.open = true; document.getElementById("new-key").value = "by hand"; document.querySelector("#write button").click()`)
	b.await(`document.getElementById("written").innerText.startsWith("Written at offset")`)

	run[any](b, `document.querySelectorAll("#batches summary")[1].click()`)
	run[any](b, `document.querySelector("#batches details details summary").click()`)
	b.await(offsets("#batches") + ` === "30 31 32 33 34 35 36 37 38 39"`)
	checkConsole(t, b)
}

func testBrokersAndGroups(t *testing.T, b *browser) {
	b.visit(t)
	b.await(`document.getElementById("groups").innerText.replace(/\s+/g, " ").includes("billing Stable total lag 2 Rebalance")`)
	b.choosePartition(0)
	press := func(label string) {
		t.Helper()
		b.await(`document.querySelector('#brokers [aria-label="` + label + ` broker 1"]') !== null`)
		run[any](b, `document.querySelector('#brokers [aria-label="`+label+` broker 1"]').click()`)
	}
	run[any](b, `document.querySelector("#partitions summary").click()`)
	b.await(`document.querySelector("#partitions tbody tr").innerText.replace(/\s+/g, " ") === "audit-0 1 1 1"`)
	press("Crash")
	b.await(`document.querySelector("#brokers .tag").innerText === "down"`)
	b.await(`document.querySelector("#partitions tbody tr").innerText.replace(/\s+/g, " ").startsWith("audit-0 none 1")`)
	b.await(`document.getElementById("replicas").textContent === "No broker leads it, because all its replicas are down."`)
	press("Start")
	press("Stop")
	press("Start")
	b.await(`document.getElementById("replicas").textContent === "Broker 1 leads it."`)
	checkConsole(t, b)
}

func testEscaping(t *testing.T, b *browser) {
	h := b.visit(t)
	const evil = `<img src=x onerror="document.title='gone'">`
	h.addRule(`drop before init_producer_id client="<img*" times=all`)
	h.produce(batch{topic: "orders", records: 1, client: evil})
	b.await(rows + ` === 1`)
	run[any](b, `document.querySelector("#batches summary").click()`)
	b.await(pictureText("#batches") + `.includes("<img src=x")`)
	if n := run[int](b, `return document.querySelectorAll("main img").length`); n != 0 {
		t.Errorf("the page has %d images from the client id", n)
	}
	h.produce(batch{topic: "orders", first: 1, records: 1, client: "a\u202eb"})
	b.await(`!document.getElementById("more").hidden`)
	run[any](b, `document.getElementById("more").click()`)
	b.await(rows + ` > 2`) // two batches, and the records of the open one
	run[any](b, `document.querySelector("#batches > li > details:not([open]) summary").click()`)
	b.await(`document.body.textContent.includes("a\\u202eb") && !document.body.textContent.includes("\u202e")`)
	checkConsole(t, b)
}

func testRules(t *testing.T, b *browser) {
	h := b.visit(t)
	submit := `document.querySelector("#add button[type=submit]").click()`
	run[any](b, `document.getElementById("rule").value = "delay 1s, disconect after produce client=\"ö\""; `+submit)
	b.await(`document.getElementById("error").innerText.includes('unknown action "disconect"')`)
	b.await(`document.getElementById("rule").getAttribute("aria-invalid") === "true"`)
	if got := run[string](b, `return document.getSelection().toString()`); got != "disconect" {
		t.Errorf("%q is selected, want disconect", got)
	}
	run[any](b, `document.querySelector("#error button").click()`)
	b.await(`document.getElementById("rule").value === 'delay 1s, disconnect after produce client="ö"'`)
	run[any](b, submit)
	b.await(ruleCount + ` === 1`)
	b.await(`document.getElementById("rule").value === ""`)
	for n := 2; n <= 3; n++ {
		run[any](b, `document.querySelector("#examples button").click(); `+submit)
		b.await(fmt.Sprintf(`%s === %d`, ruleCount, n))
		b.await(`document.getElementById("rule").value === ""`)
	}
	b.await(`document.querySelector("#rules li:last-child").innerText.includes("This rule is there twice")`)
	b.await(`document.querySelector("#rules li:last-child").innerText.includes("waits for its first match")`)
	remove := `const e = document.querySelector("#rules [data-do=remove-rule]"); e.focus(); e.click()`
	for left := 2; left > 0; left-- {
		run[any](b, remove)
		b.await(fmt.Sprintf(`%s === %d && document.activeElement === document.querySelector("#rules [data-do=remove-rule]")`, ruleCount, left))
	}
	if got := h.faults.Status(); len(got) != 1 || got[0].Rule.String() != loseEveryAck {
		t.Errorf("the broker has the rules %v", got)
	}
	run[any](b, remove)
	b.await(`document.activeElement.id === "rule"`)
	checkConsole(t, b, "400 (Bad Request)")
}

func testNearMiss(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("error 6 before produce topic=order")
	h.addRule("observe before produce")
	h.produce(batch{topic: "orders", producer: 1000, records: 1})
	b.await(`document.querySelector("#rules li:last-child .hint")?.textContent === "counted 1 of 1 request"`)
	b.await(`document.querySelector("#rules .near")?.textContent.includes("topic=orders")`)
	b.says("", "#rules .near", 1)
}

func testPageReset(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceExamples()
	b.await(rows + ` === 6`)
	run[any](b, `document.querySelector("[data-do=reset]").click()`)
	b.call("POST", "/alert/accept", nil, nil)
	b.await(`document.getElementById("batches").innerText === "No batches."`)
	b.says("", "#verdict.plain #headline", 1)
	if n := len(h.journal.Events()); n != 0 {
		t.Errorf("the broker has %d events", n)
	}
	h.produceNonidempotent(1)
	b.await(rows + ` === 1`)
	checkConsole(t, b)
}

// testRestart replaces the server at an address by another one.
func testRestart(t *testing.T, b *browser) {
	first, second := newHarness(t), newHarness(t)
	second.server.o.Seed = 7
	var current atomic.Pointer[harness] // nil while the server is down
	current.Store(first)
	b.visitServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := current.Load()
		if h == nil {
			panic(http.ErrAbortHandler)
		}
		h.server.handler.ServeHTTP(w, r)
	}))
	first.produceNonidempotent(1)
	b.looks("good")
	b.await(headline + `.includes("audit")`)
	current.Store(nil)
	first.server.Shutdown(t.Context()) // only event streams are open
	b.await(`document.getElementById("gone").innerText .startsWith("The broker does not respond. This is its last state.")`)
	b.await(`document.title === "⚠ Disconnected – Fencepost"`)
	b.looks("good")
	b.await(headline + `.includes("audit")`)
	current.Store(second)
	defer second.server.Shutdown(t.Context()) // as above
	b.await(isLive + ` && document.getElementById("gone").innerText === ""`)
	b.await(`document.getElementById("seed").textContent === "7"`)
	b.says("no records", "#verdict.plain #headline", 1)
	b.await(rows + ` === 0`)
}

// tooWide lists the elements whose content is wider than they are.
const tooWide = `[...document.querySelectorAll("body *")].filter((e) => e.clientWidth > 0 && e.scrollWidth > e.clientWidth + 1 &&
	getComputedStyle(e).overflowX === "visible" && getComputedStyle(e).display !== "inline").map((e) => e.outerHTML.slice(0, 100))`

// testLayout checks that everything fits into a wide and a narrow window. It also saves screenshots.
func testLayout(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceMuch()
	b.await(`document.querySelectorAll("#verdict .topic").length === 3`)
	run[any](b, `for (const s of document.querySelectorAll("#batches summary")) s.click()`)
	b.await(`document.querySelectorAll("#batches .picture").length > 5`)
	run[any](b, `document.getElementById("rule").value = "disconect after produce"; document.querySelector("#add button[type=submit]").click()`)
	b.await(`document.querySelector("#error button") !== null`)
	checkLayout(b, "findings")
	checkConsole(t, b, "400 (Bad Request)")
}

// produceMuch fills all parts of the page.
func (h *harness) produceMuch() {
	h.produceExamples()
	h.addRule(loseEveryAck)
	h.addRule("error NOT_LEADER_OR_FOLLOWER before produce topic=order name=typo")
	for first := int32(0); first < 60; first += 10 {
		for range 2 {
			h.produce(batch{topic: "audit", partition: 1, producer: 1001, first: first, records: 10, client: "audit-service"})
		}
	}
	h.produce(batch{topic: "nowhere", producer: 1001, records: 3, client: "audit-service"})
	for range 2 {
		h.produce(batch{topic: "orders", partition: 1, records: 12, client: "a client with a rather long name of its own"})
	}
	h.addRule("error COORDINATOR_NOT_AVAILABLE after init_producer_id")
	h.request(kmsg.NewPtrInitProducerIDRequest())
}
