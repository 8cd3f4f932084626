//go:build unix

package sweep_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestDefaultProducers gives each client a whole sweep with its default timeouts. TestDefaultLoops waits until the clients give up.
func TestDefaultProducers(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	// These clients fail a send with this error if a Produce gets no response. kafkajs uses up its retries on the
	// connection that does not respond.
	errorAfterDrop := map[string]string{"kafkajs": "KafkaJSNumberOfRetriesExceeded"}
	run, wait := lanes(t, wholeSweepsAtOnce)
	defer wait()
	for client, producer := range plainProducers {
		run(client, func(t *testing.T) {
			flags := []string{"--topic", "orders", "--outage", "25s"}
			if client == "kafka-go" { // it has no idempotence
				flags = append(flags, "--expect", "at-least-once")
			}
			r := sweepCommand(t, nil, flags, producer.build(t, producer.safe))
			t.Logf("%d of %d cells break, in %.0f s", r.Broken, len(r.Cells), r.Seconds)
			retriesForMinutes := slices.Contains([]string{"kcat", "confluent-kafka", "Java", "kafka-python"}, client)
			if retriesForMinutes != (r.TestWith != "") {
				t.Errorf("the command for a longer outage is %q", r.TestWith)
			}
			wantError, givesUp := errorAfterDrop[client]
			for _, c := range r.Cells {
				wantBreak := givesUp && c.API == "produce" && c.Fault == cell.Drop
				if c.Breaks != wantBreak {
					t.Errorf("%s is %q and breaks: %t, want %t\n%s", c.Name(), c.Outcome, c.Breaks, wantBreak, c.Output)
				}
				gaveUp := c.Outcome == cell.ProgramFailed && strings.Contains(c.Output, wantError)
				if wantBreak && !gaveUp {
					t.Errorf("%s is %q, want the error %q\n%s", c.Name(), c.Outcome, wantError, c.Output)
				}
			}
		})
	}
}

// TestDefaultLoops has programs that send a record again after their client's default timeout, which takes minutes.
func TestDefaultLoops(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	clients := []string{"confluent-kafka", "Java", "kafka-python"}
	run, wait := lanes(t, len(clients)) // they only wait
	defer wait()
	for _, client := range clients {
		run(client, func(t *testing.T) {
			producer := plainProducers[client]
			program := append(producer.build(t, producer.safe), "resends")
			r := sweepCommand(t, nil, []string{"--topic", "orders", "--only", "long-outage"}, program)
			if r.Broken != 1 || len(r.Untested) > 0 || !strings.Contains(string(r.Findings[0].Outcome), "duplicated") {
				t.Errorf("%d cells break with %+v, and untested are %q; want one duplicate", r.Broken, r.Findings, r.Untested)
			}
			t.Logf("in %.0f s", r.Seconds)
		})
	}
}

// TestAdvisedSettings starts each client with the settings that the advice names. Advice against a fault must also work under that fault.
func TestAdvisedSettings(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for client, producer := range plainProducers {
		library := verdict.LibraryOf(producer.software, "")
		if library == (verdict.Library{}) {
			t.Errorf("there is no advice for %s", client)
		}
		run := func(name string, settings []string, flags ...string) {
			t.Run(client+" "+name, func(t *testing.T) {
				t.Parallel()
				if code, _ := commandtest.Run(t, slices.Concat([]string{"--topic", "orders"}, flags, producer.build(t, settings))...); code != 0 {
					t.Errorf("exit code %d with %q", code, settings)
				}
			})
		}
		if _, advice, ok := strings.Cut(verdict.IdempotenceAdvice(producer.software, "", true), "("); ok {
			run("idempotence", settingsIn(strings.TrimSuffix(advice, ")")), "--fault", "disconnect after produce")
		}
		if library.DeliveryLimit != "" {
			run("delivery limit", slices.Concat(producer.safe, settingsIn(library.DeliveryLimit)))
		}
		if library.RetryFirstRequest != "" {
			run("first request", slices.Concat(producer.safe, settingsIn(library.RetryFirstRequest)), "--fault", "disconnect before init_producer_id")
		}
	}
}

// settingsIn returns the settings of advice such as "a=1, with b=2 and c=3".
func settingsIn(advice string) []string {
	if strings.HasPrefix(advice, "remove ") { // the defaults are right
		return nil
	}
	return regexp.MustCompile(`,? (with|and) `).Split(advice, -1)
}
