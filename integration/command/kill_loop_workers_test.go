package command_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A workerRole is what a worker does. Its topics are named after its library, here LIB.
type workerRole string

const (
	// produces writes 0, 1, 2 and so on to LIB with idempotence, and reports each acknowledged record with its offset.
	produces workerRole = "produce"
	// transacts writes each number to LIB-a and LIB-b in one transaction. It aborts every fifth, and reports the others.
	transacts workerRole = "transact"
	// consumes reads LIB in a group, and reports each record.
	consumes workerRole = "consume"
	// copies reads LIB in a group, and writes to LIB-copy in transactions that have its offsets. It reports the committed records.
	copies workerRole = "copy"
)

// A killWorker is a client that runs while the broker is killed. Its name is its client id, group and transactional id.
type killWorker struct {
	library string
	role    workerRole
	run     workerFunc
	stop    context.CancelFunc

	mu       sync.Mutex
	reported []numberedRecord
	ended    bool
	err      error
}

// A workerFunc works until running ends, and then finishes what it has begun. It returns any error that a correct broker cannot cause.
type workerFunc func(running context.Context, b *fixedBroker, w *killWorker) error

func (w *killWorker) String() string { return w.library + "-" + string(w.role) }

func (w *killWorker) outputs() []string {
	return map[workerRole][]string{
		produces:  {w.library},
		transacts: {w.library + "-a", w.library + "-b"},
		copies:    {w.library + "-copy"},
	}[w.role]
}

func (w *killWorker) start(b *fixedBroker) {
	running, stop := context.WithCancel(b.t.Context())
	w.stop = stop
	var wg sync.WaitGroup
	b.t.Cleanup(wg.Wait)
	wg.Go(func() {
		err := w.run(running, b, w)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.ended, w.err = true, err
	})
}

func (w *killWorker) report(r numberedRecord) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reported = append(w.reported, r)
}

func (w *killWorker) results() []numberedRecord {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.reported
}

func (w *killWorker) hasEnded() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ended
}

func (w *killWorker) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

func franzGoWorkers() []*killWorker {
	return []*killWorker{
		// By default, franz-go takes a new epoch if the broker has forgotten its sequence numbers.
		franzGoWorker(produces, produceNumbers, kgo.StopProducerOnDataLossDetected()),
		franzGoWorker(transacts, transactNumbers, kgo.TransactionalID("franz-go-transact"), kgo.TransactionTimeout(commandtest.Timeout)),
		franzGoWorker(consumes, consumeNumbers, kgo.ConsumerGroup("franz-go-consume"), kgo.ConsumeTopics("franz-go"), kgo.DisableAutoCommit(),
			kgo.BlockRebalanceOnPoll(), kgo.HeartbeatInterval(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond)),
	}
}

