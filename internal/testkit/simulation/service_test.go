package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// maxMissed is the part of the duplicates, in percent, that may pass without a doubt: a client without idempotence that sends a record
// again after more than half a minute, for example.
const maxMissed = 3

// TestServices plays services that write orders with a real client. After a timeout or an error, a service writes the order
// again, maybe with another producer. Each order has its own content, so every further copy is a duplicate.
func TestServices(t *testing.T) {
	t.Parallel()
	duplicated, missed := 0, 0
	for seed := simtest.FirstSeed(); seed < simtest.FirstSeed()+uint64(simtest.Seeds(400).Count); seed++ {
		synctest.Test(t, func(t *testing.T) {
			a := drawService(rand.New(rand.NewPCG(seed, 0)))
			copies, v := a.run(t)
			switch silent := v.State == kafkatest.ExactlyOnce && len(v.Topics[0].Doubts) == 0; {
			case copies > 0:
				if duplicated++; silent {
					missed++
					t.Logf("seed %d: missed %d copies: %+v", seed, copies, *a)
				}
			case v.Topics[0].Totals["duplicated"]+v.Topics[0].Totals["probably_duplicated"] > 0:
				t.Errorf("seed %d: nothing is duplicated: %+v\n%s", seed, *a, v)
			}
		})
	}
	t.Logf("%d of %d programs with duplicates passed without a doubt", missed, duplicated)
	if duplicated == 0 || 100*missed > maxMissed*duplicated {
		t.Errorf("want less than %d %%", maxMissed)
	}
}

// A service writes orders one after the other, or side by side.
type service struct {
	fault                         string
	attempts, workers             int
	timeout, pause                time.Duration // of the service
	idempotent, keys, stamps      bool          // stamps means that a record has the time of the order
	sideBySide, replacesProducers bool
}

func drawService(r *rand.Rand) *service {
	when := oneOf(r, "before", "after")
	return &service{
		fault: fmt.Sprintf(oneOf(r,
			"disconnect %s produce nth=%d", "drop %s produce nth=%d", "delay 1500ms %s produce nth=%d", "delay 3s %s produce nth=%d", "delay 6s %s produce nth=%d",
			"crash 500ms %s produce nth=%d", "crash 2s %s produce nth=%d", "error REQUEST_TIMED_OUT %s produce nth=%d",
		), when, 1+r.IntN(6)),
		attempts: oneOf(r, 1, 2, 3, 5, 8, 20), workers: oneOf(r, 1, 2),
		timeout: oneOf(r, 500*time.Millisecond, time.Second, 5*time.Second), pause: oneOf(r, 0, 100*time.Millisecond, time.Second),
		idempotent: r.IntN(3) > 0, keys: r.IntN(2) > 0, stamps: r.IntN(4) == 0,
		sideBySide: r.IntN(3) == 0, replacesProducers: r.IntN(4) == 0,
	}
}

// run returns the number of stored records beyond one for each order, and the verdict.
func (a *service) run(t *testing.T) (copies int, v kafkatest.Verdict) {
	const orders = 6
	b, err := kafkatest.Run(kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.Fault(a.fault))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	var mu sync.Mutex
	var all []*kgo.Client
	open := func() *kgo.Client {
		o := []kgo.Opt{kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(50 * time.Millisecond)}
		if !a.idempotent {
			o = append(o, kgo.DisableIdempotentWrite())
		}
		client, err := kgo.NewClient(o...)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, client)
		return client
	}
	workers := []*kgo.Client{open(), open()}[:a.workers]
	next := 0
	place := func(order int) {
		placed := time.Now()
		for range a.attempts {
			mu.Lock()
			n := next % len(workers)
			client := workers[n]
			next++
			mu.Unlock()
			r := kgo.StringRecord(fmt.Sprint("order ", order))
			if a.keys {
				r.Key = fmt.Append(nil, order)
			}
			if a.stamps {
				r.Timestamp = placed
			}
			result := make(chan error, 1)
			client.Produce(context.Background(), r, func(_ *kgo.Record, err error) { result <- err })
			select {
			case err := <-result:
				if err == nil {
					return
				}
			case <-time.After(a.timeout):
			}
			if a.replacesProducers {
				mu.Lock()
				workers[n] = open()
				mu.Unlock()
			}
			<-time.After(a.pause)
		}
	}
	var running sync.WaitGroup
	for order := range orders {
		if a.sideBySide {
			running.Go(func() { place(order) })
		} else {
			place(order)
		}
	}
	running.Wait()
	for _, client := range all {
		if err := client.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		client.Close()
	}
	records, err := b.Records("orders")
	if err != nil {
		t.Fatal(err)
	}
	contents := map[string]bool{}
	for _, r := range records {
		contents[string(r.Value)] = true
	}
	v, err = b.Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil {
		t.Fatal(err)
	}
	return len(records) - len(contents), v
}
