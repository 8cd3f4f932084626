package web_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/internal/web/overview"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// dropAcks returns the options that the command has with --drop-acks.
func dropAcks(more ...kafkatest.Option) []kafkatest.Option {
	turnOn := func(c *server.Config) error { c.DropsAcks = true; return nil }
	return append(more, turnOn, fencepost.CommandFlags("--drop-acks"), kafkatest.Topic("orders", 1))
}

// addRule adds a rule in the form of the page.
func (p *page) addRule(rule string) {
	p.enter("rule", rule)
	p.click("#add button[type=submit]")
	p.Await(fmt.Sprintf(`[...document.querySelectorAll("#rules code")].some((e) => e.textContent === %q)`, rule))
}

// call sends a request to the HTTP API, and decodes the response into result unless that is nil.
func (p *page) call(method, path string, result any) {
	p.t.Helper()
	request, err := http.NewRequestWithContext(p.t.Context(), method, "http://"+p.broker.HTTPAddr()+path, http.NoBody)
	p.check(err)
	response, err := http.DefaultClient.Do(request)
	p.check(err)
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		p.t.Fatalf("%s %s got the status %s", method, path, response.Status)
	}
	if result != nil {
		p.check(json.NewDecoder(response.Body).Decode(result))
	}
}

// send sends some orders in one batch, and closes its producer.
func (p *page) send(from, to int, options ...kgo.Opt) {
	client := p.eager(append(options, kgo.ManualFlushing())...)
	p.sendBatch(client, orders("orders", from, to))
	client.Close()
}

func testRuleBesideSuite(p *page) {
	const client = "<b>shop</b>"
	p.start(dropAcks()...)
	p.call("POST", "/tests?name=running", nil) // the page is no part of a test that happens to be running
	p.addRule("delay 1ms before produce")
	p.send(0, 1, kgo.DisableIdempotentWrite(), kgo.ClientID(client))
	p.has("#verdict.bad", 1)
	p.has("#rules > li", 3)
	p.Await(`document.getElementById("suite").innerText.includes("--drop-acks")`)

	p.Await(fmt.Sprintf(`((text) => text.includes("idempotence") && text.includes(%q))(document.querySelector("#meaning + #todo").innerText)`, client))
	p.has("#todo li", 1)
	p.has("#todo li b", 0)
	p.CheckLayout("drop-acks")

	p.addRule("delay 2ms before produce")
	p.has("#rules [data-do=remove-rule]", 2)
	p.click("#clear:not([hidden])")
	p.has("#rules > li", 2)
	p.has("#rules [data-do=remove-rule], #clear:not([hidden])", 0)
}

func testCommandOfSuite(p *page) {
	words := func() []string {
		return strings.Fields(p.Run(`return document.querySelector("#repeat button").dataset.text`))
	}
	count := func(word string) int {
		return len(slices.DeleteFunc(words(), func(w string) bool { return w != word }))
	}
	p.start(dropAcks()...)
	if count("--drop-acks") != 1 || count("--fault") != 0 {
		p.t.Errorf("got %q, want --drop-acks once, and no rule", words())
	}
	p.addRule("delay 1ms before produce") // as a flag, it replaces the rules of --drop-acks
	p.Await(`document.querySelector("#repeat button").dataset.text.includes("delay")`)
	if count("'nack") != 2 {
		p.t.Errorf("got %q, want both rules of --drop-acks", words())
	}
}

func testUnfiredRule(p *page) {
	const rule = "disconnect after produce topic=order"
	p.start(kafkatest.Topic("orders", 1))
	p.send(0, 1)
	p.has("#verdict.good", 1)
	p.addRule(rule)
	p.has("#verdict.warn", 1)
	p.has("#verdict .good", 0)
	p.Await(fmt.Sprintf(`document.getElementById("todo").innerText.includes(%q)`, rule))
	p.click("#final:not([hidden])")
	p.has("#verdict.bad", 1)
	p.click("#rules [data-do=remove-rule]")
	p.has("#verdict.good", 1)
}

func testFinalOfSuite(p *page) {
	p.start(dropAcks()...)
	p.send(0, 1, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck()))
	p.has("#verdict.warn", 1)
	p.Await(`document.getElementById("todo").innerText.includes("acks=all")`)
	p.click("#final:not([hidden])")
	p.has("#is-final:not([hidden]), #final[hidden]", 2)
	p.has("#verdict.warn", 1)
}

