package command_test

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCommandReady(t *testing.T) {
	t.Parallel()
	broker := commandtest.Start(t, nil, "", commandtest.Path(t), "--ready", "json", "--seed", "42", "--topic", "orders", "--brokers", "3", "--log-level", "warn")
	var ready struct {
		BootstrapServers string `json:"bootstrap_servers"`
		HTTP             string
		Seed             int
		Version          string
	}
	line := broker.Find(t, &broker.Stdout, `.*\n`)[0]
	if err := json.Unmarshal([]byte(line), &ready); err != nil {
		t.Fatal(err)
	}
	if ready.Seed != 42 || ready.Version == "" || strings.Count(ready.BootstrapServers, ",") != 2 {
		t.Errorf("got %s", line)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(ready.BootstrapServers, ",")...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(commandtest.Context(t), kgo.StringRecord("order")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if code, p := commandtest.Run(t, "verdict", "--http", ready.HTTP); code != 0 {
		t.Errorf("the verdict has exit code %d: %s", code, p.Stdout.String())
	}
	if code := broker.Signal(t, syscall.SIGTERM); code != 0 || broker.Stdout.String() != line || broker.Stderr.String() != "" {
		t.Errorf("the broker ended with exit code %d and printed %q and %q", code, broker.Stdout.String(), broker.Stderr.String())
	}
}

func TestCommandReadyError(t *testing.T) {
	t.Parallel()
	code, p := commandtest.Run(t, "--ready", "json", "--fault", "disconect after produce")
	if out := p.Stdout.String(); code != 2 || !strings.HasPrefix(out, `{"error":"fault \"disconect after produce\", column 1: `) || p.Stderr.String() != "" {
		t.Errorf("exit code %d, output %q, errors %q", code, out, p.Stderr.String())
	}
}
