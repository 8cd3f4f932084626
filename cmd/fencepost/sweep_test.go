package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// stopAddress is the environment variable with the address that the producer connects to in its
	// third cell. Then it hangs.
	stopAddress = "FENCEPOST_TEST_STOP"
	// nonidempotentProducer is the environment variable that turns the producer's idempotence off.
	nonidempotentProducer = "FENCEPOST_TEST_PLAIN"
	// deliveryTimeout is the environment variable with the time after which the producer gives up.
	deliveryTimeout = "FENCEPOST_TEST_TIMEOUT"
)

// TestMain runs a producer instead of the tests if a sweep started this program.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && testPrograms[os.Args[1]] != nil {
		testPrograms[os.Args[1]]()
		return
	}
	if os.Getenv("FENCEPOST_CELL") == "" {
		if err := commandtest.SetUpMachine(); err != nil {
			panic(err)
		}
		os.Exit(m.Run())
	}
	if stop := os.Getenv(stopAddress); stop != "" && os.Getenv("FENCEPOST_CELL") == "produce/before/disconnect/each" {
		net.Dial("tcp", stop)   // the test waits for it
		<-time.After(time.Hour) // without a timer, Go would end the program as deadlocked
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")), kgo.DefaultProduceTopic("orders-" + os.Getenv("FENCEPOST_RUN")),
		kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(10 * time.Millisecond),
	}
	if os.Getenv(nonidempotentProducer) != "" {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	cl, err := kgo.NewClient(options...)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	if d, err := time.ParseDuration(os.Getenv(deliveryTimeout)); err == nil {
		limited, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		ctx = limited
	}
	for range 2 {
		if err := cl.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr(); err != nil {
			panic(err)
		}
	}
	cl.Close()
}

func TestSweepInterrupted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	t.Setenv(stopAddress, l.Addr().String())
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		l.Accept() // the test ends
		interrupt()
	}()
	var stdout, stderr bytes.Buffer
	code := run(ctx, []string{"sweep", "--output", "json", "--parallel", "1", "--only", "produce/before/disconnect/*", "--", os.Args[0]}, &stdout, &stderr)
	r := decode[result.Result](t, stdout.String())
	if code != exitFailed || !r.Interrupted || r.Planned != 3 {
		t.Errorf("exit code %d, want an interrupted sweep of 3 cells: %s%s", code, &stdout, &stderr)
	}
	if got := outcomes(r); !slices.Equal(got, []string{"exactly once", "exactly once"}) || r.Broken != 0 {
		t.Errorf("got the outcomes %q and %d broken cells, want 2 cells that pass", got, r.Broken)
	}
	lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
	savedtext.Check(t, "last line", lines[len(lines)-1])
}

// TestSweepUpstream compares the sweeps of a program with brokers in memory and in front of another cluster, which keeps
// the topics of all runs.
func TestSweepUpstream(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for _, tt := range []struct {
		name, plain string
		code        int
	}{
		{"an idempotent producer", "", exitOK},
		{"a producer without idempotence", "true", exitFailed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Setenv(nonidempotentProducer, tt.plain)
			sweep := func(args ...string) (table string) {
				var stdout, stderr bytes.Buffer
				args = append(append([]string{"sweep", "--output", "json", "--only", "disconnect", "--only", "retriable", "--only", "fatal"}, args...), "--", os.Args[0])
				if code := run(t.Context(), args, &stdout, &stderr); code != tt.code {
					t.Errorf("exit code %d, want %d: %s%s", code, tt.code, &stdout, &stderr)
				}
				var cells []string
				for _, c := range decode[result.Result](t, stdout.String()).Cells {
					cells = append(cells, fmt.Sprint(c.Name(), ", ", c.Rule, ": ", c.Outcome, ", breaks: ", c.Breaks))
				}
				if cells == nil {
					t.Errorf("the report lists no cell:\n%s", &stdout)
				}
				return strings.Join(cells, "\n")
			}
			cluster := kafkatest.RunT(t)
			if diff := cmp.Diff(sweep(), sweep("--upstream", cluster.Addr())); diff != "" {
				t.Errorf("(-in memory +upstream)\n%s", diff)
			}
		})
	}
}

