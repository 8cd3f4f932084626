package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

var paymentsNote = verdict.MissingTopicNote("payments")

func TestMissingTopic(t *testing.T) {
	produce := func(t *testing.T, _ *kafkatest.Broker, cl *kgo.Client) {
		cl.ProduceSync(t.Context(), &kgo.Record{Topic: "payments"})
	}
	for name, c := range map[string]struct {
		client          []kgo.Opt
		act             func(*testing.T, *kafkatest.Broker, *kgo.Client)
		warnings, notes []string
	}{
		"a default producer":             {nil, produce, []string{paymentsNote}, []string{paymentsNote}},
		"a producer that creates topics": {[]kgo.Opt{kgo.AllowAutoTopicCreation()}, produce, nil, nil},
		"a client that looks, and then creates the topic": {act: func(t *testing.T, b *kafkatest.Broker, cl *kgo.Client) {
			askFor(t, cl, "payments")
			if err := b.CreateTopic("payments", 1); err != nil {
				t.Fatal(err)
			}
		}},
		"after a reset": {warnings: []string{paymentsNote}, act: func(t *testing.T, b *kafkatest.Broker, cl *kgo.Client) {
			produce(t, b, cl)
			b.Reset()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				core, log := observer.New(zap.WarnLevel)
				b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.AutoCreate(true), kafkatest.Log(zap.New(core)))
				c.act(t, b, dialingClient(t, b, c.client...))
				var warnings []string
				for _, entry := range log.All() {
					warnings = append(warnings, entry.Message)
				}
				if notes := notesOf(t, b); !slices.Equal(warnings, c.warnings) || !slices.Equal(notes, c.notes) {
					t.Errorf("got the warnings %q and the notes %q, want %q and %q", warnings, notes, c.warnings, c.notes)
				}
			})
		})
	}
}

// A failedTest keeps what is logged to it.
type failedTest struct {
	*testing.T
	log []string
}

func (*failedTest) Failed() bool { return true }

func (f *failedTest) Logf(format string, args ...any) {
	f.log = append(f.log, fmt.Sprintf(format, args...))
}

func TestFailedTestNamesMissingTopic(t *testing.T) {
	var failed failedTest
	synctest.Test(t, func(t *testing.T) {
		failed.T = t
		askFor(t, dialingClient(t, kafkatest.RunT(&failed, kafkatest.InMemory())), "payments")
	})
	const want = `kafkatest.Topic("payments", 1)`
	savedtext.Check(t, "for the command", paymentsNote)
	savedtext.Check(t, "in Go", verdict.SentenceInGo(paymentsNote))
	if !slices.ContainsFunc(failed.log, func(entry string) bool { return strings.Contains(entry, want) }) {
		t.Errorf("got the log %q, want %q in it", failed.log, want)
	}
}

func TestMissingTopicBehindClosedGateway(t *testing.T) {
	gateway := kafkatest.RunT(t, fencepost.Upstream(kafkatest.RunT(t).Addr()))
	cl, err := kgo.NewClient(kgo.SeedBrokers(gateway.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"payments", "payments", "asked-once"} {
		askFor(t, cl, topic)
	}
	cl.Close()
	gateway.Close()
	if notes := notesOf(t, gateway); !slices.Equal(notes, []string{paymentsNote}) {
		t.Errorf("got the notes %q, want %q", notes, paymentsNote)
	}
}

func TestMissingTopicsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.InMemory())
		cl := dialingClient(t, b)
		for i := range 150 {
			askFor(t, cl, fmt.Sprint("topic-", i))
		}
		if notes := notesOf(t, b); len(notes) != 100 {
			t.Errorf("got %d notes, want 100", len(notes))
		}
	})
}

func dialingClient(t *testing.T, b *kafkatest.Broker, options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.Dialer(b.Dial))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

func askFor(t *testing.T, cl *kgo.Client, topic string) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics, req.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &topic}}, false
	if _, err := req.RequestWith(t.Context(), cl); err != nil {
		t.Fatal(err)
	}
}

func notesOf(t *testing.T, b *kafkatest.Broker) []string {
	v, err := b.Verdict(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return v.Notes
}
