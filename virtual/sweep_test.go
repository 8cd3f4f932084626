package virtual

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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
	everything     = []string{"*"}
)

// ownLog is the name under which go test prints what a sweep logs outside its cells.
const ownLog = "TestSweep"

var sweeps = map[string]struct {
	produce producer
	broker  []kafkatest.Option
	only    []string
	skip    []string
	cell    string                // for go test -run
	timeout time.Duration         // for go test -timeout
	option  kafkatest.SweepOption // or nil
	passes  bool
	want    []string // names and errors in the output
	not     []string // the same
	saves   []string // the cells whose messages are compared with saved texts
}{
	"idempotent": {
		produce: threeOrders(sendOnce), passes: true,
		want: []string{"produce/before/outage/first", "kgo.RecordDeliveryTimeout"}, saves: []string{"produce/before/fatal/first", "produce/before/delay/each", "produce/before/long-outage/second"},
	},
	"transactional": {produce: threeOrders(sendInTransaction, kgo.TransactionalID("t")), passes: true, want: []string{"end_txn/after/delay/first"}},
	"three brokers": {produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Brokers(3)}, passes: true, want: []string{"produce/after/lose/first"}},
	"two partitions": {
		produce: threeOrders(sendToTwoPartitions, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("wide")),
		broker:  wide, passes: true,
		saves: []string{"produce/before/one-partition/first"},
	},
	"one cell by its name": {produce: threeOrders(sendOnce), cell: "produce/after/drop/last", passes: true, saves: []string{"produce/after/drop/last"}},
	"duplicates allowed": {
		produce: threeOrders(sendOnce, kgo.DisableIdempotentWrite()), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")},
		passes: true, saves: []string{"produce/before/delay/first"},
	},

	"no idempotence": {
		produce: threeOrders(sendOnce, kgo.DisableIdempotentWrite()),
		want:    []string{"kgo.DisableIdempotentWrite"}, saves: []string{"produce/after/drop/first", "produce/after/delay/first"},
	},
	"an allowed outcome":      {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("disconnect=duplicated"), passes: true},
	"another allowed outcome": {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("disconnect=missing"), saves: []string{"produce/after/disconnect/first"}},
	"another allowed cell":    {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("produce/before/*"), saves: []string{"produce/after/disconnect/first"}},
	"ignores an error in an outage": {
		produce: threeOrders(ignoreError, kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.MetadataMinAge(10*time.Millisecond)),
		only:    []string{"produce/before/outage"}, saves: []string{"produce/before/outage/first"},
	},
	"ignores an error":           {produce: threeOrders(ignoreError), only: []string{"produce"}, saves: []string{"produce/before/fatal/first"}},
	"resends after its deadline": {produce: threeOrders(resendAfterDeadline), saves: []string{"produce/after/drop/first"}},

	"gives up at EOF": {produce: withoutRetryEOF, only: []string{"init_producer_id"}, passes: true, saves: []string{"init_producer_id/before/disconnect/first"}},
	"gives up at EOF, strict": {
		produce: withoutRetryEOF, broker: strict, want: []string{"kgo.AlwaysRetryEOF()", "kafkatest.Strict"}, saves: []string{"init_producer_id/before/disconnect/first"},
	},
	"a deadline":         {produce: threeOrders(withDeadline), passes: true, saves: []string{"produce/before/retriable/first"}},
	"a deadline, strict": {produce: threeOrders(withDeadline), broker: strict, only: []string{"drop"}, saves: []string{"init_producer_id/before/drop/first"}},
	"gives up at once": {
		produce: threeOrders(sendOnce, kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)), only: []string{"produce/before/retriable"},
		want: []string{`kafkatest.SweepAllow("*=program failed")`}, saves: everything,
	},
	"may give up": {
		produce: threeOrders(sendOnce, kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)), only: []string{"produce/before/retriable"},
		option: kafkatest.SweepAllow("*=program failed"), passes: true, saves: []string{"produce/before/retriable/first"},
	},
	"may give up, and loses": {
		produce: threeOrders(ignoreError), only: []string{"produce/before/fatal"}, option: kafkatest.SweepAllow("*=program failed"),
		saves: []string{"produce/before/fatal/first"},
	},
	"may keep what has failed": {produce: threeOrders(ignoreTimeout, givesUp), only: longOutage, option: kafkatest.SweepAllow("long-outage=missing"), passes: true},
	"an unknown outcome":       {produce: threeOrders(sendOnce), option: kafkatest.SweepAllow("*=gone"), want: []string{`SweepAllow "*=gone": unknown outcome`}},
	"a negative outage":        {produce: threeOrders(sendOnce), option: kafkatest.SweepOutage(-time.Second), want: []string{"invalid SweepOutage -1s"}},
	"a longer outage": {
		produce: threeOrders(inLoop(sendOnce), kgo.RecordDeliveryTimeout(90*time.Minute)), only: []string{"produce/after/long-outage"},
		option: kafkatest.SweepOutage(2 * time.Hour), saves: []string{"produce/after/long-outage/second"},
	},
	"a short delay": {
		produce: threeOrders(sendOnce), only: []string{"produce/after/delay"}, option: kafkatest.SweepDelay(time.Second), passes: true,
		want: []string{"kafkatest.SweepDelay(25*time.Second)"}, saves: []string{"produce/after/delay/first"},
	},
	"the advised delay": {produce: threeOrders(sendOnce), only: []string{"delay"}, option: kafkatest.SweepDelay(25 * time.Second), passes: true, saves: everything},

	"acks=1": {
		produce: threeOrders(sendOnce, acks1...), only: lose,
		want: []string{"acks=all", `kafkatest.SweepAllow("lose")`}, saves: []string{"produce/after/lose/first"},
	},
	"acks=1, allowed":          {produce: threeOrders(sendOnce, acks1...), only: lose, option: kafkatest.SweepAllow("lose"), passes: true},
	"acks=1 in a second topic": {produce: withAudit(sendOnce, acks1...), broker: wide, only: lose, saves: []string{"produce/after/lose/first"}},
	"acks=1 after acks=all":    {produce: withSecondProducer(acks1...), only: lose, want: []string{"acks=1"}, saves: []string{"produce/after/lose/first"}},
	"acks=all":                 {produce: duplicates, only: lose, want: []string{`SweepOnly("lose") matches no cell`}},

	"forgets its sequence numbers": {produce: forgetsSequences(true), only: metadata, saves: []string{"produce/after/metadata/first"}},
	"forgets them, fatal allowed": {
		produce: forgetsSequences(true), only: metadata, option: kafkatest.SweepAllow("fatal"),
		saves: []string{"produce/after/metadata/first"},
	},
	"keeps its sequence numbers":         {produce: forgetsSequences(false), only: metadata, passes: true, saves: []string{"produce/after/metadata/first"}},
	"drops a record of an unknown topic": {produce: threeOrders(ignoreError, kgo.UnknownTopicRetries(0)), only: metadata, saves: []string{"produce/after/metadata/first"}},
	"a dead letter for an unknown topic": {
		produce: threeOrders(resendsAs(deadLetter), kgo.UnknownTopicRetries(0)), broker: wide, only: metadata, saves: []string{"produce/after/metadata/first"},
	},
	"drops it, fatal allowed": {produce: threeOrders(ignoreError, kgo.UnknownTopicRetries(0)), only: metadata, option: kafkatest.SweepAllow("fatal=missing"), passes: true},

	"ignores an error in a second topic": {
		produce: withAudit(ignoreError), broker: wide, only: []string{"produce/before/fatal"},
		want: []string{`kafkatest.SweepAllow("produce/before/fatal/first-in-wide")`}, saves: []string{"produce/before/fatal/first-in-wide"},
	},
	"checks its second topic": {produce: withAudit(sendOnce), broker: wide, only: []string{"produce/before/fatal"}, passes: true, want: []string{"fatal/first-in-wide"}},

	"a loop in a second topic": {produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, saves: []string{"produce/after/long-outage/first-in-wide"}},
	"a second topic, allowed": {
		produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, option: kafkatest.SweepAllow("produce/after/long-outage/second=duplicated"), passes: true,
	},
	"a second topic, skipped": {produce: withAudit(inLoop(sendOnce)), broker: wide, only: longOutage, skip: []string{"produce/after/long-outage/second"}, passes: true},
	"a hang in a second topic": {
		produce: withAudit(hangAfterError), broker: wide, only: longOutage,
		want: []string{`kafkatest.SweepAllow("long-outage=hung")`}, saves: []string{"produce/after/long-outage/first-in-wide"},
	},
	"a record that is buffered": {produce: neverFlushes, want: []string{"flush"}, not: []string{"partition"}},

	"a retry with a new timestamp": {
		produce: threeOrders(func(ctx context.Context, client *kgo.Client, order string) error {
			err := sendOnce(ctx, client, order)
			if err != nil {
				client.ProduceSync(ctx, &kgo.Record{Value: []byte(order), Timestamp: time.Now().Add(time.Second)})
			}
			return err
		}, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.MetadataMinAge(10*time.Millisecond)),
		only: []string{"produce/before/retriable/first"}, passes: true, saves: []string{"produce/before/retriable/first"},
	},

	"the client gives up": {
		produce: threeOrders(sendOnce, givesUp), broker: strict, only: longOutage, passes: true,
		saves: everything,
	},
	"a loop": {
		produce: threeOrders(inLoop(sendOnce), givesUp), only: longOutage,
		want: []string{`kafkatest.Expect("at-least-once")`}, saves: []string{"produce/after/long-outage/second", "produce/before/long-outage/second"},
	},
	"a loop around a deadline": {produce: threeOrders(inLoop(withDeadline)), only: longOutage, saves: []string{"produce/after/long-outage/second"}},
	"a loop with new values":   {produce: threeOrders(inLoop(withTime), givesUp), only: longOutage, saves: []string{"produce/after/long-outage/second"}},
	"a loop, at least once": {
		produce: threeOrders(inLoop(sendOnce), givesUp), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")}, passes: true,
		saves: []string{"produce/after/long-outage/second"},
	},
	"a loop around a transaction": {
		produce: threeOrders(inLoop(abortAfterError), kgo.TransactionalID("t"), kgo.RecordRetries(3)), only: longOutage, passes: true,
		saves: []string{"produce/after/long-outage/second"},
	},
	"a loop, fatal skipped": {produce: threeOrders(inLoop(sendOnce), givesUp), only: longOutage, skip: []string{"fatal"}, saves: []string{"produce/after/long-outage/second"}},
	"a loop, outage skipped": {
		produce: threeOrders(inLoop(sendOnce), givesUp), skip: []string{"outage"}, passes: true, want: []string{"produce/after/drop"}, not: longOutage,
	},
	"ignores a timeout": {
		produce: threeOrders(ignoreTimeout, givesUp), only: longOutage,
		want: []string{`kafkatest.SweepAllow("long-outage=missing")`}, saves: []string{"produce/before/long-outage/second"},
	},
	"a second attempt that differs": {
		produce: threeOrders(resendsAs(secondAttempt), givesUp), broker: []kafkatest.Option{kafkatest.Expect("at-least-once")}, only: longOutage,
		want: []string{"kafkatest.Identity"}, saves: []string{"produce/before/long-outage/second"},
	},
	"a dead letter": {
		produce: threeOrders(resendsAs(deadLetter), givesUp), broker: wide, only: []string{"produce/before/long-outage"},
		want: []string{`kafkatest.SweepAllow("long-outage=undecided")`}, saves: everything,
	},
	"a dead letter, allowed": {produce: threeOrders(resendsAs(deadLetter), givesUp), broker: wide, only: longOutage, option: kafkatest.SweepAllow("long-outage=undecided"), passes: true},
	"an outcome, allowed":    {produce: duplicates, only: lostAck, option: kafkatest.SweepAllow("duplicated"), passes: true, not: []string{"matches no cell"}},
	"equal records":          {produce: heartbeats, only: longOutage, passes: true, saves: []string{"produce/after/long-outage/second"}},
	"keeps what has failed": {
		produce: threeOrders(ignoreError, givesUp), only: longOutage, skip: []string{"fatal"}, passes: true, saves: []string{"produce/before/long-outage/second"},
	},
	"hangs in a lenient cell": {produce: threeOrders(hangAfterError, givesUp), only: longOutage, saves: []string{"produce/before/long-outage/second"}},
	"many in flight": {
		produce: manyInFlight(), broker: []kafkatest.Option{kafkatest.Ordered()}, only: longOutage, passes: true,
		saves: []string{"produce/before/long-outage/second", "produce/after/long-outage/second"},
	},
	"many in flight, and gives up": {produce: manyInFlight(givesUp), only: longOutage, passes: true, saves: everything},
	"hardly any backoff": {
		produce: threeOrders(sendOnce, kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond })),
		only:    []string{"produce/after/long-outage"}, passes: true, saves: []string{"produce/after/long-outage/second"},
	},
	"a large record": { // the client would give up after 600 retries
		produce: threeOrders(func(ctx context.Context, client *kgo.Client, order string) error {
			return sendOnce(ctx, client, strings.Repeat(order, 100_000))
		}, givesUp, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond })),
		only: []string{"produce/after/long-outage"}, passes: true, saves: []string{"produce/after/long-outage/second"},
	},

	"reports each record": {
		produce: reportsAll(func(own, _ error) bool { return own == nil }), broker: wide, passes: true,
		saves: []string{"produce/before/one-partition-fatal/first"},
	},
	"reports all with the first": {
		produce: reportsAll(func(_, ofFirst error) bool { return ofFirst == nil }), broker: wide, only: []string{"one-partition-fatal"},
		saves: []string{"produce/before/one-partition-fatal/first"},
	},

	"intercepted": {produce: intercepted((*kafkatest.Call).Next), passes: true, saves: []string{"produce/before/delay/each"}},
	"intercepted wrongly": {
		produce: intercepted(func(*kafkatest.Call) (kmsg.Response, error) { return &kmsg.FetchResponse{}, nil }), want: []string{"Intercept returned a *kmsg.FetchResponse"},
	},

	"real time, no idempotence": {
		produce: overTCP(kgo.DisableIdempotentWrite()), option: RealTime(0), cell: "produce/after/disconnect/last", saves: []string{"produce/after/disconnect/last"},
	},
	"real time, no client": {
		produce: func(context.Context, *kafkatest.Broker) error { return nil }, option: RealTime(0),
		want: []string{"b.Addr()"}, saves: []string{ownLog},
	},
	"real time, negative":      {produce: overTCP(), option: RealTime(-1), want: []string{"invalid RealTime(-1)"}},
	"real time, short timeout": {produce: overTCP(), option: RealTime(0), timeout: 9 * time.Second, want: []string{"go test -timeout leaves this run too little time"}},

	"without Dial": {produce: withoutDial, want: []string{"b.Dial", "virtual.RealTime"}, saves: []string{ownLog}},
	"never closed": {produce: closesIf(func(error) bool { return false }), want: []string{"kgo.NewClient"}, saves: []string{ownLog}},
	"not closed after an error": {
		produce: closesIf(func(err error) bool { return err == nil }), only: []string{"fatal"}, passes: true,
		want: []string{"kgo.NewClient"}, saves: []string{"produce/before/fatal/first"},
	},
	"retries for ever": {
		produce: threeOrders(retryForEver), only: []string{"fatal"},
		want: []string{"chan receive", "virtual.retryForEver"}, saves: []string{"produce/before/fatal/each"},
	},
	"client retries for ever": {
		produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Fault("drop after produce times=all")},
		saves: []string{ownLog},
	},
	"missing topic":              {produce: threeOrders(sendOnce, kgo.DefaultProduceTopic("other")), want: []string{`kafkatest.Topic("other", 1)`}},
	"no record":                  {produce: func(context.Context, *kafkatest.Broker) error { return nil }, saves: []string{ownLog}},
	"no cell":                    {produce: threeOrders(sendOnce), only: []string{"dorp"}, want: []string{`SweepOnly("dorp") matches no cell`}},
	"one pattern without a cell": {produce: threeOrders(sendOnce), only: []string{"drop", "end_txn"}, want: []string{`SweepOnly("end_txn") matches no cell`}},
	"no fault happens":           {produce: fewerBatchesInCells(), only: []string{"produce/after/drop/last"}, want: []string{"UNDECIDED"}},
	"a port":                     {produce: threeOrders(sendOnce), broker: []kafkatest.Option{kafkatest.Listen("127.0.0.1:0")}, want: []string{"uses the network"}},
}

