//go:build unix

package sweep_test

import (
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func askRedis(t *testing.T, url string, args ...string) string {
	t.Helper()
	login := []string{"--no-auth-warning", "-u", strings.Replace(url, "//:", "//default:", 1)}
	out, err := exec.Command(servertest.Find(t, "redis-cli", "redis-tools"), append(login, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

// usersRedis returns the URL of a server with one balance, which it must still have when the test ends.
func usersRedis(t *testing.T) string {
	t.Helper()
	url := servertest.Redis(t)
	ask := func(args ...string) string { return askRedis(t, url, args...) }
	ask("hset", "account:cem", "cents", "500")
	t.Cleanup(func() {
		if got := ask("keys", "*") + ask("hget", "account:cem", "cents"); got != "account:cem\n500\n" {
			t.Errorf("the original has %q", got)
		}
	})
	return url
}

func TestDependencyRedis(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	sweep := func(t *testing.T, design, bug string, flags ...string) result.Result {
		command := service(t, design, bug)
		t.Parallel()
		flags = append(flags, "--input", "orders="+ordersFile(t), "--dependency", "REDIS_URL="+usersRedis(t))
		if design != "redis-balance" && design != "redis-totals" {
			flags = append(flags, "--dependency", "DATABASE_URL="+newBilling(t, postgres.Get(t)), "--expect", "ledger=exactly-once")
		}
		return sweepCommand(t, nil, flags, command)
	}
	wantPass := func(t *testing.T, r result.Result) {
		t.Helper()
		if len(r.Cells) == 0 || slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Outcome != cell.ExactlyOnce }) {
			t.Errorf("got %+v", r.Cells)
		}
	}
	t.Run("keys are the only outputs", func(t *testing.T) {
		r := sweep(t, "redis-balance", "repeats", "--only", "REDIS_URL/after/cut/1")
		wantFinding(t, r, problem{outcome: cell.WrongValue, direction: tooHigh, data: data{"REDIS_URL.account.cents", "account:cem", "528", "526", "o-02"}})
	})
	t.Run("a number beside a text in one hash", func(t *testing.T) {
		r := sweep(t, "redis-totals", "", "--only", "REDIS_URL/after/cut/2")
		wantFinding(t, r, problem{outcome: cell.WrongValue, direction: tooHigh, data: data{"REDIS_URL.totals.cents"}})
	})
	t.Run("a counter that can't be compared", func(t *testing.T) {
		wantQuestion(t, sweep(t, "redis-totals", "varies", "--list"), result.Question{Ignore: []string{"REDIS_URL.totals.cents"}})
	})
	t.Run("the same with --ignore", func(t *testing.T) {
		wantState(t, sweep(t, "redis-totals", "varies", "--list", "--ignore", "REDIS_URL.totals.cents"), result.Passed)
	})
	t.Run("a script", func(t *testing.T) {
		r := sweep(t, "redis-balance", "", "--only", "REDIS_URL/after/cut/1", "--copy", "REDIS_URL")
		if wantPass(t, r); !slices.Equal(r.ExpiringKeys, []string{"REDIS_URL.seen"}) {
			t.Errorf("the keys with a time to live are %q", r.ExpiringKeys)
		}
	})
	t.Run("a lease", func(t *testing.T) {
		r := sweep(t, "redis-lease", "", "--only", "REDIS_URL/after/kill/1")
		if wantPass(t, r); !hasNote(r, note.Lease) {
			t.Errorf("the notes are %+v", r.Notes)
		}
	})
	t.Run("keys beside tables", func(t *testing.T) {
		r := sweep(t, "redis-counter", "", "--only", "REDIS_URL/after/cut/1")
		wantQuestion(t, r, result.Question{Ignore: []string{"REDIS_URL.deliveries"}, Copies: []string{"REDIS_URL"}}, "deliveries:cem", "5", "4")
	})
	t.Run("keys beside tables, with --ignore", func(t *testing.T) {
		wantPass(t, sweep(t, "redis-counter", "", "--only", "REDIS_URL/after/cut/1", "--ignore", "REDIS_URL.deliveries"))
	})
	t.Run("a time and a key that varies hide only themselves", func(t *testing.T) {
		r := sweep(t, "redis-traces", "", "--only", "REDIS_URL/after/cut/1")
		wantQuestion(t, r, result.Question{Ignore: []string{"REDIS_URL.totals"}, Copies: []string{"REDIS_URL"}}, "REDIS_URL.totals.cents")
		if !slices.Equal(r.Varying, []string{"(table) REDIS_URL.samples"}) {
			t.Errorf("the runs without faults disagree about %q", r.Varying)
		}
	})
	t.Run("keys beside tables, with --copy", func(t *testing.T) {
		wantFinding(t, sweep(t, "redis-counter", "", "--only", "REDIS_URL/after/cut/1", "--copy", "REDIS_URL"), problem{outcome: cell.WrongValue, sink: "REDIS_URL.deliveries"})
	})
	t.Run("a doubled counter beside a table", func(t *testing.T) {
		wantFinding(t, sweep(t, "redis-counter", "", "--only", "offset_commit/before/kill/first", "--copy", "REDIS_URL"), problem{outcome: cell.WrongValue, sink: "REDIS_URL.deliveries"})
	})
	t.Run("a mark before the work", func(t *testing.T) {
		wantFinding(t, sweep(t, "sql-cache", "marks-first", "--only", "REDIS_URL/after/cut/1"), problem{outcome: cell.Lost, name: "o-02"})
	})
}

func TestRedisCopyEndsWithAKilledSweep(t *testing.T) {
	t.Parallel()
	file, mayWrite := sharedFile(t)
	sweep := commandtest.Start(t, nil, "", commandtest.Path(t), "sweep", "--parallel", "1", "--input", "orders="+ordersFile(t), "--dependency", "REDIS_URL="+usersRedis(t),
		"--setup", "echo {REDIS_URL.port} >"+file, mayWrite, "--", "sleep", "600")
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	var port []byte
	for len(port) == 0 {
		select {
		case <-tick.C:
			port, _ = os.ReadFile(file)
		case <-sweep.Ended:
			t.Fatal(sweep.Stderr.String())
		}
	}
	conn, err := net.Dial("tcp", "127.0.0.1:"+strings.TrimSpace(string(port)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	sweep.Signal(t, syscall.SIGKILL)
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); os.IsTimeout(err) {
		t.Error("the server still runs")
	}
}
