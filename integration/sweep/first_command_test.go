//go:build unix

package sweep_test

import (
	"net"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestSweepWithoutInput(t *testing.T) {
	t.Parallel()
	p := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat([]string{"sweep"}, service(t, "ledger", ""))...)
	const hint = "--input orders=FILE"
	p.Find(t, &p.Stderr, hint+`.*\n.+\n`) // the next line says that the sweep still waits
	p.Signal(t, syscall.SIGINT)
	if n := strings.Count(p.Stderr.String(), hint); n != 1 {
		t.Errorf("the hint is printed %d times", n)
	}
}

func TestProcessesThatExit(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	sweep := []string{"sweep", "--list", "--input", "orders=" + ordersFile(t)}
	want := regexp.MustCompile(`a \(\d+ times, last with exit code 3\) and b \(\d+ times, last with exit code 4\) exit again and again`)
	for name, pause := range map[string]string{"at once": "", "after a moment": "sleep 0.5; "} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, p := commandtest.Run(t, slices.Concat(sweep, []string{"--process", "a=" + pause + "exit 3", "--process", "b=" + pause + "exit 4"})...)
			// On a busy machine, one exit may count as the process's own failure.
			if text := p.Stderr.String(); code != 2 || !want.MatchString(text) && !strings.Contains(text, "ended with exit code") {
				t.Errorf("exit code %d, want 2 and the exits", code)
			}
		})
	}
	t.Run("until the other has started often enough", func(t *testing.T) {
		t.Parallel()
		waits := func(own, command string) string {
			return own + "=echo >>{dir}/" + own + "; [ $(cat {dir}/a {dir}/b | wc -l) -gt 24 ] || exit 1; exec " + command
		}
		billing := strings.Join(service(t, "txn", "")[1:], " ")
		api := "env PORT={port:web} " + service(t, "", "")[1] + " read-model-api"
		if code, _ := commandtest.Run(t, slices.Concat(sweep, []string{"--process", waits("a", billing), "--process", waits("b", api)})...); code != 0 {
			t.Errorf("exit code %d", code)
		}
	})
}

func TestDatabaseIsNoBroker(t *testing.T) {
	t.Parallel()
	tier.Need(t, tier.EndToEnd)
	database, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	program := "exec 3<>/dev/tcp/" + strings.Replace(database.Addr().String(), ":", "/", 1) + "; echo cannot reach kafka:9092; exec sleep 600"
	code, p := commandtest.Run(t, "sweep", "--timeout", "2s", "--input", "orders="+ordersFile(t), "--", "bash", "-c", program)
	if text := p.Stderr.String(); code != 2 || strings.Contains(text, " instead") || !strings.Contains(text, "its output names kafka:9092") {
		t.Errorf("exit code %d, want 2 and only the broker's address", code)
	}
}