func franzGoWorker(role workerRole, work func(context.Context, *kgo.Client, *killWorker) error, options ...kgo.Opt) *killWorker {
	run := func(running context.Context, b *fixedBroker, w *killWorker) error {
		client, err := kgo.NewClient(slices.Concat(commandtest.FastRetries(), options, []kgo.Opt{
			kgo.SeedBrokers(b.kafka), kgo.ClientID(w.String()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.WithContext(b.t.Context()), kgo.Dialer(dialUntilAccepted), kgo.AlwaysRetryEOF(), kgo.RetryTimeout(commandtest.Timeout),
		})...)
		if err != nil {
			return err
		}
		closeClient := sync.OnceFunc(client.CloseAllowingRebalance)
		defer closeClient()
		context.AfterFunc(b.t.Context(), closeClient) // a failed test has no broker to wait for
		return work(running, client, w)
	}
	return &killWorker{library: "franz-go", role: role, run: run}
}

// dialUntilAccepted waits for the next start of the broker. Except in a Produce or Fetch, franz-go returns a refused connection to its caller.
func dialUntilAccepted(ctx context.Context, network, address string) (net.Conn, error) {
	for again := time.Tick(5 * time.Millisecond); ; <-again {
		if conn, err := new(net.Dialer).DialContext(ctx, network, address); err == nil || ctx.Err() != nil {
			return conn, err
		}
	}
}

// pacedNumbers yields at most one number in a millisecond until running ends. That leaves processor time for the other workers.
func pacedNumbers(running context.Context) iter.Seq[int] {
	return func(yield func(int) bool) {
		tick := time.Tick(time.Millisecond)
		for n := 0; running.Err() == nil && yield(n); n++ {
			<-tick
		}
	}
}

func recordOfNumber(topic string, n int) *kgo.Record {
	return &kgo.Record{Topic: topic, Partition: int32(n % workerPartitions), Value: []byte(strconv.Itoa(n))}
}

func produceNumbers(running context.Context, client *kgo.Client, w *killWorker) error {
	ctx, fail := context.WithCancelCause(client.Context())
	defer fail(nil)
	for n := range pacedNumbers(running) {
		client.Produce(ctx, recordOfNumber(w.library, n), func(r *kgo.Record, err error) {
			if err != nil {
				fail(err)
				return
			}
			w.report(numbered(r))
		})
		if ctx.Err() != nil {
			break
		}
	}
	client.Flush(ctx) // it fails only if ctx ends
	return context.Cause(ctx)
}

func transactNumbers(running context.Context, client *kgo.Client, w *killWorker) error {
	ctx, topics := client.Context(), w.outputs()
	for n := range pacedNumbers(running) {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := client.ProduceSync(ctx, recordOfNumber(topics[0], n), recordOfNumber(topics[1], n)).FirstErr(); err != nil {
			return err
		}
		commits := n%5 != 0
		if err := client.EndTransaction(ctx, kgo.TransactionEndTry(commits)); err != nil {
			return err
		}
		if commits {
			w.report(numberedRecord{n, anyOffset})
		}
	}
	return nil
}

// consumeNumbers also fails if it gets a record again whose offset it has committed.
func consumeNumbers(running context.Context, client *kgo.Client, w *killWorker) error {
	var committed [workerPartitions]int64
	for {
		client.AllowRebalance()
		fetches := client.PollFetches(running)
		if running.Err() != nil {
			return nil
		}
		if err := fetches.Err(); err != nil && !isForgottenMember(err) {
			return err
		}
		next := committed
		for r := range fetches.RecordsAll() {
			if r.Offset < committed[r.Partition] {
				return fmt.Errorf("partition %d: got offset %d after a commit of %d", r.Partition, r.Offset, committed[r.Partition])
			}
			next[r.Partition] = r.Offset + 1
			w.report(numbered(r))
		}
		if err := client.CommitRecords(client.Context(), fetches.Records()...); err == nil {
			committed = next
		} else if !isForgottenMember(err) {
			return err
		}
	}
}

// isForgottenMember reports whether a member has to join again, because the folder does not keep members.
func isForgottenMember(err error) bool { return errors.Is(err, kerr.UnknownMemberID) }

func librdkafkaWorkers(t *testing.T) []*killWorker {
	return programWorkers(t, "librdkafka", "python", "../../.cache/python/bin/python3", "-u", "../clients/kills/worker.py")
}

func javaWorkers(t *testing.T) []*killWorker {
	return programWorkers(t, "java", "clients/java", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", "../../.cache/clients/java/jars/*", "../clients/kills/Worker.java")
}

// programWorkers returns the workers of a program, which needs the folder installed of .cache. Its arguments are the broker's address,
// the library and the role. It prints a line with the number and the offset for each result, and stops when its standard input ends.
func programWorkers(t *testing.T, library, installed string, argv ...string) (workers []*killWorker) {
	_, err := os.Stat("../../.cache/" + installed + "/stamp")
	tier.Require(t, library, err == nil, "integration/install")
	run := func(running context.Context, b *fixedBroker, w *killWorker) error {
		cmd := exec.CommandContext(t.Context(), argv[0], slices.Concat(argv[1:], []string{b.kafka, library, string(w.role)})...)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		input, inputErr := cmd.StdinPipe()
		output, outputErr := cmd.StdoutPipe()
		if err := errors.Join(inputErr, outputErr, cmd.Start()); err != nil {
			return err
		}
		context.AfterFunc(running, func() { input.Close() })
		for lines := bufio.NewScanner(output); lines.Scan(); {
			var r numberedRecord
			if _, err := fmt.Sscan(lines.Text(), &r.n, &r.offset); err != nil {
				t.Errorf("%s has printed %q: %v", w, lines.Text(), err)
			}
			w.report(r)
		}
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("%w\n%s", err, commandtest.Shorten(stderr.String()))
		}
		return nil
	}
	for _, role := range []workerRole{produces, transacts, copies} {
		workers = append(workers, &killWorker{library: library, role: role, run: run})
	}
	return workers
}
