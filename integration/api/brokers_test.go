package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// TestBrokersCrashInTurn writes records while each broker crashes and comes back.
func TestBrokersCrashInTurn(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		t.Run(fmt.Sprintf("of %d", brokers), func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Brokers(brokers), kafkatest.Topic("orders", 3))
			cl := newClient(t, b, kgo.ProducerBatchMaxBytes(2000))
			const records = 3000
			writeOrders(t, cl, records, func(i int) {
				if i%500 != 250 {
					return
				}
				id := i/500%brokers + 1
				if err := b.CrashBroker(id, kafkatest.Crash{}); err != nil {
					t.Fatal(err)
				}
				if err := b.StartBroker(id); err != nil {
					t.Fatal(err)
				}
			})
			b.CheckExactlyOnce(t, "orders")
			if stored, _ := b.Records("orders"); len(stored) != records {
				t.Errorf("%d records are stored, want %d", len(stored), records)
			}
		})
	}
}

// writeOrders writes records without waiting for each, and calls afterEach after each one. It returns when all
// are acknowledged.
func writeOrders(t *testing.T, cl *kgo.Client, records int, afterEach func(i int)) {
	t.Helper()
	var acknowledged sync.WaitGroup
	for i := range records {
		acknowledged.Add(1)
		cl.Produce(t.Context(), kgo.KeyStringRecord(fmt.Sprint("o-", i), "order"), func(_ *kgo.Record, err error) {
			if err != nil {
				t.Error(err)
			}
			acknowledged.Done()
		})
		afterEach(i)
	}
	acknowledged.Wait()
}

func TestBrokerDown(t *testing.T) {
	for name, down := range map[string]func(b *kafkatest.Broker) error{
		"stopped": func(b *kafkatest.Broker) error { return b.StopBroker(2) },
		"crashed": func(b *kafkatest.Broker) error { return b.CrashBroker(2, kafkatest.Crash{}) },
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 2))
			addresses := strings.Split(b.Bootstrap(), ",")
			c, err := net.Dial("tcp", addresses[1])
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			request := kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1)
			if _, err := c.Write(request); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Read(make([]byte, 10_000)); err != nil { // the whole response
				t.Fatal(err)
			}
			if err := down(b); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Read(make([]byte, 1)); err == nil {
				t.Error("the connection is still open")
			} else if reset := errors.Is(err, syscall.ECONNRESET); reset != (name == "crashed") {
				t.Errorf("reading fails with %v", err)
			}
			if c, err := net.Dial("tcp", addresses[1]); !errors.Is(err, syscall.ECONNREFUSED) {
				t.Errorf("connecting to the broker returned %v and %v, want that it is refused", c, err)
			}
			if err := down(b); err == nil {
				t.Error("a broker that is down can go down")
			}
			if err := b.StartBroker(2); err != nil {
				t.Fatal(err)
			}
			if err := b.StartBroker(2); err == nil {
				t.Error("a running broker can start")
			}
			if c, err = net.Dial("tcp", addresses[1]); err != nil {
				t.Fatal(err)
			}
			c.Close()
		})
	}
}

// TestRestartOnTakenPort lets another program have the port of a crashed broker for a while.
func TestRestartOnTakenPort(t *testing.T) {
	var b *kafkatest.Broker
	other, restarted := net.Listener(nil), make(chan struct{})
	core, _ := observer.New(zap.InfoLevel)
	log := zap.New(core, zap.Hooks(func(e zapcore.Entry) (err error) {
		switch e.Message {
		case "partitions have other leaders": // now the broker is down, and its restart is not planned yet
			if other, err = net.Listen("tcp", b.Addr()); err != nil {
				t.Error(err)
			}
		case "a broker cannot start yet":
			other.Close()
		case "broker started":
			close(restarted)
		}
		return nil
	}))
	b = kafkatest.RunT(t, kafkatest.Log(log))
	if err := b.CrashBroker(1, kafkatest.Crash{Down: time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	<-restarted
	if other == nil || other.Close() == nil {
		t.Error("the broker started while another program had its port")
	}
}

// TestCrashDetect checks when other brokers take over.
func TestCrashDetect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Brokers(2), kafkatest.Topic("orders", 1))
		cl := newClient(t, b, kgo.Dialer(b.Dial))
		produce(t, cl, 0, 1)
		if err := b.CrashBroker(1, kafkatest.Crash{Detect: 2 * time.Second, Down: 10 * time.Second}); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		produce(t, cl, 1, 2)
		if took := time.Since(start); took < 2*time.Second || took > 8*time.Second {
			t.Errorf("producing took %s, want a little more than 2s, until broker 2 leads", took)
		}
		if _, err := b.Dial(t.Context(), "tcp", b.Addr()); err == nil {
			t.Error("broker 1 is back too early")
		}
		time.Sleep(10 * time.Second)
		c, err := b.Dial(t.Context(), "tcp", b.Addr())
		if err != nil {
			t.Fatalf("broker 1 is not back: %v", err)
		}
		c.Close()
		b.CheckExactlyOnce(t, "orders")
	})
}

