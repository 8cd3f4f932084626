//go:build unix

package sweep_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// pattern returns the end of a command line that runs a program of testdata/patterns.py, such as "pool wrong".
func pattern(t *testing.T, program string) []string {
	t.Helper()
	if err := fixture.DependOn("testdata"); err != nil {
		t.Fatal(err)
	}
	python, err := filepath.Abs("../../.cache/orm/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	return append([]string{"--", python, "testdata/patterns.py"}, strings.Fields(program)...)
}

// patternTest runs a parallel subtest that sweeps a program. flags is called only if the subtest runs.
func patternTest(t *testing.T, program string, flags func(*testing.T) []string, check func(*testing.T, result.Result)) {
	t.Run(program, func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		check(t, sweepCommand(t, nil, flags(t), pattern(t, program)))
	})
}

// wantPatternError is patternTest for a sweep that stops before its first cell.
func wantPatternError(t *testing.T, program string, flags func(*testing.T) []string, isRight func(message string) bool) {
	t.Run(program, func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		if code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, flags(t), pattern(t, program))...); code != 2 || !isRight(p.Stderr.String()) {
			t.Errorf("exit code %d", code)
		}
	})
}

func withOrders(n int, flags ...string) func(*testing.T) []string {
	return func(t *testing.T) []string { return append([]string{"--input=orders=" + fileOfOrders(t, n)}, flags...) }
}

func withRequests(flags ...string) func(*testing.T) []string {
	return func(*testing.T) []string {
		return append([]string{"--requests=../testdata/orders.http", "--env=PORT={port:web}", "--topic=placed"}, flags...)
	}
}

func withPatternTables(flags func(*testing.T) []string) func(*testing.T) []string {
	const tables = `CREATE TABLE orders AS SELECT 'o-' || to_char(n, 'FM00') AS id, 'new' AS status FROM generate_series(1, 12) n;
		ALTER TABLE orders ADD PRIMARY KEY (id);
		CREATE TABLE sales (id text PRIMARY KEY);
		CREATE TABLE outbox (id serial PRIMARY KEY, payload text, status text DEFAULT 'NEW')`
	return func(t *testing.T) []string {
		return append(flags(t), "--dependency=DATABASE_URL="+postgres.Get(t).NewDatabase(t, tables))
	}
}

func finds(want problem) func(*testing.T, result.Result) {
	return func(t *testing.T, r result.Result) {
		if wantFinding(t, r, want); len(r.Findings) != 1 {
			t.Errorf("%d findings, want 1: %+v", len(r.Findings), r.Findings)
		}
	}
}

// doubts checks that a sweep is undecided because of a problem in its first cell.
func doubts(want problem) func(*testing.T, result.Result) {
	return func(t *testing.T, r result.Result) {
		if r.State() != result.Undecided {
			t.Fatalf("the sweep is %s (%s): %+v", r.State(), r.Error, r.Findings)
		}
		wantProblem(t, *r.Cell(&r.Findings[0]), want)
	}
}

func TestFirstRequest(t *testing.T) {
	t.Parallel()
	patternTest(t, "connects-late wrong", withRequests("--only=swap"), doubts(problem{outcome: cell.Lost, isUnproven: true, name: "POST /orders (line 3)"}))
	for _, program := range []string{"connects-late", "rewards"} {
		wantPatternError(t, program, withRequests("--topic=audit", "--only=swap"), func(message string) bool { return strings.Contains(message, "--only") })
	}
	risingBids := func(t *testing.T) []string {
		file := strings.Replace(readFile(t, "../testdata/orders.http"), "1250", "125", 1)
		return []string{"--requests=" + commandtest.WriteFile(t, "bids.http", file), "--env=PORT={port:web}", "--topic=placed", "--only=swap"}
	}
	patternTest(t, "raises-bid", risingBids, wantWholePass)
}

func TestPolledRecordsAreThrownAway(t *testing.T) {
	t.Parallel()
	flags := withOrders(50, "--expect=at-least-once", "--only=join", "--timeout=50s")
	patternTest(t, "restores wrong", flags, finds(problem{outcome: cell.Lost}))
	patternTest(t, "restores", flags, doubts(problem{outcome: cell.Stalled}))
}

func TestDeadProducer(t *testing.T) {
	t.Parallel()
	flags := withOrders(12, "--expect=at-least-once", "--only=dead-producer")
	patternTest(t, "retries-sends", flags, wantWholePass)
	patternTest(t, "retries-sends wrong", withOrders(12, "--expect=at-least-once", "--only=dead-producer", "--allow=fatal=stalled"), func(t *testing.T, r result.Result) {
		if wantCell(t, r, "produce/before/dead-producer/first", cell.Stalled); !r.Passed() {
			t.Errorf("--allow fatal=stalled does not cover the cell: %+v", r.Question)
		}
	})
}

