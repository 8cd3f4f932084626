package integration

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// matrixOrders is how many orders each client of TestVerdictFaultMatrix writes.
const matrixOrders = 4

// TestVerdictFaultMatrix runs clients with short timeouts against all kinds of faults. It
// compares the verdict with the log and with the results that the client printed.
//
// Each client, action and phase has six variants. Only the full test runs all; otherwise they take turns.
func TestVerdictFaultMatrix(t *testing.T) {
	// Like TestVerdict, it does not run beside the sweeps of other tests.
	for i, c := range []struct{ client, settings, idempotence string }{
		{"kafkajs", `requestTimeout=500 retry={"retries":3,"initialRetryTime":50}`, "idempotent=true"},
		{"aiokafka", "request_timeout_ms=500 retry_backoff_ms=10", "enable_idempotence=true"},
		{"confluent-kafka", "socket.timeout.ms=500 reconnect.backoff.max.ms=100 message.timeout.ms=5000 " + commandtest.NoRebootstrap, "enable.idempotence=true"},
	} {
		for j, action := range []string{"disconnect", "drop", "error NOT_LEADER_OR_FOLLOWER", "error INVALID_RECORD", "delay 1200ms", "delay 700ms, disconnect"} {
			c := c
			if strings.HasPrefix(action, "error") {
				// An error needs no timeout. On a busy machine, kafkajs may give up on a prompt response and keep its connection, which no broker sees.
				c.settings = strings.TrimPrefix(c.settings, "requestTimeout=500 ")
			}
			for k, phase := range []string{"before", "after"} {
				variant, turn := 0, (i+j+3*k)%6
				for _, schedule := range []string{"nth=2", "attempt=1 times=all", "nth=2 times=3"} {
					fault := fmt.Sprintf("%s %s produce %s", action, phase, schedule)
					for _, settings := range []string{c.settings, c.settings + " " + c.idempotence} {
						hasTurn := variant == turn
						variant++
						t.Run(strings.Join([]string{c.client, settings, fault}, "/"), func(t *testing.T) {
							if !hasTurn {
								tier.Need(t, tier.Full)
							}
							t.Parallel()
							b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(fault))
							b.compareVerdict(t, b.runWriter(t, c.client, append([]string{fmt.Sprint(matrixOrders), "each"}, strings.Fields(settings)...)...))
						})
					}
				}
			}
		}
	}
}

// compareVerdict computes the expected findings from the keys in the log and from the output of
// a writer, see writerProgram, and compares them with the verdict:
//
//	in the log         acknowledged   finding
//	more than once     -              duplicated
//	once               yes            none
//	once               no             unconfirmed
//	not at all         yes            falsely acknowledged
//	not at all         no             missing
//
// An order after one with a higher number is reordered.
func (b *testBroker) compareVerdict(t *testing.T, output string) {
	t.Helper()
	v := b.finalVerdict(t, "orders")
	log := strings.Fields(b.committedKeys(t, "orders"))
	offsets := map[string][]int{}
	for i, k := range log {
		offsets[k] = append(offsets[k], i)
	}
	late := slices.ContainsFunc(v.Doubts, func(d verdict.Doubt) bool { return d.Kind == verdict.DoubtUnheard })
	want, totals := map[string]string{}, map[verdict.Kind]int{}
	for n := range matrixOrders {
		k := fmt.Sprint("o-", n)
		acknowledged := strings.Contains(output, k+" acknowledged")
		switch at := offsets[k]; {
		case len(at) > 1:
			want[k] = fmt.Sprint("duplicated ", at[:min(len(at), verdict.MaxCopies)])
		case len(at) == 0 && acknowledged:
			totals[verdict.FalselyAcknowledged]++
		case len(at) == 0:
			totals[verdict.Missing]++
		case !acknowledged && !late: // a doubt says that responses came late
			want[k] = fmt.Sprint("unconfirmed ", at)
		}
	}
	for i, k := range log {
		if slices.ContainsFunc(log[:i], func(before string) bool { return before > k }) {
			totals[verdict.Reordered]++
		}
	}
	got := storedFindings(v, log)
	if late {
		maps.DeleteFunc(got, func(_, what string) bool { return strings.HasPrefix(what, "unconfirmed") })
	}
	if !maps.Equal(want, got) {
		t.Errorf("the log is %s, want findings %v, got %v: %s", log, want, got, v)
	}
	for _, k := range []verdict.Kind{verdict.FalselyAcknowledged, verdict.Missing, verdict.Reordered} {
		if totals[k] != v.Totals[k] {
			t.Errorf("the log is %s, want %d records %s, got %d: %s", log, totals[k], k, v.Totals[k], v)
		}
	}
}

// storedFindings returns the finding and its offsets for each key in the log.
func storedFindings(v verdict.Topic, log []string) map[string]string {
	all := map[string]string{}
	for _, f := range v.Findings {
		for i := range f.Records {
			if f.Kind == verdict.Reordered {
				break
			}
			var at []int
			for _, c := range f.Copies {
				if c.Offset >= 0 {
					at = append(at, int(c.Offset)+i)
				}
			}
			if len(at) > 0 {
				slices.Sort(at)
				all[log[at[0]]] = fmt.Sprint(strings.TrimPrefix(string(f.Kind), "probably_"), " ", slices.Compact(at))
			}
		}
	}
	return all
}