func testEqualValues(p *page) {
	p.start(dropAcks()...)
	p.send(0, 1)
	p.has("#example .conclusion.good", 1)
	again := orders("orders", 0, 1)
	again[0].Timestamp = ordersTime.Add(time.Second)
	p.sendBatch(p.eager(kgo.ManualFlushing(), kgo.DisableIdempotentWrite(), kgo.ClientID("plain")), again)
	p.has("#batches > li > details", 2)
	p.has("#verdict.bad", 1)
	p.click(`#example [data-details=featured]:not([open]) summary`) // it is closed, because the finding has the same picture
	p.shows("#example .ends b:first-child small", "plain")
	p.has("#example .conclusion.bad", 1)
	p.openBatch(2)
	p.Says("first batch", "#batches .conclusion", 1)
}

// TestOverviewPasses checks that the headline is green only if the final verdict passes, and the run has tested what it was asked to.
func TestOverviewPasses(t *testing.T) {
	plain := kgo.DisableIdempotentWrite()
	for _, c := range []struct {
		name       string
		options    []kafkatest.Option
		play       func(*page)
		soFar, end overview.Look
		result     verdict.Result
	}{
		{"an idempotent producer", dropAcks(), func(p *page) { p.send(0, 1) }, "good", "good", verdict.ResultPassed},
		{"a rule that drops the acks itself", dropAcks(), func(p *page) {
			p.addFault("disconnect after produce attempt=2 times=all")
			p.send(0, 1)
		}, "good", "good", verdict.ResultPassed},
		{"a rule that never fired", dropAcks(), func(p *page) {
			p.addFault("drop after fetch")
			p.send(0, 1)
		}, "warn", "bad", verdict.ResultFailed},
		{"no retry", dropAcks(), func(p *page) {
			p.call("DELETE", "/faults/nack%20before%20produce", nil)
			p.giveUp(0)
		}, "warn", "warn", verdict.ResultUndecided},
		{"a record that its closed producer has lost", dropAcks(), func(p *page) {
			p.giveUp(0)
			p.send(1, 2)
		}, "warn", "bad", verdict.ResultFailed},
		{"only an ignored client", dropAcks(kafkatest.Ignore("client=feeder")), func(p *page) {
			p.send(0, 1, plain, kgo.ClientID("feeder"))
		}, "plain", "warn", verdict.ResultUndecided},
		{"the rules of the suite are removed", dropAcks(), func(p *page) {
			p.send(0, 1)
			p.call("DELETE", "/faults", nil)
			p.send(1, 2, plain)
		}, "warn", "warn", verdict.ResultPassed},
		{"a rule for the same requests as the suite's", dropAcks(), func(p *page) {
			p.send(0, 1)
			p.addFault("delay 1ms after produce times=all")
			p.send(1, 2, plain)
		}, "bad", "bad", verdict.ResultFailed},
		{"a test replaces the rules of the suite", dropAcks(), func(p *page) {
			p.call("POST", "/tests?name=own", nil)
			p.addFault("delay 1ms after produce")
			p.send(0, 1, plain)
		}, "good", "good", verdict.ResultPassed},
		{"a duplicate before the test", dropAcks(), func(p *page) {
			p.send(0, 1, plain)
			p.call("POST", "/tests?name=innocent", nil)
			p.send(1, 2)
		}, "bad", "bad", verdict.ResultPassed},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := &page{t: t}
			p.startBroker(c.options...)
			c.play(p)
			var soFar, end overview.Overview
			var v web.Verdict
			p.call("GET", "/overview", &soFar)
			if soFar.Headline.Look == "waiting" { // until the broker sees that the producer has disconnected
				p.call("GET", "/overview?wait=10s", &soFar)
			}
			p.call("GET", "/overview?final=true", &end)
			p.call("GET", "/verdict?final=true", &v)
			if soFar.Headline.Look != c.soFar || end.Headline.Look != c.end || v.Result != c.result {
				t.Errorf("got %v, at the end %v and %s, want %s, %s and %s\n%s", soFar.Headline, end.Headline, v.Result, c.soFar, c.end, c.result, v.Text)
			}
			if isGood := soFar.Headline.Look == "good"; isGood != (len(soFar.Todo) == 0) {
				t.Errorf("got %v with the tasks %v", soFar.Headline, soFar.Todo)
			}
		})
	}
}

// giveUp sends one record with a producer that does not retry, and closes it.
func (p *page) giveUp(n int) {
	client := p.eager(kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ClientID("hasty"))
	if client.ProduceSync(p.t.Context(), orders("orders", n, n+1)...).FirstErr() == nil {
		p.t.Fatal("the record was acknowledged")
	}
	client.Close()
}
