package virtual

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	strict         = []kafkatest.Option{kafkatest.Strict()}
	wide           = []kafkatest.Option{kafkatest.Topic("wide", 2)}
	longOutage     = []string{"long-outage"}
	lostAck        = []string{"produce/after/disconnect/first"}
	acks1          = []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}
	lose, metadata = []string{"lose"}, []string{"metadata"}
	duplicates     = threeOrders(sendOnce, kgo.DisableIdempotentWrite())
)

var sweeps = map[string]struct {
	produce producer
	broker  []kafkatest.Option
	only    []string
	skip    []string
	cell    string                // for go test -run
	timeout time.Duration         // for go test -timeout
	option  kafkatest.SweepOption // or nil
	passes  bool
	want    []string // in the output
	not     []string // in the output
}{
	"idempotent": {produce: threeOrders(sendOnce), passes: true, want: []string{
		"produce/before/outage/first", `program failed: with the fault "error INVALID_RECORD before produce`, "3 retries recognized",
		"not tried: a send that the client gives up", "kgo.RecordDeliveryTimeout",
	}},
	"transactional": {produce: threeOrders(sendInTransaction, kgo.TransactionalID("t")), passes: true, want: []string{"end_txn/after/delay/first"}},
	"three brokers": {produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Brokers(3)}, passes: true, want: []string{"produce/after/lose/first"}},
	"two partitions": {
		produce: threeOrders(sendToTwoPartitions, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("wide")),
		broker:  wide, passes: true,
		want: []string{`exactly once: with the fault "error NOT_LEADER_OR_FOLLOWER before produce topic=wide partition=1`},
	},
	"one cell by its name": {produce: threeOrders(sendOnce), cell: "produce/after/drop/last", passes: true, want: []string{"1 response lost"}},
	"duplicates allowed": {
		produce: threeOrders(sendOnce, kgo.DisableIdempotentWrite()), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")},
		passes: true, want: []string{"is at least once"},
	},

	"no idempotence": {produce: threeOrders(sendOnce, kgo.DisableIdempotentWrite()), want: []string{
		`duplicated: with the fault "drop after produce`, `duplicated: with the fault "delay 1m0s after produce`, "remove kgo.DisableIdempotentWrite",
	}},
	"an allowed outcome":      {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("disconnect=duplicated"), passes: true},
	"another allowed outcome": {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("disconnect=missing"), want: []string{"duplicated: "}},
	"another allowed cell":    {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("produce/before/*"), want: []string{"duplicated: "}},
	"ignores an error in an outage": {
		produce: threeOrders(ignoreError, kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.MetadataMinAge(10*time.Millisecond)),
		only:    []string{"produce/before/outage"}, want: []string{`missing: with the fault "error NOT_LEADER_OR_FOLLOWER before produce for=3s`},
	},
	"ignores an error": {produce: threeOrders(ignoreError), only: []string{"produce"}, want: []string{
		`missing: with the fault "error INVALID_RECORD before produce`, "check the result of each send",
	}},
	"resends after its deadline": {produce: threeOrders(resendAfterDeadline), want: []string{
		`duplicated: with the fault "drop after produce`, "sent again with a new sequence number",
	}},

	"gives up at EOF": {produce: withoutRetryEOF, only: []string{"init_producer_id"}, passes: true, want: []string{"passes, because no record had been sent"}},
	"gives up at EOF, strict": {
		produce: withoutRetryEOF, broker: strict, want: []string{"has reported the error", "kgo.AlwaysRetryEOF()", "without kafkatest.Strict this error passes"},
	},
	"a deadline":         {produce: threeOrders(withDeadline), passes: true, want: []string{"passes, because the function has waited", "stored once, or not at all"}},
	"a deadline, strict": {produce: threeOrders(withDeadline), broker: strict, only: []string{"drop"}, want: []string{"let the client retry for longer"}},
	"gives up at once": {
		produce: threeOrders(sendOnce, kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)), only: []string{"produce/before/retriable"},
		want: []string{"let the client retry for longer", `kafkatest.SweepAllow("*=program failed")`}, not: []string{"passes"},
	},
	"may give up": {
		produce: threeOrders(sendOnce, kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)), only: []string{"produce/before/retriable"},
		option: kafkatest.SweepAllow("*=program failed"), passes: true, want: []string{"the options of the sweep allow that"},
	},
	"may give up, and loses":   {produce: threeOrders(ignoreError), only: []string{"produce/before/fatal"}, option: kafkatest.SweepAllow("*=program failed"), want: []string{"missing: "}},
	"may keep what has failed": {produce: threeOrders(ignoreTimeout, givesUp), only: longOutage, option: kafkatest.SweepAllow("long-outage=missing"), passes: true},
	"an unknown outcome":       {produce: threeOrders(sendOnce), option: kafkatest.SweepAllow("*=gone"), want: []string{`SweepAllow "*=gone": unknown outcome`}},
	"a negative outage":        {produce: threeOrders(sendOnce), option: kafkatest.SweepOutage(-time.Second), want: []string{"invalid SweepOutage -1s"}},
	"a longer outage": {
		produce: threeOrders(inLoop(sendOnce), kgo.RecordDeliveryTimeout(90*time.Minute)), only: []string{"produce/after/long-outage"},
		option: kafkatest.SweepOutage(2 * time.Hour), want: []string{`duplicated: with the fault "outage 2h0m0s after`},
	},
	"a short delay": {
		produce: threeOrders(sendOnce), only: []string{"produce/after/delay"}, option: kafkatest.SweepDelay(time.Second), passes: true,
		want: []string{"the delay has caused no retry (use kafkatest.SweepDelay(25*time.Second))"},
	},
	"the advised delay": {produce: threeOrders(sendOnce), only: []string{"delay"}, option: kafkatest.SweepDelay(25 * time.Second), passes: true, not: []string{"not tried"}},

	"acks=1":                   {produce: threeOrders(sendOnce, acks1...), only: lose, want: []string{"falsely acknowledged: ", "use acks=all", `kafkatest.SweepAllow("lose")`}},
	"acks=1, allowed":          {produce: threeOrders(sendOnce, acks1...), only: lose, option: kafkatest.SweepAllow("lose"), passes: true},
	"acks=1 in a second topic": {produce: withAudit(sendOnce, acks1...), broker: wide, only: lose, want: []string{`falsely acknowledged: with the fault "crash lose 500ms after produce topic=wide`}},
	"acks=1 after acks=all":    {produce: withSecondProducer(acks1...), only: lose, want: []string{"falsely acknowledged: ", "acks=1"}},
	"acks=all":                 {produce: duplicates, only: lose, want: []string{`SweepOnly("lose") matches no cell`}},

	"forgets its sequence numbers": {produce: forgetsSequences(true), only: metadata, want: []string{
		"falsely acknowledged: ", "after a Metadata response had UNKNOWN_TOPIC_OR_PARTITION", "upgrade the client library",
	}},
	"forgets them, fatal allowed":        {produce: forgetsSequences(true), only: metadata, option: kafkatest.SweepAllow("fatal"), want: []string{"falsely acknowledged: "}},
	"keeps its sequence numbers":         {produce: forgetsSequences(false), only: metadata, passes: true, want: []string{`exactly once: with the fault "hide after produce`}},
	"drops a record of an unknown topic": {produce: threeOrders(ignoreError, kgo.UnknownTopicRetries(0)), only: metadata, want: []string{"missing: "}},
	"a dead letter for an unknown topic": {
		produce: threeOrders(resendsAs(deadLetter), kgo.UnknownTopicRetries(0)), broker: wide, only: metadata, want: []string{`UNDECIDED: with the fault "hide`},
	},
	"drops it, fatal allowed": {produce: threeOrders(ignoreError, kgo.UnknownTopicRetries(0)), only: metadata, option: kafkatest.SweepAllow("fatal=missing"), passes: true},

	"ignores an error in a second topic": {produce: withAudit(ignoreError), broker: wide, only: []string{"produce/before/fatal"}, want: []string{
		`missing: with the fault "error INVALID_RECORD before produce topic=wide`, `kafkatest.SweepAllow("produce/before/fatal/first-in-wide")`,
	}},
	"checks its second topic": {produce: withAudit(sendOnce), broker: wide, only: []string{"produce/before/fatal"}, passes: true, want: []string{"fatal/first-in-wide"}},

	"a loop in a second topic": {produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, want: []string{`duplicated: with the fault "outage 10m0s after produce topic=wide`}},
	"a second topic, allowed": {
		produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, option: kafkatest.SweepAllow("produce/after/long-outage/second=duplicated"), passes: true,
	},
	"a second topic, skipped":   {produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, skip: []string{"produce/after/long-outage/second"}, passes: true},
	"a hang in a second topic":  {produce: withAudit(hangAfterError), broker: wide, only: longOutage, want: []string{"UNDECIDED: hung: ", `kafkatest.SweepAllow("long-outage=hung")`}},
	"a record that is buffered": {produce: neverFlushes, want: []string{"before it flushes"}, not: []string{"partition"}},

	"a retry with a new timestamp": {
		produce: threeOrders(func(ctx context.Context, client *kgo.Client, order string) error {
			err := sendOnce(ctx, client, order)
			if err != nil {
				client.ProduceSync(ctx, &kgo.Record{Value: []byte(order), Timestamp: time.Now().Add(time.Second)})
			}
			return err
		}, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)),
		only: []string{"produce/before/retriable/first"}, passes: true, want: []string{"passes, because the client has sent the request again"},
	},

	"the client gives up": {
		produce: threeOrders(sendOnce, givesUp), broker: strict, only: longOutage, passes: true,
		want: []string{`program failed: with the fault "outage 10m0s after produce attempt=1 nth=2"`}, not: []string{"not tried"},
	},
	"a loop": {produce: threeOrders(inLoop(sendOnce), givesUp), only: longOutage, want: []string{
		`duplicated: with the fault "outage 10m0s after`, `exactly once: with the fault "outage 10m0s before`, "leave retries to the client", `kafkatest.Expect("at-least-once")`,
	}},
	"a loop around a deadline": {produce: threeOrders(inLoop(withDeadline)), only: longOutage, want: []string{`duplicated: with the fault "outage 10m0s after`}},
	"a loop with new values":   {produce: threeOrders(inLoop(withTime), givesUp), only: longOutage, want: []string{`wrong count: with the fault "outage 10m0s after`}},
	"a loop, at least once": {
		produce: threeOrders(inLoop(sendOnce), givesUp), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")}, passes: true, want: []string{"is at least once"},
	},
	"a loop around a transaction": {
		produce: threeOrders(inLoop(abortAfterError), kgo.TransactionalID("t"), kgo.RecordRetries(3)), only: longOutage, passes: true,
		want: []string{`exactly once: with the fault "outage 10m0s after`, "1 record aborted"},
	},
	"a loop, fatal skipped": {produce: threeOrders(inLoop(sendOnce), givesUp), only: longOutage, skip: []string{"fatal"}, want: []string{"duplicated: "}},
	"a loop, outage skipped": {
		produce: threeOrders(inLoop(sendOnce), givesUp), skip: []string{"outage"}, passes: true, want: []string{"produce/after/drop"}, not: longOutage,
	},
	"ignores a timeout": {produce: threeOrders(ignoreTimeout, givesUp), only: longOutage, want: []string{
		`missing: with the fault "outage 10m0s before`, `kafkatest.SweepAllow("long-outage=missing") accepts that`,
	}},
	"a second attempt that differs": {
		produce: threeOrders(resendsAs(secondAttempt), givesUp), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")}, only: longOutage,
		want: []string{`UNDECIDED: with the fault "outage 10m0s before`, "kafkatest.Identity"},
	},
	"a dead letter": {
		produce: threeOrders(resendsAs(deadLetter), givesUp), broker: wide, only: []string{"produce/before/long-outage"},
		want: []string{`UNDECIDED: with the fault "outage 10m0s before`, `kafkatest.SweepAllow("long-outage=undecided")`}, not: []string{"exactly once"},
	},
	"a dead letter, allowed": {produce: threeOrders(resendsAs(deadLetter), givesUp), broker: wide, only: longOutage, option: kafkatest.SweepAllow("long-outage=undecided"), passes: true},
	"an outcome, allowed":    {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("duplicated"), passes: true, not: []string{"matches no cell"}},
	"equal records":          {produce: heartbeats, only: longOutage, passes: true, want: []string{`program failed: with the fault "outage 10m0s after`}},
	"keeps what has failed": {
		produce: threeOrders(ignoreError, givesUp), only: longOutage, skip: []string{"fatal"}, passes: true, want: []string{`missing: with the fault "outage 10m0s before`},
	},
	"hangs in a lenient cell": {produce: threeOrders(hangAfterError, givesUp), only: longOutage, want: []string{`hung: with the fault "outage 10m0s before`}},
	"many in flight": {
		produce: manyInFlight(), broker: []kafkatest.Option{kafkatest.Ordered()}, only: longOutage, passes: true,
		want: []string{`exactly once: with the fault "outage 10m0s before`, `exactly once: with the fault "outage 10m0s after`, "not tried"},
	},
	"many in flight, and gives up": {produce: manyInFlight(givesUp), only: longOutage, passes: true, want: []string{"program failed: "}, not: []string{"not tried"}},
	"hardly any backoff": {
		produce: threeOrders(sendOnce, kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond })),
		only:    []string{"produce/after/long-outage"}, passes: true, want: []string{"not tried: a send that the client gives up", "raise its backoff"},
	},
	"a large record": { // the client would give up after 600 retries
		produce: threeOrders(func(ctx context.Context, client *kgo.Client, order string) error {
			return sendOnce(ctx, client, strings.Repeat(order, 100_000))
		}, givesUp, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond })),
		only: []string{"produce/after/long-outage"}, passes: true, want: []string{"not tried: a send that the client gives up", "smaller records"},
	},

	"reports each record": {
		produce: reportsAll(func(own, _ error) bool { return own == nil }), broker: wide, passes: true,
		want: []string{`program failed: with the fault "error INVALID_RECORD before produce topic=wide partition=1`},
	},
	"reports all with the first": {
		produce: reportsAll(func(_, ofFirst error) bool { return ofFirst == nil }), broker: wide, only: []string{"one-partition-fatal"},
		want: []string{"falsely acknowledged: ", `value "order 1" is not stored, although the program has reported it as written`},
	},

	"intercepted": {produce: intercepted((*kafkatest.Call).Next), passes: true, want: []string{"3 retries recognized"}},
	"intercepted wrongly": {
		produce: intercepted(func(*kafkatest.Call) (kmsg.Response, error) { return &kmsg.FetchResponse{}, nil }), want: []string{"Intercept returned a *kmsg.FetchResponse"},
	},

	"real time, no idempotence": {
		produce: overTCP(kgo.DisableIdempotentWrite()), option: RealTime(0), cell: "produce/after/disconnect/last", want: []string{`duplicated: with the fault "disconnect after produce`},
	},
	"real time, no client":     {produce: func(context.Context, *kafkatest.Broker) error { return nil }, option: RealTime(0), want: []string{"no client has connected: give it b.Addr()"}},
	"real time, negative":      {produce: overTCP(), option: RealTime(-1), want: []string{"invalid RealTime(-1)"}},
	"real time, short timeout": {produce: overTCP(), option: RealTime(0), timeout: 9 * time.Second, want: []string{"go test -timeout leaves this run too little time"}},

	"without Dial":              {produce: withoutDial, want: []string{"no client has connected", "b.Dial", "virtual.RealTime"}},
	"never closed":              {produce: closesIf(func(error) bool { return false }), want: []string{"even without faults", "started by kgo.NewClient (client.go:", "never closed"}},
	"not closed after an error": {produce: closesIf(func(err error) bool { return err == nil }), only: []string{"fatal"}, passes: true, want: []string{"left behind", "kgo.NewClient"}},
	"retries for ever":          {produce: threeOrders(retryForEver), only: []string{"fatal"}, want: []string{"hung: ", "retries or waits for ever", "your function: chan receive in virtual.retryForEver"}},
	"client retries for ever": {
		produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Fault("drop after produce times=all")},
		want: []string{"did not return within 1h0m0s of virtual time", "retries or waits for ever"},
	},
	"missing topic": {produce: threeOrders(sendOnce, kgo.DefaultProduceTopic("other")), want: []string{`kafkatest.Topic("other", 1)`}},
	"no record":     {produce: func(context.Context, *kafkatest.Broker) error { return nil }, want: []string{"produced nothing"}},
	"no cell":       {produce: threeOrders(sendOnce), only: []string{"dorp"}, want: []string{`SweepOnly("dorp") matches no cell`, "leave no cell"}},
	"a port":        {produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Listen("127.0.0.1:0")}, want: []string{"uses the network"}},
}

