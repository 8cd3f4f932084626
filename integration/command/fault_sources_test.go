package command_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A faultSource is one of the ways to add a fault rule to a broker.
type faultSource struct {
	name  string
	start func(t *testing.T, rule string) *ruleBroker
}

// A ruleBroker is a broker that lists its fault rules.
type ruleBroker struct {
	addr  string // for Kafka clients
	url   string // of the HTTP API, if the command runs the broker
	rules func(t *testing.T) []web.Rule
}

var faultSources = []faultSource{
	{"--fault", func(t *testing.T, rule string) *ruleBroker { return startCommandBroker(t, "--fault", rule) }},
	{"a scenario file", func(t *testing.T, rule string) *ruleBroker {
		file := filepath.Join(t.TempDir(), "scenario.yaml")
		quoted, err := json.Marshal(rule) // JSON strings are valid in YAML
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, fmt.Appendf(nil, "faults:\n  - %s\n", quoted), 0o600); err != nil {
			t.Fatal(err)
		}
		return startCommandBroker(t, "--scenario", file)
	}},
	{"POST /faults", func(t *testing.T, rule string) *ruleBroker {
		b := startCommandBroker(t)
		resp, err := http.Post(b.url+"/faults", "text/plain", strings.NewReader(rule))
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusCreated {
			t.Fatalf("POST /faults: %s", resp.Status)
		}
		return b
	}},
	{"fencepost faults add", func(t *testing.T, rule string) *ruleBroker {
		b := startCommandBroker(t)
		if code := commandtest.Start(t, []string{"FENCEPOST_HTTP=" + b.url}, "", commandtest.Path(t), "faults", "add", rule).Wait(t); code != 0 {
			t.Fatalf("faults add: exit code %d", code)
		}
		return b
	}},
	{"an option in Go", func(t *testing.T, rule string) *ruleBroker {
		_, b := startGoBroker(t, kafkatest.Fault(rule))
		return b
	}},
	{"a call in Go", func(t *testing.T, rule string) *ruleBroker {
		broker, b := startGoBroker(t)
		if err := broker.Fault(rule); err != nil {
			t.Fatal(err)
		}
		return b
	}},
}

// startCommandBroker runs the command as a broker.
func startCommandBroker(t *testing.T, flags ...string) *ruleBroker {
	flags = append([]string{"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--topic", "orders"}, flags...)
	p := commandtest.Start(t, nil, "", commandtest.Path(t), flags...)
	b := &ruleBroker{
		addr: p.Find(t, &p.Stdout, `Kafka at (127\.0\.0\.1:\d+),`)[1],
		url:  p.Find(t, &p.Stdout, `API at (http://127\.0\.0\.1:\d+)`)[1],
	}
	b.rules = func(t *testing.T) (all []web.Rule) {
		resp, err := http.Get(b.url + "/faults")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if err := json.NewDecoder(resp.Body).Decode(&all); err != nil {
			t.Fatal(err)
		}
		return all
	}
	return b
}

// startGoBroker runs a broker in the test.
func startGoBroker(t *testing.T, options ...kafkatest.Option) (*kafkatest.Broker, *ruleBroker) {
	b, err := kafkatest.Run(append(options, kafkatest.Topic("orders", 1))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b, &ruleBroker{addr: b.Addr(), rules: func(*testing.T) (all []web.Rule) {
		for _, s := range b.Faults() {
			all = append(all, web.Rule{Text: s.Rule.String(), Description: s.Rule.Describe(), Name: s.Rule.Name, Fired: s.Fired})
		}
		return all
	}}
}

// TestFaultSources adds the same rules in every way. Each must be listed the same, and fire
// equally often while a client writes three records.
func TestFaultSources(t *testing.T) {
	for _, c := range []struct {
		rule, canonical string
		fired           int
	}{
		{"disconnect after produce attempt=1 times=all", "disconnect after produce attempt=1 times=all", 3},
		{" DISCONNECT  after Produce  topic=orders nth=2 name=second", "disconnect after produce topic=orders nth=2 name=second", 1},
		{"error 6 before produce topic=ord* every=2 times=2", "error NOT_LEADER_OR_FOLLOWER before produce topic=ord* every=2 times=2", 2},
		{"delay 1ms, disconnect before produce sequence=1", "delay 1ms, disconnect before produce sequence=1", 1},
		{"observe before produce topic=orders", "observe before produce topic=orders", 3},
	} {
		for _, source := range faultSources {
			t.Run(source.name+"/"+c.canonical, func(t *testing.T) {
				t.Parallel()
				b := source.start(t, c.rule)
				produceThree(t, b.addr)
				all := b.rules(t)
				if len(all) != 1 {
					t.Fatalf("%d rules, want 1", len(all))
				}
				if all[0].Text != c.canonical || all[0].Fired != c.fired || all[0].Description == "" {
					t.Errorf("got %+v, want %q, fired %d times", all[0], c.canonical, c.fired)
				}
			})
		}
	}
}

// TestFaultSourcesInvalidRule wants the same error message from every source.
func TestFaultSourcesInvalidRule(t *testing.T) {
	const bad, want = "disconect after produce", `unknown action "disconect"`
	const suggestion = `did you mean "disconnect"?`
	broker := startCommandBroker(t)
	resp, err := http.Post(broker.url+"/faults", "text/plain", strings.NewReader(bad))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var problem web.Error
	if err := json.NewDecoder(resp.Body).Decode(&problem); err != nil {
		t.Fatal(err)
	}
	messages := map[string]string{"POST /faults": problem.Error()}
	_, err = kafkatest.Run(kafkatest.Fault(bad))
	messages["Go"] = fmt.Sprint(err)
	flag := commandtest.Start(t, nil, "", commandtest.Path(t), "--listen", "127.0.0.1:0", "--http", "off", "--fault", bad)
	if code := flag.Wait(t); code != 2 {
		t.Errorf("--fault: exit code %d", code)
	}
	messages["--fault"] = flag.Stderr.String()
	add := commandtest.Start(t, []string{"FENCEPOST_HTTP=" + broker.url}, "", commandtest.Path(t), "faults", "add", bad)
	if code := add.Wait(t); code != 2 {
		t.Errorf("faults add: exit code %d", code)
	}
	messages["faults add"] = add.Stderr.String()
	file := filepath.Join(t.TempDir(), "scenario.yaml")
	if err := os.WriteFile(file, []byte("faults:\n  - "+bad+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	explain := commandtest.Start(t, nil, "", commandtest.Path(t), "explain", file)
	if code := explain.Wait(t); code != 2 {
		t.Errorf("explain: exit code %d", code)
	}
	messages["explain"] = explain.Stderr.String()
	for source, message := range messages {
		if !strings.Contains(message, want) || !strings.Contains(message, suggestion) {
			t.Errorf("%s: %q, want %q and %q", source, message, want, suggestion)
		}
	}
}

func produceThree(t *testing.T, addr string) {
	t.Helper()
	cl, err := kgo.NewClient(append(commandtest.FastRetries(), kgo.SeedBrokers(addr), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for i := range 3 {
		if err := cl.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint("record ", i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}