func TestSweepArgumentBeforeDashes(t *testing.T) {
	code, _, stderr := runCommand(t, "sweep", "billing.yaml", "--", os.Args[0])
	if code != exitError || !strings.Contains(stderr, `unexpected argument "billing.yaml" before --`) {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// TestWrongAdvertisedAddress runs a program in front of a cluster whose broker advertises an address where nothing listens.
func TestWrongAdvertisedAddress(t *testing.T) {
	cluster := kafkatest.RunT(t, kafkatest.Listen("127.0.0.1:0=127.0.0.1:1"))
	t.Setenv("FENCEPOST_CELL", "none")
	t.Setenv(deliveryTimeout, "500ms")
	for _, args := range [][]string{nil, {"sweep"}} {
		stderr, err := os.Create(filepath.Join(t.TempDir(), "stderr")) // a file, because the program writes to it, too
		if err != nil {
			t.Fatal(err)
		}
		args = append(args, "--upstream", cluster.Addr(), "--", os.Args[0])
		code := run(t.Context(), args, io.Discard, stderr)
		stderr.Close()
		text, _ := os.ReadFile(stderr.Name())
		if code == exitOK || !strings.Contains(string(text), "fencepost: upstream 127.0.0.1:1: nothing listens on this port\ntry: ") {
			t.Errorf("%v: exit code %d: %s", args, code, text)
		}
	}
}

// TestUpstreamServesHTTP checks that this mistake has a message, although the request to the server is cancelled.
func TestUpstreamServesHTTP(t *testing.T) {
	web := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"))
	var stdout, stderr bytes.Buffer
	code := run(t.Context(), []string{"--upstream", web.HTTPAddr(), "--check"}, &stdout, &stderr)
	if code != exitError || !strings.Contains(stderr.String(), "serves HTTP, not Kafka\ntry: ") {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
}

func TestTopicReplacesThatOfScenario(t *testing.T) {
	file := filepath.Join(t.TempDir(), "scenario.yaml")
	if err := os.WriteFile(file, []byte("topics:\n  - name: orders\n  - name: audit\n    partitions: 2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, flags := parseSweepFlags(t, "--scenario", file, "--topic", "orders:3")
	o, err := f.sweepOptions(flags.Changed)
	if err != nil {
		t.Fatal(err)
	}
	b, err := o.Start(stage.Launch{})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Bootstrap()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	topics, err := kadm.NewClient(client).ListTopics(t.Context())
	if err != nil || len(topics["orders"].Partitions) != 3 || len(topics["audit"].Partitions) != 2 {
		t.Errorf("got %v, %v, want 3 partitions of orders and 2 of audit", topics, err)
	}
}

// TestSweepSeed checks that a flag overrides the scenario, and the scenario the default.
func TestSweepSeed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "scenario.yaml")
	if err := os.WriteFile(file, []byte("seed: 7\nunknown-producer: accept\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name string
		args []string
		want uint64
	}{
		{"default", nil, defaultSweepSeed},
		{"scenario", []string{"--scenario", file}, 7},
		{"flag", []string{"--seed", "9"}, 9},
		{"flag and scenario", []string{"--scenario", file, "--seed", "9"}, 9},
	} {
		t.Run(c.name, func(t *testing.T) {
			var f sweepFlags
			cmd := newSweep()
			cmd.ResetFlags()
			f.register(cmd)
			if err := cmd.ParseFlags(c.args); err != nil {
				t.Fatal(err)
			}
			o, err := f.sweepOptions(cmd.Flags().Changed)
			if err != nil {
				t.Fatal(err)
			}
			b, err := o.Start(stage.Launch{})
			if err != nil {
				t.Fatal(err)
			}
			defer b.Close()
			if b.Seed() != c.want {
				t.Errorf("got seed %d, want %d", b.Seed(), c.want)
			}
		})
	}
}
