package integration

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestVerdictWhileRetrying requests the verdict again and again while idempotent clients lose
// the first response to every batch. It must never be negative.
func TestVerdictWhileRetrying(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	commandtest.Path(t)
	for _, client := range []string{"confluent-kafka", "Java", "franz-go"} {
		for pace, orders := range map[string]string{"100": "50", "0": "3000"} {
			t.Run(client+" every "+pace+" ms", func(t *testing.T) {
				if client != "franz-go" && pace != "0" { // the requests keep the processors busy for as long as the client writes
					tier.Need(t, tier.Full)
				}
				t.Parallel()
				b := startBroker(t, kafkatest.Topic("orders", 3), fencepost.HTTP("127.0.0.1:0"), kafkatest.Fault(loseEveryAckOnce))
				ended := b.writeInBackground(t, client, orders, pace)
				var asking sync.WaitGroup
				for name, ask := range map[string]func(*testing.T) (wrong bool, text string){
					"Broker.Verdict": b.verdictInGo, "GET /verdict": b.verdictOverHTTP, "fencepost verdict": b.verdictFromCommand,
				} {
					asking.Go(func() {
						for n := 1; ; n++ {
							if wrong, text := ask(t); wrong {
								t.Errorf("%s, request %d: %s", name, n, text)
								return
							}
							select {
							case <-ended:
								t.Logf("%s: %d requests", name, n)
								return
							case <-time.After(time.Millisecond):
							}
						}
					})
				}
				asking.Wait()
				<-ended
				if v := b.finalVerdict(t, "orders"); v.State != kafkatest.ExactlyOnce || fmt.Sprint(v.Counts.Records) != orders {
					t.Errorf("%s orders were written: %s", orders, v)
				}
			})
		}
	}
}

func (b *testBroker) verdictInGo(t *testing.T) (wrong bool, text string) {
	v, err := b.Verdict(t.Context(), kafkatest.Query{})
	return err != nil || v.State == kafkatest.NotExactlyOnce, fmt.Sprint(err, v)
}

func (b *testBroker) verdictOverHTTP(*testing.T) (wrong bool, text string) {
	resp, err := http.Get("http://" + b.HTTPAddr() + "/verdict")
	if err != nil {
		return true, err.Error()
	}
	defer resp.Body.Close()
	var v kafkatest.Verdict
	err = json.NewDecoder(resp.Body).Decode(&v)
	return err != nil || v.State == kafkatest.NotExactlyOnce, fmt.Sprint(err, v)
}

func (b *testBroker) verdictFromCommand(t *testing.T) (wrong bool, text string) {
	out, err := exec.Command(commandtest.Path(t), "verdict", "--http", b.HTTPAddr()).CombinedOutput()
	exit := (*exec.ExitError)(nil)
	return err != nil && !(errors.As(err, &exit) && exit.ExitCode() == 3), string(out)
}

// writeInBackground writes orders with an idempotent client.
func (b *testBroker) writeInBackground(t *testing.T, client, orders, pace string) (ended <-chan struct{}) {
	t.Helper()
	if client != "franz-go" {
		var settings []string
		if client == "confluent-kafka" {
			settings = append(settings, "enable.idempotence=true")
		}
		return b.startWriter(t, client, append([]string{orders, pace}, settings...)...).Ended
	}
	kgoClient := b.client(t, kgo.DefaultProduceTopic("orders"))
	done := make(chan struct{})
	n, _ := strconv.Atoi(orders)
	every, _ := time.ParseDuration(pace + "ms")
	go func() {
		defer close(done)
		defer kgoClient.Close()
		tick := time.NewTicker(max(every, 1))
		defer tick.Stop()
		for i := range n {
			kgoClient.Produce(context.Background(), kgo.KeyStringRecord(key(i), "order"), nil)
			if every > 0 {
				<-tick.C
			}
		}
		kgoClient.Flush(context.Background())
	}()
	return done
}

// A lossyConn is a client's connection that drops the response to the first Produce request
// after the broker has sent it.
type lossyConn struct {
	net.Conn
	state *atomic.Int32 // 0 before the request, 1 until the response, then 2
}

func (c lossyConn) Write(request []byte) (int, error) {
	if len(request) > 6 && binary.BigEndian.Uint16(request[4:]) == uint16(kmsg.Produce) {
		c.state.CompareAndSwap(0, 1)
	}
	return c.Conn.Write(request)
}