func TestMoveLeader(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1))
	cl := newClient(t, b)
	for to := 3; to > 0; to-- {
		if err := b.MoveLeader("orders", 0, to); err != nil {
			t.Fatal(err)
		}
		produce(t, cl, 3*to, 3*to+3)
	}
	b.CheckExactlyOnce(t, "orders")
	if err := b.StopBroker(2); err != nil {
		t.Fatal(err)
	}
	for _, to := range []int{2, 4, -1} {
		if err := b.MoveLeader("orders", 0, to); err == nil {
			t.Errorf("broker %d can lead", to)
		}
	}
	if err := b.MoveLeader("payments", 0, 1); err == nil {
		t.Error("a missing partition has a leader")
	}
}

// TestBrokersGroup consumes in a group while its coordinator crashes.
func TestBrokersGroup(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3))
	producer := newClient(t, b)
	consumer := newClient(t, b, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	for round := range 3 {
		produce(t, producer, 10*round, 10*round+10)
		for seen := 0; seen < 10; {
			f := consumer.PollFetches(t.Context())
			if err := f.Err(); err != nil {
				t.Fatal(err)
			}
			seen += f.NumRecords()
		}
		if err := consumer.CommitUncommittedOffsets(context.Background()); err != nil {
			t.Fatal(err)
		}
		if err := b.CrashBroker(round+1, kafkatest.Crash{}); err != nil {
			t.Fatal(err)
		}
		if err := b.StartBroker(round + 1); err != nil {
			t.Fatal(err)
		}
	}
}

func TestBrokersOverHTTP(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"))
	for _, step := range []struct {
		request string
		status  int
		want    string // a part of the response
	}{
		{"GET /brokers", 200, `{"id":3,"addresses":["` + strings.Split(b.Bootstrap(), ",")[2] + `"],"running":true,"leads":0}`},
		{"GET /brokers", 200, `{"topic":"orders","partition":0,"leader":1,"leader_epoch":0,"replicas":[1,2,3],"isr":[1,2,3]}`},
		{"POST /leaders/orders-0?to=3", 200, `"leader":3,"leader_epoch":1`},
		{"POST /leaders/orders-0", 200, `"leader":1,"leader_epoch":2`},
		{"POST /brokers/1/crash", 200, `"leader":2,"leader_epoch":3,"replicas":[1,2,3],"isr":[2,3]`},
		{"POST /brokers/1/crash", 409, `broker 1 is down`},
		{"POST /brokers/2/stop", 200, `"leader":3,"leader_epoch":4,"replicas":[1,2,3],"isr":[3]`},
		{"POST /brokers/3/crash?detect=1h", 200, `"leader":3,"leader_epoch":4,"replicas":[1,2,3],"isr":[3]`},
		{"POST /brokers/1/start", 200, `"isr":[1,3]`},
		{"POST /brokers/1/start", 409, `broker 1 is running`},
		{"POST /brokers/4/start", 409, `there is no broker 4: want 1 to 3`},
		{"POST /brokers/one/start", 400, `invalid broker \"one\"`},
		{"POST /brokers/1/crash?down=soon", 400, `invalid down \"soon\"`},
		{"POST /leaders/orders-0?to=2", 409, `broker 2 cannot lead orders-0`},
		{"POST /leaders/orders?to=1", 400, `invalid partition \"orders\"`},
		{"POST /leaders/payments-0", 409, `there is no partition payments-0`},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		req, err := http.NewRequestWithContext(t.Context(), method, "http://"+b.HTTPAddr()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != step.status || !strings.Contains(string(body), step.want) {
			t.Errorf("%s: got %d with %s, want %d with %s", step.request, resp.StatusCode, body, step.status, step.want)
		}
	}
	http.DefaultClient.CloseIdleConnections()
}

// TestClusterFaults writes, commits offsets and ends transactions while rules crash brokers and move
// leaders.
func TestClusterFaults(t *testing.T) {
	for _, action := range []string{"crash 20ms", "crash 20ms detect=5ms", "move"} {
		for _, when := range []string{"before produce", "after produce", "before offset_commit", "after offset_commit", "before end_txn", "after end_txn"} {
			t.Run(action+" "+when, func(t *testing.T) {
				t.Parallel()
				b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), kafkatest.Topic("payments", 1),
					kafkatest.Fault(action+" "+when+" times=2"))
				patient := kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond })
				produce(t, newClient(t, b, patient), 0, 10)
				transact(t, newClient(t, b, patient, kgo.TransactionalID("app"), kgo.DefaultProduceTopic("payments")))
				commitOffsets(t, newClient(t, b, patient, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit()))
				b.CheckExactlyOnce(t)
			})
		}
	}
}

