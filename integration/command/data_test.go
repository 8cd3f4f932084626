//go:build unix

package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

// killAfterAppend lets the broker store a record of the client, and restarts it before the client has a response.
func (b *fixedBroker) killAfterAppend(client *kgo.Client, flags ...string) {
	b.t.Helper()
	b.send(client, "first", nil)
	if code, p := commandtest.Run(b.t, "faults", "add", "drop after produce times=all", "--http", b.http); code != 0 {
		b.t.Fatal(p.Stderr.String())
	}
	result := make(chan error, 1)
	client.Produce(commandtest.Context(b.t), kgo.StringRecord("second"), func(_ *kgo.Record, err error) { result <- err })
	b.want("wait records orders 2", 0, "")
	b.Signal(b.t, syscall.SIGKILL)
	b.start(flags...)
	if err := <-result; err != nil {
		b.t.Fatal(err)
	}
	b.send(client, "third", nil)
}

func TestData(t *testing.T) {
	t.Parallel()
	t.Run("a retry is recognized after a kill", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--data", t.TempDir(), "--topic", "orders"}
		b := startAtFixedPort(t, flags...)
		b.killAfterAppend(b.client(), flags...)
		b.want("topics", 0, "orders  1 partition, 3 records\n")
		if v := b.wantVerdict(0); v.State != verdict.ExactlyOnce || v.Counts.Records != 1 || v.Counts.Duplicates != 1 {
			t.Errorf("want 1 record and 1 recognized retry:\n%s", v)
		}
	})
	t.Run("a retry without idempotence is a doubt", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--data", t.TempDir(), "--topic", "orders"}
		b := startAtFixedPort(t, flags...)
		b.killAfterAppend(b.client(kgo.DisableIdempotentWrite()), flags...)
		b.want("topics", 0, "orders  1 partition, 4 records\n")
		for _, v := range []verdict.Topic{b.wantVerdict(3), b.wantVerdict(1, "--strict")} {
			if d := v.Doubts; len(d) != 1 || d[0].Kind != verdict.DoubtBeforeRestart || d[0].Records != 1 || !strings.Contains(d[0].Text, "second") {
				t.Errorf("want a doubt about the second record:\n%s", v)
			}
		}
	})
	t.Run("a schema keeps its id", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--data", t.TempDir(), "--topic", "orders", "--registry"}
		b := startAtFixedPort(t, flags...)
		if _, err := b.registry().CreateSchema(t.Context(), "other-value", sr.Schema{Schema: `"string"`}); err != nil {
			t.Fatal(err)
		}
		b.send(b.client(), "\x00\x00\x00\x00\x01\x04hi", nil)
		b.Signal(t, syscall.SIGKILL)
		b.start(append(flags, "--schema", "orders="+commandtest.WriteFile(t, "order.avsc", `"long"`))...)
		b.want("records orders", 0, "hi")
		if s, err := b.registry().SchemaByVersion(t.Context(), "orders-value", 1); err != nil || s.ID != 2 {
			t.Errorf("got %+v, error %v", s, err)
		}
	})
	t.Run("a folder of format 1", func(t *testing.T) {
		t.Parallel()
		path := t.TempDir()
		if err := os.CopyFS(path, os.DirFS("../../internal/saved/testdata/format1")); err != nil {
			t.Fatal(err)
		}
		b := &fixedBroker{t: t, kafka: "127.0.0.1:0"}
		b.start("--data", path, "--brokers", "2", "--registry")
		b.Find(t, &b.Stderr, `00000002.log ended with an unfinished write of 20 bytes`)
		b.want("topics", 0, "prices  1 partition, 2 records\n")
		if s, err := b.registry().SchemaByID(t.Context(), 1); err != nil || s.Schema != `"string"` {
			t.Errorf("got %+v, error %v", s, err)
		}
	})
	t.Run("a deleted folder ends the broker", func(t *testing.T) {
		t.Parallel()
		path := t.TempDir()
		b := startAtFixedPort(t, "--data", path)
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		if code := b.Wait(t); code != 2 || !strings.Contains(b.Stderr.String(), "was deleted, moved or cut while the broker ran") {
			t.Errorf("got exit code %d and %q", code, b.Stderr.String())
		}
	})
	t.Run("a first start that fails binds no flags", func(t *testing.T) {
		t.Parallel()
		path, other := t.TempDir(), startAtFixedPort(t)
		if code, p := commandtest.Run(t, "--data", path, "--topic", "typo", "--listen", other.kafka); code != 2 {
			t.Fatalf("got exit code %d and %q", code, p.Stderr.String())
		}
		if code, p := commandtest.Run(t, "--data", path, "--topic", "typo", "--", "./no-such-program"); code != 127 {
			t.Fatalf("got exit code %d and %q", code, p.Stderr.String())
		}
		b := &fixedBroker{t: t, kafka: "127.0.0.1:0"}
		b.start("--data", path, "--brokers", "2", "--topic", "orders")
		if _, p := commandtest.Run(t, "topics", "--http", b.http); p.Stdout.String() != "orders  1 partition, 0 records\n" {
			t.Errorf("got the topics %q", p.Stdout.String())
		}
	})
	t.Run("a full disk ends the broker", func(t *testing.T) {
		t.Parallel()
		path := t.TempDir()
		limited := commandtest.Start(t, nil, "", "sh", "-c", `ulimit -f 8 && exec "$0" "$@"`,
			commandtest.Path(t), "--data", path, "--topic", "orders", "--listen", "127.0.0.1:0", "--http", "off")
		b := &fixedBroker{t: t, kafka: limited.Find(t, &limited.Stdout, `Kafka at (\S+),`)[1]}
		client := b.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(1<<20))
		b.send(client, "small", nil)
		client.Produce(t.Context(), kgo.SliceRecord(make([]byte, 10_000)), func(_ *kgo.Record, err error) {
			if err == nil {
				t.Error("the large record was acknowledged")
			}
		})
		if code := limited.Wait(t); code != 2 || !strings.Contains(limited.Stderr.String(), "00000001.log: file too large: free some space") {
			t.Fatalf("got exit code %d and %q", code, limited.Stderr.String())
		}
		client.Close()
		startAtFixedPort(t, "--data", path).want("topics", 0, "orders  1 partition, 1 record\n")
	})
}

