package web

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

func testBatches(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceExamples()
	b.await(rows + ` === 6`) // one batch was sent twice
	b.await(row(0) + `.endsWith("audit-0 2 records without idempotence stored ✓ acknowledged")`)
	b.await(row(4) + `.endsWith("orders-0 2 records with sequences 3–4 of producer 1000, epoch 0 stored ✗ response lost recognized ✓ acknowledged")`)
	run[any](b, `document.querySelector("#batches summary").focus()`)
	b.press("\uE007") // Enter
	b.await(`document.querySelectorAll("#batches .picture").length === 1 && document.activeElement === document.querySelector("#batches summary")`)
	b.press(" ")
	b.await(`document.querySelectorAll("#batches .picture").length === 0`)
	run[any](b, `document.getElementById("notable").click()`)
	b.await(rows + ` === 3`)
	run[any](b, `document.getElementById("notable").click()`)
	run[any](b, `const s = document.getElementById("topic"); s.value = "audit"; s.dispatchEvent(new Event("change"))`)
	b.await(rows + ` === 1`)
	checkConsole(t, b)
}

// testManyBatches checks that the list stays as it is while a batch is open.
func testManyBatches(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceNonidempotent(1000)
	h.produce(batch{topic: "orders", records: 1})
	b.await(rows + ` === 200 && ` + row(0) + `.includes("orders-0")`) // all have arrived
	first := run[string](b, `document.querySelector("#batches summary").click(); return `+row(0))
	b.await(`document.querySelectorAll("#batches .picture").length === 1`)
	h.produceNonidempotent(3)
	b.await(`document.getElementById("more").innerText === "Show 3 new batches"`)
	if got := run[string](b, `return `+row(0)); got != first {
		t.Errorf("the first batch changed from %q to %q", first, got)
	}
	run[any](b, `document.getElementById("more").click()`)
	b.await(`document.getElementById("more").hidden && ` + row(0) + ` !== "` + first + `"`)
	checkConsole(t, b)
}

// pictureText is the text of the first picture in an element, without line breaks.
func pictureText(in string) string {
	return `document.querySelector("` + in + ` .picture").innerText.replace(/\s+/g, " ")`
}

func testFindingPicture(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule(loseEveryAck)
	h.produce(batch{topic: "orders", records: 2, client: "plain"})
	h.produce(batch{topic: "orders", records: 2, client: "plain"})
	b.await(`document.querySelector("#open-topics .picture") !== null`) // the picture of the first finding is open
	text := run[string](b, `return `+pictureText("#open-topics"))
	at := 0
	for _, want := range []string{
		"Producer plain", "The producer sends 2 records.", "Idempotence is off", "delivered", "stored The broker appends the records at offsets 0–1",
		"response lost", loseEveryAck, "No response came", "So it sends them again.", "delivered again", "stored again", "at offsets 2–3",
		"acknowledged: offsets 2–3",
	} {
		found := strings.Index(text[at:], want)
		if found < 0 {
			t.Fatalf("the picture does not have %q after %q:\n%s", want, text[:at], text)
		}
		at += found
	}
	b.says("conclusion", "#open-topics .picture .conclusion.bad", 1)
	checkConsole(t, b)
}

// The page draws a finding of which the broker has dropped an event.
func testPictureWithoutEvents(t *testing.T, b *browser) {
	h := newHarnessWith(t, journal.Options{RecentEvents: 1})
	h.addRule("disconnect after produce")
	h.produce(batch{topic: "orders", records: 29})
	h.produce(batch{topic: "orders", records: 30}) // another batch without a fault, so its event is routine
	h.produceNonidempotent(1)
	b.visitServer(t, h.server.handler)
	t.Cleanup(func() { h.server.Shutdown(t.Context()) }) // only event streams are open
	b.await(pictureText("#open-topics") + `.includes("It appends the record at offset 29.")`)
	b.says("conclusion", "#open-topics .picture .conclusion.bad", 1)
	b.await(`!` + pictureText("#open-topics") + `.includes("This is broker")`)
	b.await(`document.getElementById("missed").innerText.startsWith("1 event is not on this page.")`)
	checkConsole(t, b)
}

func testRetryPicture(t *testing.T, b *browser) {
	h := b.visit(t)
	h.addRule("drop after produce sequence=60")
	for first := int32(0); first < 70; first += 10 {
		h.produce(batch{topic: "orders", producer: 1000, first: first, records: 10})
	}
	h.produce(batch{topic: "orders", producer: 1000, first: 60, records: 10})
	b.await(row(0) + `.includes("recognized ✓ acknowledged")`)
	run[any](b, `document.querySelector("#batches summary").click()`)
	b.says("conclusion", "#batches .picture .conclusion.good", 1)
	b.await(pictureText("#batches") + `.includes("response dropped")`)
	windows := `[...document.querySelectorAll("#batches .window")].map((w) => w.innerText.replace(/\s+/g, " ")).join(" | ")`
	b.await(windows + ` === "20–29 30–39 40–49 50–59 60–69 | 20–29 30–39 40–49 50–59 60–69"`)
	b.await(`document.querySelectorAll("#batches .marked").length === 2`)
	checkConsole(t, b)
}

func testFeatured(t *testing.T, b *browser) {
	h := b.visit(t)
	shows := func(text string) { t.Helper(); b.await(pictureText("#example") + `.includes("` + text + `")`) }
	click := func(selector string) { run[any](b, `document.querySelector(arguments[0]).click()`, selector) }
	h.addRule(loseEveryAck)
	retry := func(epoch int16, first int32) {
		for range 2 {
			h.produce(batch{topic: "orders", producer: 1000, epoch: epoch, first: first, records: 1})
		}
	}
	retry(0, 0)
	shows("The broker has the sequence number 0")
	retry(0, 1)
	shows("The broker has the sequence number 1")
	retry(0, 5)
	shows("error OUT_OF_ORDER_SEQUENCE_NUMBER")

	click("#example [data-do=keep-batch]")
	retry(1, 0)
	retry(0, 2)
	b.await(rows + ` === 5 && ` + row(0) + `.includes("INVALID_PRODUCER_EPOCH")`)
	run[any](b, `document.dispatchEvent(new Event("redraw"))`)
	shows("error OUT_OF_ORDER_SEQUENCE_NUMBER")
	click("#example [data-do=follow-batches]")
	shows("no retry can change that: the broker rejects every batch of the old epoch 0")

	click("#batches > li:last-child summary")
	shows("The broker has the sequence number 0")
	click("#batches > li:last-child summary")
	shows("error INVALID_PRODUCER_EPOCH")
	checkConsole(t, b)
}
