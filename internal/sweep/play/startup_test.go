package play

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestExitNamesMissingTopic(t *testing.T) {
	for _, ending := range []recording.Ending{recording.Exited, recording.Crashing} {
		r := &recording.Recording{Ending: ending, ExitCode: 1}
		if err := FailureOf(&spec.Spec{}, r); err == nil || strings.Contains(err.Error(), "--topic") {
			t.Errorf("%s with all its topics: got %v", ending, err)
		}
		r.Trace.Unknown = map[string]bool{"invoices": true}
		const want = `exit code 1; it asks for topic "invoices", which --topic creates`
		if err := FailureOf(&spec.Spec{}, r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", ending, err, want)
		}
	}
}

func TestFirstUnread(t *testing.T) {
	a, b := trace.Partition{Topic: "orders"}, trace.Partition{Topic: "orders", Partition: 1}
	both := map[trace.Partition]int64{a: 0, b: 0}
	for _, c := range []struct {
		name  string
		input map[trace.Partition]int64
		read  map[trace.Partition]trace.Position
		want  string
	}{
		{"none is read", both, nil, "orders-0"},
		{"one is read", both, map[trace.Partition]trace.Position{a: {}}, "orders-1"},
		{"all are read just after the wait", both, map[trace.Partition]trace.Position{a: {}, b: {}}, ""},
		{"no input", nil, nil, ""},
	} {
		if got, found := firstUnread(c.input, c.read); got != c.want || found != (c.want != "") {
			t.Errorf("%s: got %q, %t", c.name, got, found)
		}
	}
}

func TestWrongBroker(t *testing.T) {
	const database, broker = "127.0.0.1:5432", "127.0.0.1:4711"
	isBroker := func(name string) bool { return name == broker }
	for _, c := range []struct {
		name        string
		servers     []string
		named, want string
	}{
		{"only a database", []string{database}, "", ""},
		{"a database, and a broker that is down", []string{database}, "kafka:9092", ", and its output names kafka:9092"},
		{"a database and a broker", []string{database, broker}, "kafka:9092", ", and tries " + broker + " instead"},
	} {
		if got := wrongBroker(c.servers, isBroker, c.named); got != c.want {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