// fewerBatchesInCells returns a correct producer that sends three batches in its first call, and then only one.
func fewerBatchesInCells() producer {
	isFirst := true
	return func(ctx context.Context, b *kafkatest.Broker) error {
		if isFirst {
			isFirst = false
			return threeOrders(sendOnce)(ctx, b)
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(time.Second))
		if err != nil {
			return err
		}
		defer client.Close()
		return client.ProduceSync(ctx, kgo.StringRecord("a"), kgo.StringRecord("b"), kgo.StringRecord("c")).FirstErr()
	}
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
		options := []kafkatest.SweepOption{kafkatest.SweepBroker(append(c.broker, kafkatest.Topic("orders", 1), kafkatest.Seed(42))...), kafkatest.SweepOnly(c.only...), kafkatest.SweepSkip(c.skip...)}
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
			if c.saves != nil {
				savedtext.Check(t, "", messagesOf(t, string(out), c.saves))
			}
			if t.Failed() {
				t.Logf("%s", out)
			}
		})
	}
}

var (
	// testLog matches the name of a cell, or ownLog, and the lines that go test -v prints below it.
	testLog = regexp.MustCompile(`(?m)^=== \w+ +(?:TestSweep/)?(\S+)\n((?:    .*\n)+)`)
	// unstable matches the indent and position of a message, and a line about a goroutine, because their order varies.
	unstable = regexp.MustCompile(`(?m)^.*\.go:\d+\).*\n|^    (\w+\.go:\d+: |    )`)
	// manyBatches matches the batches of manyInFlight. The client fills them while it connects, so their number varies.
	manyBatches = regexp.MustCompile(`(200 records in) \d+`)
)

// messagesOf returns what some cells have logged, and whether they have failed.
func messagesOf(t *testing.T, out string, cells []string) (messages string) {
	t.Helper()
	for _, m := range testLog.FindAllStringSubmatch(out, -1) {
		name, log := m[1], m[2]
		if !slices.Contains(cells, name) && !slices.Equal(cells, everything) {
			continue
		}
		if strings.Contains(out, "--- FAIL: TestSweep/"+name+" ") {
			name += " fails"
		}
		messages += "=== " + name + "\n" + manyBatches.ReplaceAllString(unstable.ReplaceAllString(log, ""), "$1 N")
	}
	for _, name := range cells {
		if !strings.Contains(messages, "=== "+strings.TrimSuffix(name, "*")) {
			t.Errorf("%s has logged nothing", name)
		}
	}
	return messages
}
