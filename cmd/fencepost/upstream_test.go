package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// clusterInUse returns a cluster with one record in a topic, and the group billing, which has not read it.
// state returns the log end offset and the committed offset.
func clusterInUse(t *testing.T, topic string) (address string, state func() [2]int64) {
	b := kafkatest.RunT(t, kafkatest.Topic(topic, 1), kafkatest.Expect("at-least-once"))
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
	must(err)
	t.Cleanup(client.Close)
	admin, offsets := kadm.NewClient(client), kadm.Offsets{}
	offsets.AddOffset(topic, 0, 0, -1)
	must(client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(`{"id": "real"}`)}).FirstErr())
	must(admin.CommitAllOffsets(t.Context(), "billing", offsets))
	return b.Addr(), func() [2]int64 {
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		must(err)
		committed, err := admin.FetchOffsets(t.Context(), "billing")
		must(err)
		return [2]int64{ends[topic][0].Offset, committed[topic][0].At}
	}
}

func TestUpstreamKeepsWhatItHad(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	input := filepath.Join(t.TempDir(), "in.jsonl")
	must(os.WriteFile(input, []byte(strings.Join(testOrders, "\n")), 0o644))
	for _, c := range []struct {
		name, topic, flags, program string
		rejected                    string // "" if the topic may change
	}{
		{"the input of a single run", "in", "--input in=FILE", "service", `topic "in"`},
		{"the group of a single run", "other", "--input in=FILE", "service", `group "billing"`},
		{"a single run with a dependency", "out", "--dependency API=stub", "producer", `topic "out"`},
		{"a list of cells", "in", "sweep --service --list", "service", `group "billing"`},
		{"the sweep of a producer", "out", "sweep", "producer", `topic "out"`},
		{"only after a fault", "dead-letters", "sweep --only fatal", "dead-letters", `topic "dead-letters"`},
		{"an allowed topic in a sweep", "out", "sweep --only disconnect --may-change out", "producer", ""},
		{"allowed names in a single run", "in", "--input in=FILE --may-change in --may-change billing", "service", ""},
		{"a plain run", "out", "", "producer", ""},
		{"a plain run with a time limit", "out", "--timeout 1m", "producer", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			cluster, state := clusterInUse(t, c.topic)
			before, flags := state(), strings.Fields(c.flags)
			if i := slices.Index(flags, "in=FILE"); i >= 0 {
				flags[i] = "in=" + input
			}
			if !slices.Contains(flags, "sweep") {
				flags = append(flags, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0")
			}
			code, stdout, stderr := runCommand(t, append(flags, "--upstream", cluster, "--", os.Args[0], c.program)...)
			if c.rejected == "" {
				if code != exitOK || state() == before {
					t.Errorf("exit code %d, and the offsets are %v: %s%s", code, state(), stdout, stderr)
				}
				return
			}
			if code != exitError || state() != before || stdout != "" {
				t.Errorf("exit code %d, and the offsets %v are %v: %s%s", code, before, state(), stdout, stderr)
			}
			for _, want := range []string{"fencepost: a change of the " + c.rejected, "{run}", "FENCEPOST_RUN", "--may-change " + strings.Split(c.rejected, `"`)[1]} {
				if strings.Count(stderr, want) != 1 {
					t.Errorf("want %q once in: %s", want, stderr)
				}
			}
		})
	}
}
