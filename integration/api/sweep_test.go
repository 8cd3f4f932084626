package api

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestSweepRunsItsCells sweeps a producer that duplicates. Each sweep has a process of its own, because most have to fail their test.
func TestSweepRunsItsCells(t *testing.T) {
	const (
		variable = "FENCEPOST_TEST_SWEEP"
		lostAck  = "produce/after/disconnect/first"
		found    = "FAIL: TestSweepRunsItsCells/" + lostAck
	)
	sweeps := map[string]struct {
		only, run, want  string
		allow            []string
		parallel, passes bool
	}{
		"go test -run selects a cell": {only: "disconnect", run: lostAck, want: found},
		"t.Parallel":                  {only: lostAck, parallel: true, want: found},
		"both":                        {only: "disconnect", run: lostAck, parallel: true, want: found},
		"a misspelled pattern":        {only: "disconect", want: `SweepOnly("disconect") matches no cell`},
		"an allowed outcome":          {only: lostAck, allow: []string{"disconnect=duplicated"}, passes: true, want: "PASS: TestSweepRunsItsCells/" + lostAck},
		"another allowed outcome":     {only: lostAck, allow: []string{"disconnect=missing"}, want: found},
		"another allowed cell":        {only: lostAck, allow: []string{"produce/before/*"}, want: found},
	}
	if c, ok := sweeps[os.Getenv(variable)]; ok {
		fencepost.Sweep(t, func(t *testing.T, b *fencepost.Broker) {
			if c.parallel {
				t.Parallel()
			}
			client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10*time.Millisecond))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("o-1")})
		}, fencepost.SweepOnly(c.only), fencepost.SweepAllow(c.allow...), fencepost.SweepBroker(fencepost.Topic("orders", 1)))
		return
	}
	for name, c := range sweeps {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestSweepRunsItsCells$/"+c.run)
			cmd.Env = append(os.Environ(), variable+"="+name)
			out, err := cmd.CombinedOutput()
			if (err == nil) != c.passes || !strings.Contains(string(out), c.want) || strings.Contains(string(out), "DATA RACE") {
				t.Errorf("got %v, want %q:\n%s", err, c.want, out)
			}
		})
	}
}