// intercepted returns a correct producer whose requests pass through f.
func intercepted(f func(*kafkatest.Call) (kmsg.Response, error)) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) { return f(call) })
		return sendThree(ctx, b, sendOnce, kgo.Dialer(b.Dial), kgo.AlwaysRetryEOF())
	}
}

// TestSweep runs each sweep in a process of its own, because most have to fail their test.
func TestSweep(t *testing.T) {
	const variable = "FENCEPOST_TEST_SWEEP"
	if c, ok := sweeps[os.Getenv(variable)]; ok {
		options := []kafkatest.SweepOption{kafkatest.SweepBroker(append(c.broker, kafkatest.Topic("orders", 1))...), kafkatest.SweepOnly(c.only...), kafkatest.SweepSkip(c.skip...)}
		if c.option != nil {
			options = append(options, c.option)
		}
		Sweep(t, c.produce, options...)
		return
	}
	for name, c := range sweeps {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestSweep$/"+c.cell, "-test.timeout="+c.timeout.String())
			cmd.Env = append(os.Environ(), variable+"="+name)
			out, err := cmd.CombinedOutput()
			if passed := err == nil; passed != c.passes {
				t.Errorf("passed: %v, want %v", passed, c.passes)
			}
			for _, want := range c.want {
				if !strings.Contains(string(out), want) {
					t.Errorf("the output lacks %q", want)
				}
			}
			for _, unwanted := range append(c.not, "panic", "fatal error:", "DATA RACE", "flush()", "of real time", "--expect", "--identity", "--records") {
				if strings.Contains(string(out), unwanted) {
					t.Errorf("the output has %q", unwanted)
				}
			}
			if t.Failed() {
				t.Logf("%s", out)
			}
		})
	}
}