func (b *fixedBroker) registry() *sr.Client {
	client, err := sr.NewClient(sr.URLs(b.Find(b.t, &b.Stdout, `schema registry at (\S+)\n`)[1]))
	if err != nil {
		b.t.Fatal(err)
	}
	return client
}

func TestDataRejected(t *testing.T) {
	t.Parallel()
	used, unused, file := t.TempDir(), filepath.Join(t.TempDir(), "data"), commandtest.WriteFile(t, "input.txt", "a\n")
	startAtFixedPort(t, "--data", used)
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"--data", used}, "is locked by another broker: stop that broker, or name another folder\ntry: fencepost docs running-broker#errors-of-a-folder"},
		{[]string{"--data", file}, "name a folder"},
		{[]string{"--data", ""}, "--data needs the name of a folder"},
		{[]string{"--data", unused, "--upstream", "127.0.0.1:" + servertest.FreePort(t)}, "use either --data or --upstream"},
		{[]string{"--data", unused, "--input", "orders=" + file, "--", "true"}, "--data is not for a program that fencepost feeds"},
		{[]string{"sweep", "--data", unused, "--", "true"}, "unknown flag: --data"},
	} {
		if code, p := commandtest.Run(t, tt.args...); code != 2 || !strings.Contains(p.Stderr.String(), tt.want) {
			t.Errorf("%q: got exit code %d and %q, want %q", tt.args, code, p.Stderr.String(), tt.want)
		}
	}
	if _, err := os.Stat(unused); err == nil {
		t.Error("a command that was rejected has created its folder")
	}
}
