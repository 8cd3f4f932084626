package fault

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// letterBatch returns a batch for orders-0 with one record for each letter of values.
func letterBatch(producer int64, epoch int16, sequence int32, values string) wire.Batch {
	return wire.Batch{
		Topic: "orders", Raw: fixture.NewBatch(fixture.Values(strings.Split(values, "")...)),
		Header: kmsg.RecordBatch{ProducerID: producer, ProducerEpoch: epoch, FirstSequence: sequence, NumRecords: int32(len(values))},
	}
}

func inPartition(partition int32, b wire.Batch) wire.Batch {
	b.Partition = partition
	return b
}

// fates sends each batch in its own request, and returns a letter for each: s if it is stored, and r if it is rejected.
func fates(in *Injector, broker *fakeBroker, batches ...wire.Batch) (letters string) {
	for _, b := range batches {
		if len(handle(in, broker, produce(b)).Received) > 0 {
			letters += "s"
		} else {
			letters += "r"
		}
	}
	return letters
}

func TestOutage(t *testing.T) {
	first, behind := letterBatch(7, 0, 0, "a"), letterBatch(7, 0, 1, "b")
	plain := func(values string) wire.Batch { return letterBatch(-1, -1, -1, values) }
	for name, c := range map[string]struct {
		batches []wire.Batch
		want    string // after the first batch
	}{
		"retries, with a batch behind":         {[]wire.Batch{first, behind, first, behind, first}, "rrrr"},
		"the record in a new epoch":            {[]wire.Batch{first, first, letterBatch(7, 1, 0, "a")}, "rs"},
		"the record from a new producer":       {[]wire.Batch{first, letterBatch(8, 0, 0, "a"), first}, "ss"},
		"the record with a new sequence":       {[]wire.Batch{first, letterBatch(7, 0, 1, "ba"), letterBatch(7, 0, 1, "ba")}, "rs"},
		"an equal record behind":               {[]wire.Batch{first, letterBatch(7, 0, 1, "a"), first}, "rr"},
		"the next record in a new epoch":       {[]wire.Batch{first, letterBatch(7, 1, 0, "b")}, "s"},
		"the next record in the same epoch":    {[]wire.Batch{first, behind, behind, letterBatch(7, 0, 2, "c")}, "rss"},
		"the next record with a used sequence": {[]wire.Batch{first, letterBatch(7, 0, 0, "b"), letterBatch(7, 0, 0, "b")}, "rs"},
		"a second producer":                    {[]wire.Batch{first, letterBatch(8, 0, 0, "b"), first}, "sr"},
		"another partition":                    {[]wire.Batch{first, inPartition(1, behind), first}, "sr"},
		"without idempotence":                  {[]wire.Batch{plain("a"), plain("b"), plain("ba"), plain("b"), plain("b")}, "rrrs"},
	} {
		for phase, fateOfFirst := range map[string]string{"before": "r", "after": "s"} {
			t.Run(name+", "+phase, func(t *testing.T) {
				broker := newBroker()
				in := newInjector(t, broker, "outage 1h "+phase+" produce")
				if got, want := fates(in, broker, c.batches...), fateOfFirst+c.want; got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			})
		}
	}
}

func TestOutageResponses(t *testing.T) {
	const rule = "outage 1h after produce partition=0"
	broker := newBroker()
	in := newInjector(t, broker, rule)
	both := func() *wire.Request {
		return produce(letterBatch(7, 0, 0, "a"), inPartition(1, letterBatch(7, 0, 0, "b")))
	}
	if got := handle(in, broker, both()); got.Response != "nothing" || !strings.HasPrefix(got.Action, "disconnect") {
		t.Errorf("the first attempt: got %+v, want a closed connection", got)
	}
	if got := handle(in, broker, both()); got.Response != "orders-1:0@1 orders-0:6@-1" || len(got.Fired) != 1 {
		t.Errorf("the retry: got %+v, want the rule's error only in partition 0", got)
	}
	if in.MayPipeline(int16(kmsg.Produce), 1, "kgo") {
		t.Error("a Produce may bypass the outage")
	}
}

func TestOutageEnds(t *testing.T) {
	const rule = "outage 1m before produce"
	for name, c := range map[string]struct {
		records, retries int
		wait             time.Duration
	}{
		"after its duration": {1, 1, time.Minute},
		"after many retries": {1, maxOutageRetries, 0},
		"after many records": {maxOutageRecords / 10, 10, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := newBroker()
				in := newInjector(t, broker, rule)
				batch := letterBatch(7, 0, 0, strings.Repeat("a", c.records))
				if got := fates(in, broker, slices.Repeat([]wire.Batch{batch}, 1+c.retries)...); strings.Contains(got, "s") {
					t.Errorf("attempt %d is stored", strings.Index(got, "s")+1)
				}
				if r, err := in.Reaction(rule); err != nil || r.Outlasted != nil {
					t.Errorf("during the outage: got %+v and %v", r, err)
				}
				<-time.After(c.wait)
				if fates(in, broker, batch) != "s" {
					t.Error("the outage has not ended")
				}
				if r, _ := in.Reaction(rule); r.Outlasted == nil || *r.Outlasted != (Retrying{Client: "kgo", HitLimit: c.wait == 0}) {
					t.Errorf("got %+v, want the client that has outlasted the outage", r)
				}
			})
		})
	}
}

func TestReaction(t *testing.T) {
	first, next := produce(batchOf("orders", 0)), produce(withSequences(batchOf("orders", 0), 3, 3))
	retry := produce(withAttempt(batchOf("orders", 0), 2))
	for name, c := range map[string]struct {
		api                      string
		requests                 []*wire.Request
		beforeProduce, sentAgain bool
	}{
		"a retry":                      {"produce", []*wire.Request{first, retry}, false, true},
		"only the next batch":          {"produce", []*wire.Request{first, next}, false, false},
		"before the first Produce":     {"init_producer_id", []*wire.Request{initProducer(-1), first}, true, false},
		"another request of the API":   {"init_producer_id", []*wire.Request{first, initProducer(-1), initProducer(-1)}, false, true},
		"a retry before the rule only": {"init_producer_id", []*wire.Request{first, retry, initProducer(-1)}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			rule, broker := "disconnect after "+c.api, newBroker()
			in := newInjector(t, broker, rule)
			for _, req := range c.requests {
				handle(in, broker, req)
			}
			r, err := in.Reaction(rule)
			if err != nil || r.FiredAt.IsZero() || r.BeforeProduce != c.beforeProduce || r.SentAgain != c.sentAgain {
				t.Errorf("got %+v and %v", r, err)
			}
		})
	}
}