func TestRecordAfterCommitIsOvertaken(t *testing.T) {
	t.Parallel()
	flags := withOrders(50, "--dependency=API=stub", "--calls=POST /invoices", "--expect=at-least-once", "--only=overtaken")
	patternTest(t, "pool wrong", flags, finds(problem{outcome: cell.Lost, mistake: cause.CommitsEarly, records: 1}))
	patternTest(t, "pool", flags, wantWholePass)
}

func TestRepeatAtRebalanceIsNoted(t *testing.T) {
	t.Parallel()
	patternTest(t, "commits-on-timer", withOrders(12, "--only=offset_commit/before/kill", "--only=rebalance"), func(t *testing.T, r result.Result) {
		if r.Broken != 2 || !slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == note.Rebalance }) {
			t.Errorf("%d cells break, and the notes are %+v", r.Broken, r.Notes)
		}
	})
}

func TestLostCallToOnlyRoute(t *testing.T) {
	t.Parallel()
	patternTest(t, "commits-first", withOrders(4, "--dependency=API=stub", "--only=offset_commit/after/kill"), finds(problem{outcome: cell.Lost, sink: "PUT /invoices/*"}))
	patternTest(t, "scores", withOrders(4, "--dependency=API=stub", "--only=503"), func(t *testing.T, r result.Result) {
		if doubts(problem{outcome: cell.Lost, isUnproven: true})(t, r); len(r.Question.Ignore) > 0 {
			t.Errorf("the question %+v would leave nothing to compare", r.Question)
		}
	})
}

// Chance decides whether the runs without faults already disagree, and whether a fault changes which records the program skips.
func TestOutputThatDependsOnPace(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for name, c := range map[string]struct {
		flags  []string
		advice string
	}{
		"a topic": {[]string{"--topic=latest", "--only=produce/*/kill"}, "--last latest"},
		"calls":   {[]string{"--dependency=API=stub", "--calls=PUT /latest/*", "--only=API/after/kill", "--only=503"}, "PUT /latest/*"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flags := withOrders(12, "--input-key=customer", "--expect=at-least-once")(t)
			code, p := commandtest.Run(t, slices.Concat([]string{"sweep"}, flags, c.flags, pattern(t, "copies-latest"))...)
			if t.Log("exit code", code); code == 1 || code != 0 && !strings.Contains(p.Stdout.String()+p.Stderr.String(), c.advice) {
				t.Errorf("want a pass, or a doubt that names %s", c.advice)
			}
		})
	}
}

func TestBodyOfJSONLines(t *testing.T) {
	t.Parallel()
	patternTest(t, "uploads", withOrders(20, "--dependency=API=stub", "--calls=PUT /lake/*", "--only=garbage"), func(t *testing.T, r result.Result) {
		wantWholePass(t, r)
		if !slices.ContainsFunc(r.Compared, func(s compare.Sink) bool { return s.Records == 20 && slices.Contains(s.Fields, "value.cents") }) {
			t.Errorf("the sweep has compared %+v, want the fields of 20 lines", r.Compared)
		}
	})
}

func TestBodyWithHeaderLine(t *testing.T) {
	t.Parallel()
	flags := withOrders(20, "--dependency=API=stub", "--calls=PUT /lake/*", "--expect=at-least-once", "--only=API/after/kill")
	patternTest(t, "uploads with-header", flags, func(t *testing.T, r result.Result) {
		if wantCells(t, r, 1, cell.Duplicated); !r.Passed() {
			t.Errorf("the sweep is %s: %+v", r.State(), r.Findings)
		}
	})
}

func TestCausesOfPatterns(t *testing.T) {
	t.Parallel()
	patternTest(t, "responds-early", withRequests("--topic=audit", "--only=produce/before/kill", "--only=fatal"), finds(problem{outcome: cell.Lost, mistake: cause.RespondsEarly}))
	withRedis := func(t *testing.T) []string {
		return withOrders(12, "--only=produce/before/fatal", "--dependency=REDIS_URL="+servertest.Redis(t))(t)
	}
	patternTest(t, "locks", withPatternTables(withRedis), finds(problem{outcome: cell.Lost, mistake: cause.MarksBeforeWork, data: data{"UPDATE orders"}}))
	patternTest(t, "claims", withPatternTables(withRequests("--only=produce/after/kill")), finds(problem{outcome: cell.WrongValue, mistake: cause.RelayDrops, data: data{"SKIP LOCKED"}}))
	patternTest(t, "shares-outbox", withPatternTables(withOrders(12, "--topic=placed", "--only=join")), finds(problem{outcome: cell.Duplicated, mistake: cause.SharesOutbox}))
	wantPatternError(t, "hangs", withOrders(12, "--topic=orders:1", "--topic=invoices:1"), func(message string) bool { return !strings.Contains(message, "{port}") })
}
