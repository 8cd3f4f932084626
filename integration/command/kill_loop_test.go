package command_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestKillLoop checks that clients go on when a broker with --data is killed and started again.
func TestKillLoop(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	runKillLoop(t, 3, franzGoWorkers())
}

func TestLongKillLoop(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	runKillLoop(t, 20, slices.Concat(franzGoWorkers(), librdkafkaWorkers(t), javaWorkers(t)))
}

// A killMoment says what happens just before a kill.
type killMoment struct {
	api     string // the broker handles this request of each worker in roles, and does not respond
	roles   []workerRole
	newFile string // then the test writes until the folder has a new file with this pattern
}

var killMoments = []killMoment{
	{}, // wherever the clients are
	{api: "produce", roles: []workerRole{produces, transacts}},
	{api: "end_txn", roles: []workerRole{transacts, copies}},
	{api: "txn_offset_commit", roles: []workerRole{copies}},
	// Only the snapshot has what the broker needs to recognize the retries.
	{api: "produce", roles: []workerRole{produces, transacts}, newFile: "*.snapshot"},
	// A snapshot begins with a new log, so it is probably unfinished.
	{newFile: "*.log"},
}

const (
	// maxProgress is the most results that the test awaits from each worker between two kills.
	maxProgress = 100
	// A snapshot is due after about 70 MiB for the topic bulk. The test fails if it gets none for maxBulk bytes.
	bulkRecord, maxBulk = 512 << 10, 2 << 30
)

// A killLoop is a broker with --data, and the workers that use it.
type killLoop struct {
	*fixedBroker
	dir     string
	workers []*killWorker
	bulk    *kgo.Client
	retries map[string]uint64 // by topic, the recognized retries of all starts
}

// runKillLoop kills the broker at each of killMoments in each round.
func runKillLoop(t *testing.T, rounds int, workers []*killWorker) {
	l := &killLoop{dir: t.TempDir(), workers: workers, retries: map[string]uint64{}}
	flags := []string{"--data", l.dir, "--topic", "bulk:1:retention.bytes=2000000"}
	for _, w := range workers {
		for _, topic := range w.outputs() {
			flags = append(flags, "--topic", fmt.Sprintf("%s:%d", topic, workerPartitions))
		}
	}
	l.fixedBroker = startAtFixedPort(t, flags...)
	l.bulk = l.client(kgo.DefaultProduceTopic("bulk"), kgo.ProducerBatchMaxBytes(2*bulkRecord), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for _, w := range workers {
		w.start(l.fixedBroker)
	}
	kill := func() {
		if code := l.Signal(t, syscall.SIGKILL); code != -int(syscall.SIGKILL) {
			t.Fatalf("the broker has ended by itself, with exit code %d", code)
		}
		l.start(flags...)
	}

	random := rand.New(rand.NewPCG(1, 2))
	for range rounds {
		for _, i := range random.Perm(len(killMoments)) {
			l.awaitProgress(1 + random.IntN(maxProgress))
			l.readVerdict()
			l.reach(killMoments[i])
			kill()
		}
	}
	l.awaitProgress(maxProgress)
	l.stopWorkers()
	l.readVerdict()
	kill() // so that all records come from the folder
	for _, w := range workers {
		l.check(w)
	}
}

// await waits for a condition, and ends the test as soon as a worker fails.
func (l *killLoop) await(condition string, holds func() bool) {
	l.t.Helper()
	commandtest.WaitUntil(l.t, condition, func() bool {
		done := holds()
		for _, w := range l.workers {
			if err := w.failure(); err != nil {
				l.t.Fatalf("%s has failed: %v", w, err)
			}
		}
		return done
	})
}

// awaitProgress waits for n further results of each worker.
func (l *killLoop) awaitProgress(n int) {
	want := map[*killWorker]int{}
	for _, w := range l.workers {
		want[w] = len(w.results()) + n
	}
	for _, w := range l.workers {
		l.await(w.String()+" goes on", func() bool { return len(w.results()) >= want[w] })
	}
}

// stopWorkers stops each worker after it has read all its input. A library's producer is the first of its workers.
func (l *killLoop) stopWorkers() {
	for _, w := range l.workers {
		if w.role == consumes || w.role == copies {
			last := lastOfPartitions(l.input(w))
			l.await(w.String()+" has read the last records", func() bool { return slices.Equal(lastOfPartitions(w.results()), last) })
		}
		w.stop()
		l.await(w.String()+" ends", w.hasEnded)
	}
}

// input returns the acknowledged records of the topic that a worker reads.
func (l *killLoop) input(w *killWorker) []numberedRecord {
	i := slices.IndexFunc(l.workers, func(p *killWorker) bool { return p.library == w.library && p.role == produces })
	return l.workers[i].results()
}

// reach returns when the moment has come. Its rules also drop the responses to retries, and end with the kill.
func (l *killLoop) reach(m killMoment) {
	for _, w := range l.workers {
		if !slices.Contains(m.roles, w.role) {
			continue
		}
		l.call(http.MethodPost, "/faults", fmt.Sprintf("drop after %s client=%s times=all name=%[2]s", m.api, w), new(any))
		l.await(w.String()+" sends "+m.api, func() bool {
			var rule struct{ Fired int }
			l.call(http.MethodGet, "/faults/"+w.String(), "", &rule)
			return rule.Fired > 0
		})
	}
	if m.newFile != "" {
		l.writeUntilNewFile(m.newFile)
	}
}

func (l *killLoop) writeUntilNewFile(pattern string) {
	newest := func() string {
		names, _ := filepath.Glob(filepath.Join(l.dir, pattern))
		return slices.Max(append(names, ""))
	}
	before, value := newest(), strings.Repeat("x", bulkRecord)
	for written := 0; newest() == before; written += bulkRecord {
		if written > maxBulk {
			l.t.Fatalf("got no new file %s after %d MiB", pattern, written>>20)
		}
		l.send(l.bulk, value, nil)
	}
}

// readVerdict counts the retries that this start of the broker has recognized. Its verdict must not accuse a client.
func (l *killLoop) readVerdict() {
	var report verdict.Report
	l.call(http.MethodGet, "/verdict", "", &report)
	for _, topic := range report.Topics {
		l.retries[topic.Name] += topic.Counts.Duplicates
		for _, f := range topic.Findings {
			l.t.Errorf("the verdict on %s has a finding: %s", topic.Name, f.Text)
		}
	}
}

// call sends a request to the broker's HTTP API, and decodes the response.
func (l *killLoop) call(method, path, body string, result any) {
	l.t.Helper()
	req, err := http.NewRequestWithContext(l.t.Context(), method, l.http+path, strings.NewReader(body))
	if err != nil {
		l.t.Fatal(err)
	}
	req.Close = true // a later start may get the same port
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		l.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusBadRequest || json.Unmarshal(text, result) != nil {
		l.t.Fatalf("%s %s: got %s: %s", method, path, resp.Status, text)
	}
}
