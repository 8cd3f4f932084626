package histories

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// shutdownTimeout is the timeout of each shutdown. kafkatest.Broker.Close has a shorter one.
	shutdownTimeout = time.Second
	// hour is longer than any timeout in these histories.
	hour = int32(time.Hour / time.Millisecond)
)

// generateShutdownPlan returns a plan with more records and delays of an hour, so that many
// requests are in progress.
func generateShutdownPlan(seed uint64) plan {
	p := generatePlan(seed)
	r := p.generator("shutdown")
	for i := range p.producers {
		p.producers[i].records *= 3
	}
	switch r.IntN(4) {
	case 0:
		p.rules = append(p.rules, "delay 1h before produce every=9 times=all")
	case 1:
		p.rules = append(p.rules, "delay 1h after produce every=9 times=all")
	case 2:
		p.rules = append(p.rules, "delay 1h after fetch every=2 times=all")
	}
	return p
}

// TestHistoriesShutdown shuts the broker down while clients are running. The shutdown must take
// at most a second. Every stored batch must be acknowledged unless its client or a fault rule
// prevents that, and every acknowledged batch must be in the log.
func TestHistoriesShutdown(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) ([]string, string) {
		p := generateShutdownPlan(seed)
		return runShutdown(t, p).all(), p.String()
	})
}

func runShutdown(t *testing.T, p plan) (w *world) {
	synctest.Test(t, func(*testing.T) {
		w = newWorld(p, noBug)
		r := p.generator("end")
		w.start()
		for range r.IntN(3) {
			w.running.Go(w.fetchForHours)
		}
		for range r.IntN(3) {
			w.sendWithoutReading()
		}
		simtest.Pause(time.Duration(r.IntN(oneOf(r, 20, 100, 400))) * time.Millisecond)
		w.shutdownInTime()
		w.producing.Wait()
		close(w.producersDone)
		w.running.Wait()
		synctest.Wait()
		w.checkResponses()
		w.check()
		w.Close()
	})
	return w
}

// shutdownInTime shuts the server down, and checks how long it takes and what is left.
func (w *world) shutdownInTime() {
	close(w.shuttingDown)
	began := time.Now()
	w.Shutdown(shutdownTimeout)
	if took := time.Since(began); took > shutdownTimeout {
		w.addProblem("the shutdown took %s", took)
	}
	if open, _ := w.Server.Connections(); open > 0 {
		w.addProblem("%d connections are open after the shutdown", open)
	}
	if w.recorder.requestsInProgress() > 0 {
		w.addProblem("%d requests are in progress after the shutdown", w.recorder.requestsInProgress())
	}
	if conn := w.Dial("late", w.leader(), perfect()); conn != nil {
		w.addProblem("a client could connect after the shutdown")
		conn.Close()
	}
}

// fetchForHours sends a Fetch that waits for an hour.
func (w *world) fetchForHours() {
	conn := w.Dial("waiting", w.leader(), perfect())
	if conn == nil {
		return
	}
	req := fetchRequest(0, 0)
	req.MinBytes, req.MaxWaitMillis = 1<<20, hour
	conn.Ask(req, 2*time.Hour)
}

// sendWithoutReading sends requests and does not read the responses.
func (w *world) sendWithoutReading() {
	conn := w.Dial("no reads", w.leader(), simtest.Network{NeverReads: true})
	if conn == nil {
		return
	}
	for range 20 {
		conn.Send(simtest.InitProducerIDRequest())
	}
}

// checkResponses checks that every response of the broker arrived, unless the client closed
// the connection or did not read.
func (w *world) checkResponses() {
	for _, conn := range w.Conns() {
		if got, all := conn.Received(); all && got != w.recorder.responses[conn.Number] {
			w.addProblem("the broker sent %d responses over connection %d, but %d arrived", w.recorder.responses[conn.Number], conn.Number, got)
		}
	}
}

func (r *recorder) requestsInProgress() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.handling
}

// TestShutdownDelayedResponse shuts the broker down while a response is delayed.
func TestShutdownDelayedResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(plan{partitions: 1, rules: []string{"delay 1h after produce sequence=1"}}, noBug)
		defer w.Close()
		conn := w.Dial("app", w.leader(), perfect())
		for sequence := range int32(3) { // the responses to the last two are delayed
			raw := encode(simtest.ProducerID{ID: 1000}, sequence, []record{{"v", 0}})
			conn.Send(produceRequest(0, raw))
		}
		synctest.Wait()
		w.shutdownInTime()
		synctest.Wait()
		if n, _ := conn.Received(); n != 2 {
			t.Errorf("%d responses arrived, want 2: the first and the delayed one", n)
		}
		if v := w.readLog(0); v.end != 2 {
			t.Errorf("the log ends at %d, want 2, because the third request had not started before the shutdown", v.end)
		}
		resp := w.sendDirectly(fetchRequest(0, 0)).(*kmsg.FetchResponse)
		if got := batchesIn(0, resp.Topics[0].Partitions[0].RecordBatches); len(got) != 2 {
			t.Errorf("%d batches can be read, want 2", len(got))
		}
		for _, text := range w.all() {
			t.Error(text)
		}
	})
}
