package kafkatest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Cleanup(func())
	Failed() bool
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// RunT starts a broker for a test and closes it when the test ends. The test fails if a fault
// rule never fired. If a rule has fired and the test has never asked for the verdict, it also fails for a proved
// duplicate or a false acknowledgement. If the test fails, RunT logs the seed, the fault rules, the last events and the rejected requests.
func RunT(t TB, options ...Option) *Broker {
	t.Helper()
	keepRejected := func(c *server.Config) error { c.KeepsRejected = true; return nil }
	b, err := Run(append(slices.Clip(options), keepRejected)...)
	if err != nil {
		t.Fatalf("fencepost: %s", verdict.SentenceInGo(err.Error()))
	}
	b.member.reportTo(t)
	for _, warning := range b.server.Config.Warnings() {
		t.Logf("fencepost: %s", verdict.SentenceInGo(warning))
	}
	t.Cleanup(func() {
		t.Helper()
		if err := b.Close(); err != nil {
			t.Errorf("fencepost: %v", err)
		}
		if isSkipped(t) {
			return
		}
		b.logCompactionWarning(t)
		for _, s := range b.Unfired() {
			t.Errorf("%s", s.Report())
		}
		b.checkUnnoticed(t)
		if t.Failed() {
			for _, note := range b.server.MissingTopics() {
				t.Logf("%s", note)
			}
			t.Logf("%s", b.failureReport())
		}
	})
	return b
}

// checkUnnoticed fails a test without a check of its own for damage that a fault has caused. The broker is closed, so nothing waits.
// Other findings do not count, because such a test may expect the error that its client gets.
func (b *Broker) checkUnnoticed(t TB) {
	t.Helper()
	if !b.server.Faults.HasOwnFaultFired() || b.askedForVerdict.Load() || b.member.hasFailed.Load() {
		return
	}
	v, err := b.Verdict(context.Background())
	if err != nil {
		t.Errorf("fencepost: %v", err)
	}
	for _, topic := range verdict.InGo(v).Topics {
		if verdict.HasUnnoticedDamage(topic) {
			t.Errorf("%sno client notices this; a test that means it calls Broker.Verdict", topic)
		}
	}
}

// logCompactionWarning belongs at the end of a test, because a client may create the topic at any time.
func (b *Broker) logCompactionWarning(t TB) {
	t.Helper()
	memory, err := b.server.Backend.Memory("compaction")
	if err != nil {
		return // a real cluster compacts by itself
	}
	if warning := memory.CompactionWarning(); warning != "" {
		t.Logf("fencepost: %s (in Go, Broker.Compact)", warning)
	}
}

// CheckExactlyOnce fails the test unless every record of the topics is stored exactly once and
// its producer got a response that says so. Without topics it checks all topics. It waits for
// records that a client may still send again, see VerdictWait. An undecided verdict fails the test with the word UNDECIDED.
func (b *Broker) CheckExactlyOnce(t TB, topics ...string) {
	t.Helper()
	b.check(t, verdict.PromiseExactlyOnce, topics)
}

// Check is like CheckExactlyOnce, but demands the guarantee of the option Expect. It logs the duplicates that
// "at-least-once" allows.
func (b *Broker) Check(t TB, topics ...string) {
	t.Helper()
	b.check(t, "", topics)
}

func (b *Broker) check(t TB, expect verdict.Promise, topics []string) {
	t.Helper()
	v, err := b.Verdict(context.Background(), Query{Topics: topics, Wait: b.server.Config.VerdictWait, Final: true, Expect: expect})
	if err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	if len(v.Topics) == 0 && len(v.Ignored) > 0 {
		t.Errorf("%s (seed %d)", verdict.AllIgnored, b.server.Config.Seed)
	} else if len(v.Topics) == 0 && len(topics) == 0 && !verdict.OnlyConsumed(&v) {
		t.Errorf("nothing was produced (seed %d)", b.server.Config.Seed)
	}
	if len(v.Topics) > 0 && v.State.Passed() && !v.Stored() && !verdict.OnlyConsumed(&v) {
		t.Errorf("%s (seed %d)", verdict.SentenceInGo(verdict.NothingStored), b.server.Config.Seed)
	}
	produced := map[string]bool{}
	for _, topic := range verdict.InGo(v).Topics {
		produced[topic.Name] = true
		if topic.State == AtLeastOnce || topic.State == ExactlyOnce && len(topic.Doubts) > 0 {
			t.Logf("%s", strings.TrimSuffix(topic.String(), "\n"))
		} else if topic.State != ExactlyOnce {
			t.Errorf("%s", strings.TrimSuffix(topic.String(), "\n"))
		}
	}
	if v.State == Pending && len(v.Topics) > 0 {
		t.Errorf("%s", strings.Join(append([]string{verdict.ResultUndecided.Word() + ": not every record could be judged"}, v.Limits...), "\n"))
	}
	for _, topic := range topics {
		if !produced[topic] {
			t.Errorf("nothing was produced to %s (seed %d)%s", topic, b.server.Config.Seed, suggestTopic(topic, b.server.Journal.Topics()))
		}
	}
}

// suggestTopic suggests a topic with a similar name, for a topic that nothing was produced to.
func suggestTopic(topic string, written []string) string {
	if similar := text.Suggest(topic, written); similar != "" {
		return fmt.Sprintf("; did you mean %q?", similar)
	}
	return ""
}

// loggedEvents is the number of events that a failed test logs.
const loggedEvents = 20

// failureReport returns the log of a failed test.
func (b *Broker) failureReport() string {
	var s strings.Builder
	fmt.Fprintf(&s, "fencepost seed %d\n", b.server.Config.Seed)
	for _, f := range b.Faults() {
		fmt.Fprintf(&s, "fault %q (fired: %d)\n", f.Rule, f.Fired)
	}
	events := b.Events()
	if n := len(events) - loggedEvents; n > 0 {
		fmt.Fprintf(&s, "the last %d of %d events:\n", loggedEvents, len(events))
		events = events[n:]
	}
	for _, e := range events {
		fmt.Fprintf(&s, "  %s\n", text.Printable(e.String()))
	}
	if lines := b.server.Rejected.Lines(); len(lines) > 0 {
		fmt.Fprintf(&s, "the broker has rejected these requests, the latest first:\n  %s", strings.Join(lines, "\n  "))
	}
	return strings.TrimRight(s.String(), "\n")
}
