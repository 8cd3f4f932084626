//go:build unix

package sweep_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestSweepNotes(t *testing.T) {
	t.Parallel()
	cache, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cache.Close() })
	flags := []string{"--only", "tombstone", "--topic", "audit", "--topic", "orders.DLT", "--teardown", "echo no server; exit 7", "--forbid", "blocked", "--may-connect", cache.Addr().String()}
	code, r, texts := sweepWithReports(t, []string{"CACHE=" + cache.Addr().String()}, slices.Concat(flags, flagsOf(t, "noisy"), service(t, "noisy", ""))...)
	if code != 1 || !strings.Contains(texts["standard output"], "FAILED") || r.Broken != 1 || r.Seed != 42 || len(r.Tried) != 1 {
		t.Errorf("exit code %d; %d cells break with the seed %d, and tried are %q", code, r.Broken, r.Seed, r.Tried)
	}
	wantCellsWith(t, r, 1, problem{outcome: cell.Blocked, forbiddenBy: "blocked"})
	wantNote(t, r, note.Unserved, "CreateTopics")
	wantNote(t, r, note.UnknownTopic, "refunds")
	wantNote(t, r, note.EmptyTopic, "audit")
	wantNote(t, r, note.Teardown, "7", "no server")
	if runtime.GOOS == "linux" && !hasUntried(r, cache.Addr().String(), "--dependency") {
		t.Errorf("not tried are %v, want the cache", r.NotTried)
	}
}

// TestServiceBehindDaemon has a service that is no child of its command.
func TestServiceBehindDaemon(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	t.Run("a kill that misses is an error", func(t *testing.T) {
		t.Parallel()
		flags := append(startDaemon(t), "--only", "offset_commit/*/kill")
		code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, flags, flagsOf(t, "client"), service(t, "client", "commits-first"))...)
		if code != 2 || !strings.Contains(p.Stderr.String(), `goes on reading "orders"`) {
			t.Errorf("exit code %d", code)
		}
	})
	t.Run("signals reach it", func(t *testing.T) {
		t.Parallel()
		flags := append(startDaemon(t), "--only", "offset_commit/after/kill", "--only", "ahead", "--signal", "kill -s {signal} $(cat {dir}/pid-{instance})")
		r := sweepService(t, nil, "client", "commits-first", flags...)
		if wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.CommitsEarly}); r.Broken != 2 || len(r.Cells) != 2 {
			t.Errorf("%d of %d cells break, want 2 of 2", r.Broken, len(r.Cells))
		}
	})
}

// TestServiceAddress has services that do not read KAFKA_BOOTSTRAP_SERVERS. The directory for temporary files has a space.
func TestServiceAddress(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	fixed := fmt.Sprint("127.0.0.1:", 12000+os.Getpid()%2000) // below the ports that the system and sweeps choose
	template := commandtest.WriteFile(t, "config.sh", "\ufeffADDRESS={brokers}\r\ntest {port:http} != {port:admin} -a ${port}x = x || exit 9\r\n")
	for _, c := range []struct {
		name, address string
		flags         []string
	}{
		{"Spring's variable", "ADDRESS=$SPRING_KAFKA_BOOTSTRAP_SERVERS", nil},
		{"another variable", "ADDRESS=$BROKERS", []string{"--env", "BROKERS={brokers}"}},
		{"a config file", ". {dir}/config.sh", []string{"--template", template}},
		{"in its code", "ADDRESS=" + fixed, []string{"--listen", fixed}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			temp := filepath.Join(t.TempDir(), "my files")
			if err := os.Mkdir(temp, 0o700); err != nil {
				t.Fatal(err)
			}
			line := fmt.Sprintf("%s; KAFKA_BOOTSTRAP_SERVERS=$ADDRESS exec %s ledger {dir}", c.address, service(t, "", "")[1])
			flags := slices.Concat([]string{"--only", "backlog"}, c.flags, flagsOf(t, "ledger"))
			if r := sweepCommand(t, []string{"TMPDIR=" + temp}, flags, []string{"--", "sh", "-c", line}); !r.Passed() || len(r.Cells) != 1 {
				t.Errorf("%d of %d cells break, want 0 of 1", r.Broken, len(r.Cells))
			}
		})
	}
	t.Run("Spring's variable is set", func(t *testing.T) {
		t.Parallel()
		p := commandtest.Start(t, []string{"SPRING_KAFKA_BOOTSTRAP_SERVERS=127.0.0.1:1"}, "", commandtest.Path(t), "--records", "0", "--", "sh", "-c", "echo $SPRING_KAFKA_BOOTSTRAP_SERVERS")
		if p.Wait(t); p.Stdout.String() != "127.0.0.1:1\n" || !(data{"SPRING_KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:1"}).in(p.Stderr.String()) {
			t.Error("the variable is not kept, or there is no warning")
		}
	})
}

// TestSecondInstance has cells that must not fail a sweep that passes without them.
func TestSecondInstance(t *testing.T) {
	t.Parallel()
	t.Run("it cannot start", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "inbox", "one-port", "--only", "fetch/after/pause")
		c := r.Cells[0]
		if _, pause := faults.TextsOf(c.Cell); c.Outcome != cell.NotReached || !strings.Contains(c.Note, "{port:NAME}") || !hasUntried(r, pause) {
			t.Errorf("%s with the note %q; not tried: %v", c.Outcome, c.Note, r.NotTried)
		}
	})
	t.Run("kills are allowed to break", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "relay", "", "--only", "produce/before/pause", "--allow", "kill=duplicated")
		if c := r.Cells[0]; c.Outcome != cell.Duplicated || c.Breaks {
			t.Errorf("%s, and breaks is %v", c.Outcome, c.Breaks)
		}
	})
}