// transact writes and commits two transactions.
func transact(t testing.TB, cl *kgo.Client) {
	t.Helper()
	for i := range 2 {
		if err := cl.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		produce(t, cl, i, i+1)
		if err := cl.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
			t.Fatal(err)
		}
	}
}

// commitOffsets reads a topic and commits its offsets twice.
func commitOffsets(t testing.TB, cl *kgo.Client) {
	t.Helper()
	for read := 0; read < 10; {
		f := cl.PollFetches(t.Context())
		if err := f.Err(); err != nil {
			t.Fatal(err)
		}
		read += f.NumRecords()
	}
	for range 2 {
		if err := cl.CommitMarkedOffsets(t.Context()); err != nil {
			t.Fatal(err)
		}
		err := cl.CommitUncommittedOffsets(t.Context())
		// franz-go gives up if it asks a broker that is down for the coordinator, and its next choice is that broker again.
		for isDialError(err) {
			err = cl.CommitUncommittedOffsets(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func isDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

func TestClusterInVerdict(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), kafkatest.Fault("crash 20ms after produce attempt=1"))
	cl := newClient(t, b, kgo.DisableIdempotentWrite())
	created := kmsg.NewPtrCreateTopicsRequest()
	created.TimeoutMillis = 1000
	single := kmsg.NewCreateTopicsRequestTopic()
	single.Topic, single.NumPartitions, single.ReplicationFactor = "audit", 1, 1
	created.Topics = append(created.Topics, single)
	if _, err := created.RequestWith(t.Context(), cl); err != nil {
		t.Fatal(err)
	}
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "audit", Value: []byte("a")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	produce(t, cl, 0, 1)
	if err := b.MoveLeader("orders", 0, 0); err != nil {
		t.Fatal(err)
	}
	cl.Close()
	v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil {
		t.Fatal(err)
	}
	var rules []string
	notes := v.Notes
	for _, topic := range v.Topics {
		notes = append(notes, topic.Notes...)
		for _, f := range topic.Findings {
			rules = append(rules, f.Rule)
		}
	}
	if !slices.Contains(rules, "crash 20ms after produce attempt=1") || v.Cluster != (verdict.ClusterCounts{Crashes: 1, LeadersMoved: 2}) || len(notes) == 0 {
		t.Errorf("want a finding of the rule, 1 crash, 2 moved leaders and a note:\n%s", v)
	}
	savedtext.Check(t, "notes", strings.Join(notes, "\n"))
	for _, e := range b.Events() {
		if e.Node < 1 || e.Node > 3 {
			t.Errorf("an event of broker %d: %s", e.Node, e)
		}
	}
}

// TestFaultOnNode writes to three partitions, each with another leader.
func TestFaultOnNode(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 3), kafkatest.Fault("disconnect after produce node=2 attempt=1 times=all"))
	b.Expect("orders", 3)
	cl := newClient(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for partition := range int32(3) {
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Partition: partition, Value: []byte("order")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	if fired, _ := b.Fired(""); fired != 1 {
		t.Errorf("the rule fired %d times, want once", fired)
	}
	b.CheckExactlyOnce(t, "orders")
}

// TestVerdictAfterCrashes compares the verdict with the log, because a client without idempotence may
// write a record twice after a crash without any batch that failed.
func TestVerdictAfterCrashes(t *testing.T) {
	const runs, records = 40, 200
	for run := range runs {
		brokers := 1 + run%2*2
		b := kafkatest.RunT(t, kafkatest.Brokers(brokers), kafkatest.Topic("orders", 2))
		cl := newClient(t, b, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(4))
		writeOrders(t, cl, records, func(i int) {
			if i%40 == 20 {
				b.CrashBroker(1+i/40%brokers, kafkatest.Crash{Down: time.Millisecond}) // it may still be down
			}
		})
		cl.Close()
		stored, err := b.Records("orders")
		if err != nil {
			t.Fatal(err)
		}
		v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
		if err != nil {
			t.Fatal(err)
		}
		if once := len(stored) == records; once != (v.State == kafkatest.ExactlyOnce) {
			t.Errorf("%d records are stored %d times, and the verdict is\n%s", records, len(stored), v)
		}
	}
}