func (c lossyConn) Read(response []byte) (int, error) {
	n, err := c.Conn.Read(response)
	if c.state.CompareAndSwap(1, 2) {
		c.Conn.(*net.TCPConn).SetLinger(0) // the end is then a reset, as by a client that has not read everything
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func TestVerdictNetworkLosesResponse(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, fault string
		options     []kgo.Opt
		log         string
		findings    []string
	}{
		{"idempotent", "", nil, "o-0 o-1", nil},
		{"without idempotence", "", []kgo.Opt{kgo.DisableIdempotentWrite()}, "o-0 o-0 o-1",
			[]string{`duplicated key "o-0" 0:0 0:1`}},
		{"and the retry is rejected", "error INVALID_RECORD before produce nth=2", nil, "o-0 o-1",
			[]string{`unconfirmed key "o-0" 0:0 (error INVALID_RECORD before produce nth=2)`}},
		{"and the epoch changes", "error OUT_OF_ORDER_SEQUENCE_NUMBER before produce nth=2", nil, "o-0 o-0 o-1",
			[]string{`duplicated key "o-0" 0:0 0:1 (error OUT_OF_ORDER_SEQUENCE_NUMBER before produce nth=2)`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			options := []kafkatest.Option{kafkatest.Topic("orders", 1)}
			if tt.fault != "" {
				options = append(options, kafkatest.Fault(tt.fault))
			}
			b := startBroker(t, options...)
			var state atomic.Int32
			client := b.client(t, slices.Concat(commandtest.FastRetries(), tt.options, []kgo.Opt{
				kgo.DefaultProduceTopic("orders"),
				wrapConnections(func(conn net.Conn) net.Conn { return lossyConn{conn, &state} }),
			})...)
			for n := range 2 {
				client.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord(fmt.Sprint("o-", n), "order")) // the log is checked below
			}
			client.Close()
			b.checkLogAndVerdict(t, tt.log, tt.findings...)
		})
	}
}

// TestVerdictDelayedRequest asks for the last verdict while a request is still delayed whose client
// has written the record again.
func TestVerdictDelayedRequest(t *testing.T) {
	t.Parallel()
	for _, phase := range []string{"before", "after"} {
		t.Run(phase, inVirtualTime(func(t *testing.T) {
			b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault("delay 1h "+phase+" produce"))
			client := b.client(t, append(commandtest.FastRetries(), commandtest.ShortTimeouts()...)...)
			if failed := produce(t, client, "orders", upTo(1)); len(failed) > 0 {
				t.Fatal("the order failed")
			}
			client.Close()
			v, err := b.Verdict(commandtest.Context(t), kafkatest.Query{Wait: time.Millisecond, Final: true})
			if err != nil || v.State != kafkatest.ExactlyOnce {
				t.Errorf("%v, %s", err, v)
			}
		}))
	}
}

// TestVerdictImpatientApplication has an application write an order again while its own idempotent
// producer still waits for the response.
func TestVerdictImpatientApplication(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const patience = 500 * time.Millisecond
		b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault("delay 3s after produce"))
		client := b.client(t, kgo.DefaultProduceTopic("orders"))
		for confirmed := false; !confirmed; {
			result := make(chan error, 1)
			client.Produce(t.Context(), kgo.KeyStringRecord("o-0", "order"), func(_ *kgo.Record, err error) { result <- err })
			select {
			case err := <-result:
				if confirmed = true; err != nil {
					t.Fatal(err)
				}
			case <-time.After(patience):
			}
		}
		client.Close()
		v := b.finalVerdict(t, "orders")
		if len(b.committedRecords(t, "orders")) < 2 || v.Totals[verdict.ProbablyDuplicated] != 1 {
			t.Error(v)
		}
	})
}

// TestVerdictIdentityOfRetry has an application write an order again with another trace id in its headers.
func TestVerdictIdentityOfRetry(t *testing.T) {
	t.Parallel()
	for phase, want := range map[string]map[verdict.Kind]int{"before": {}, "after": {verdict.Duplicated: 1}} {
		t.Run(phase, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Identity("header=id"), kafkatest.Fault("error INVALID_RECORD "+phase+" produce"))
			client := b.client(t, kgo.DefaultProduceTopic("orders"))
			failed := 0
			for attempt := range 2 {
				err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Value: []byte("order"), Headers: []kgo.RecordHeader{
					{Key: "id", Value: []byte("o-0")}, {Key: "trace", Value: []byte{byte(attempt)}},
				}}).FirstErr()
				if err != nil {
					failed++
				}
			}
			client.Close()
			if v := b.finalVerdict(t, "orders"); failed != 1 || !maps.Equal(v.Totals, want) {
				t.Errorf("%d attempts failed: %s", failed, v)
			}
		})
	}
}

// TestVerdictRetryAfterScenario has a client send an order again after the next test has begun.
func TestVerdictRetryAfterScenario(t *testing.T) {
	tier.Need(t, tier.EndToEnd) // the scenario has to begin before the client's timeout
	t.Parallel()
	const fault = "drop after produce"
	b := startBroker(t, kafkatest.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"), kafkatest.Fault(fault))
	client := b.client(t, append(commandtest.FastRetries(), commandtest.ShortTimeouts()...)...)
	result := make(chan error, 1)
	client.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("order")}, func(_ *kgo.Record, err error) { result <- err })
	if err := b.WaitFired(commandtest.Context(t), fault, 1); err != nil {
		t.Fatal(err)
	}
	resp, err := http.Post("http://"+b.HTTPAddr()+"/scenario", "application/yaml", strings.NewReader("topics: [{name: orders, records: 1}]"))
	if err != nil || resp.Body.Close() != nil || resp.StatusCode >= http.StatusMultipleChoices {
		t.Fatal(resp, err)
	}
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	client.Close()
	if v := b.finalVerdict(t, "orders"); v.Counts.Records != 0 || v.Counts.Duplicates != 1 || v.Totals[verdict.WrongCount] != 1 {
		t.Error(v)
	}
}