func TestFailFast(t *testing.T) {
	t.Parallel()
	r := sweepService(t, nil, "ledger", "not-idempotent", "--fail-fast", "--parallel", "1")
	if len(r.Cells) != 1 || r.Broken != 1 || !r.FailedFast || len(r.NotRun) != r.Planned-1 || !*r.Cells[0].BrokeAgain {
		t.Errorf("%d of %d cells ran, and %d broke", len(r.Cells), r.Planned, r.Broken)
	}
}

// TestOneCause has one early commit that shows in two cells.
func TestOneCause(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepService(t, nil, "ledger", "commits-first", "--only", "offset_commit/after/kill", "--only", "ahead", "--parallel", "1")
	again := slices.DeleteFunc(slices.Clone(r.Cells), func(c result.CellResult) bool { return c.BrokeAgain == nil })
	if r.Broken != 2 || len(r.Findings) != 1 || len(again) != 1 {
		t.Errorf("%d cells break with %d findings, and %d ran again; want 2, 1 and 1", r.Broken, len(r.Findings), len(again))
	}
}

// TestFailedSweep wants the output of the program without its passwords, and no report that looks green.
func TestFailedSweep(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const print = `printf '\033[31mcannot reach postgres://app:tiger@db/billing as ana with hunter2\033[0m\n'; `
	const want = "\n  cannot reach postgres://app:***@db/billing as ana with ***\n"
	flags := func(report string) []string {
		return []string{"sweep", "--input", "orders=" + ordersFile(t), "--sasl", "ana:hunter2", "--report", report, "--", "sh", "-c"}
	}
	t.Run("the program fails", func(t *testing.T) {
		t.Parallel()
		junit := commandtest.WriteFile(t, "report.xml", "old")
		code, p := commandtest.Run(t, append(flags(junit), print+"exit 3")...)
		if report := readFile(t, junit); code != 2 || !strings.Contains(p.Stderr.String(), want) || !regexp.MustCompile(`<(failure|error)`).MatchString(report) ||
			strings.Contains(report, "tiger") || strings.Contains(report, "hunter2") {
			t.Errorf("exit code %d, and the report %s", code, report)
		}
	})
	t.Run("the user interrupts a long wait", func(t *testing.T) {
		t.Parallel()
		service(t, "", "")
		html := commandtest.WriteFile(t, "report.html", "old")
		report, read := jsonReport(t)
		p := commandtest.Start(t, nil, "", commandtest.Path(t), append(slices.Insert(flags(html), 1, report), print+"exec sleep 60")...)
		p.Find(t, &p.Stderr, `.+\n.+\n`) // the second line of progress says that the sweep still waits
		if _, err := os.Stat(html); err == nil {
			t.Error("the old report is still there")
		}
		if code := p.Signal(t, syscall.SIGINT); code != 1 || !strings.Contains(p.Stderr.String(), want) || !read().Interrupted || strings.Contains(readFile(t, html), "PASSED") {
			t.Errorf("exit code %d", code)
		}
	})
}

// TestPausedProcessEnds ends a sweep while an instance is paused behind a shell.
func TestPausedProcessEnds(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			temp := t.TempDir()
			processes := func(state string) int {
				all, err := exec.Command("ps", "-e", "-ww", "-o", "stat,args").Output()
				if err != nil {
					t.Fatal(err)
				}
				return len(regexp.MustCompile(`(?m)^ *`+state+`.* inbox `+regexp.QuoteMeta(temp)).FindAll(all, -1))
			}
			marker, mayWrite := sharedFile(t)
			line := `if [ $FENCEPOST_INSTANCE = 2 ]; then touch ` + marker + `; sleep 60; fi; "$@"; true`
			args := slices.Concat([]string{"sweep", "--only", "fetch/after/pause", mayWrite}, flagsOf(t, "inbox"), []string{"--", "sh", "-c", line, "sh"}, service(t, "inbox", "")[1:])
			p := commandtest.Start(t, []string{"TMPDIR=" + temp}, "", commandtest.Path(t), args...)
			commandtest.WaitUntil(t, "the second instance starts", func() bool { _, err := os.Stat(marker); return err == nil })
			if n := processes("T"); n != 2 {
				t.Fatalf("%d processes are stopped, want the shell and the service", n)
			}
			p.Signal(t, s)
			commandtest.WaitUntil(t, "no process is left", func() bool { return processes("[^Z]") == 0 })
		})
	}
}

// TestFaultsLeaveTime has a producer whose faults take longer together than its time limit.
func TestFaultsLeaveTime(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	service(t, "", "")
	send := fmt.Sprintf("for n in 1 2 3 4 5; do echo $n | %s -P -b $KAFKA_BOOTSTRAP_SERVERS -t out; done", commandtest.Kcat(t))
	code, _ := commandtest.Run(t, "sweep", "--only", "produce/after/delay/each", "--delay", "3s", "--timeout", "12s", "--", "sh", "-c", send)
	if code != 0 {
		t.Errorf("exit code %d", code)
	}
	send = "echo 1 | " + commandtest.Kcat(t) + " -P -b $KAFKA_BOOTSTRAP_SERVERS -t out"
	r := sweepCommand(t, nil, []string{"--only", "produce/before/drop/first", "--timeout", "8s"}, []string{"--", "sh", "-c", send})
	wantCells(t, r, 1, cell.Hung)
	if c := r.Cells[0]; !c.Breaks || len(c.Problems) != 1 || c.Problems[0].Verdict != "" {
		t.Errorf("want a program that hangs, and no missing record: %+v", c.Problems)
	}
}
