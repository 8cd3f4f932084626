//go:build unix

package sweep_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// An application is a design of service/api*.go with its requests.
type application struct{ design, requests string }

var (
	forwarding     = application{"api-forward", "orders.http"}
	withOutbox     = application{"api", "orders.http"}
	withKeys       = application{"api", "orders-with-key.http"}
	withLogin      = application{"api", "orders-with-login.http"}
	accepting      = application{"api-accept", "orders.http"}
	threeProcesses = application{"api-worker", "orders.http"}
)

func (a application) String() string { return a.design + "/" + strings.TrimSuffix(a.requests, ".http") }

// args returns the flags and the command of a sweep.
func (a application) args(t *testing.T, server sqlServer, bug string) []string {
	args := []string{"--requests", "../testdata/" + a.requests, "--env", "PORT={port:web}"}
	if a != forwarding {
		args = append(args, "--dependency", "DATABASE_URL="+newDatabase(t, server, "api.sql"))
	}
	if a != threeProcesses {
		return append(args, service(t, a.design, bug)...)
	}
	line := func(design, bug string) string { return strings.Join(service(t, design, bug)[1:], " ") }
	return append(args, "--process", "api="+line("api-alone", ""), "--process", "relay="+line("api-relay", ""), "--process", "worker="+line(a.design, bug))
}

// TestApplicationBugs runs each bug in the cell that is there to find it.
func TestApplicationBugs(t *testing.T) {
	t.Parallel()
	testApplicationBugs(t, postgres.Get(t))
}

func testApplicationBugs(t *testing.T, server sqlServer) {
	const quick = true // it also runs in the end-to-end tier
	for _, c := range []struct {
		application
		bug, cell string
		outcome   cell.Outcome
		words     []string
		quick     bool
	}{
		{forwarding, "buffers", "produce/before/kill", cell.Lost, []string{`POST /orders (line 9) got 202, but it is not in topic "orders"`, "only after the broker has acknowledged"}, !quick},
		{forwarding, "ignores-error", "produce/before/fatal", cell.Lost, []string{"got 202", "with an error if the send has failed"}, !quick},
		{withOutbox, "commits-first", "produce/before/kill", cell.HalfDone, []string{`got no response. It is in table "orders", and not in topic "orders"`, "outbox"}, quick},
		{withOutbox, "sends-first", "DATABASE_URL/before/cut", cell.HalfDone, []string{`got 503. It is in topic "orders", and not in table "orders"`, "outbox"}, !quick},
		{withOutbox, "deletes-at-shutdown", "sigterm", cell.Lost, []string{"got 201", "only after the broker has acknowledged its record"}, !quick},
		{application{"api-publications", "orders.http"}, "forgets-at-start", "produce/before/kill", cell.HalfDone, []string{"let the relay mark or delete a row"}, !quick},
		{withKeys, "key-after", "DATABASE_URL/after/kill/POST-orders.1", cell.Duplicated, []string{`got 201 after a retry, and it is more than once in table "orders"`, "in the same transaction"}, !quick},
		{withKeys, "key-before", "DATABASE_URL/after/kill/POST-orders.1", cell.Lost, []string{"got 201 after a retry", "in the same transaction"}, !quick},
		{withKeys, "checks-first", "twice", cell.Duplicated, []string{"twice at once", "unique constraint"}, !quick},
		{withLogin, "commits-first", "produce/before/kill/POST-orders-id-pay", cell.HalfDone, []string{"POST /orders/{id}/pay (line 30)", `not in topic "payments"`}, !quick},
		{accepting, "in-memory", "DATABASE_URL/before/kill/POST-orders.1", cell.Lost, []string{"got 202", "dies with the process"}, !quick},
		{threeProcesses, "books-again", "relay:produce/after/kill", cell.Duplicated,
			[]string{`more than once in table "ledger": relay was killed after a Produce`, `without faults worker writes to table "ledger"`, "idempotent"}, quick},
		{threeProcesses, "marks-first", "worker:DATABASE_URL/after/kill/POST-orders.1", cell.Lost, []string{`not in table "ledger"`, "came again and was skipped"}, !quick},
		{threeProcesses, "books-in-parts", "worker:DATABASE_URL/after/kill/POST-orders.1", cell.Lost, []string{`lacks 1 of its 2 in table "ledger"`, "same transaction as all of its work"}, !quick},
		{threeProcesses, "checks-then-books", "worker:pause", cell.Duplicated, []string{`more than once in table "ledger": worker was paused`, "a unique key"}, quick},
		{threeProcesses, "retries-from-memory", "worker:DATABASE_URL/before/cut", cell.Lost, []string{`not in table "inbox" or table "ledger"`, "only its memory could have the request"}, !quick},
		{threeProcesses, "latest", "worker:fetch/after/kill/first", cell.Lost, []string{"POST /orders (line 3) got 201", "auto.offset.reset=earliest"}, !quick},
		{threeProcesses, "latest", "worker:backlog", cell.Lost, []string{"POST /orders (line 3) got 201", "auto.offset.reset=earliest"}, !quick},
		{threeProcesses, "drops-batch", "worker:garbage", cell.Lost, []string{"worker got a record that cannot be read", "each record on its own"}, !quick},
		{threeProcesses, "gives-up", "worker:outage", cell.Lost, []string{"an outage began for worker", "with a backoff"}, !quick},
		{threeProcesses, "no-group", "worker:DATABASE_URL/before/kill", cell.Lost, []string{"give the consumer a group"}, !quick},
	} {
		t.Run(c.application.String()+"/"+c.bug, func(t *testing.T) {
			if c.application == forwarding {
				skipOnMySQL(t, server)
			}
			if !c.quick {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			wantFinding(t, sweepCommand(t, nil, []string{"--only", c.cell}, c.args(t, server, c.bug)), c.outcome, c.words...)
		})
	}
}

// TestOutboxThatNeedsRestart has an API that leaves a row in its outbox after a failed send. The sweep's kill cures that, so a run without it has to follow.
func TestOutboxThatNeedsRestart(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	args := application{"api-publications", "orders.http"}.args(t, postgres.Get(t), "stalls")
	wantCells(t, sweepCommand(t, nil, []string{"--only", "produce/before/fatal"}, args), 1, cell.Stalled)
}

// TestApplicationThatCancels has a route that writes the status cancelled, which is no sign that the application has given up.
func TestApplicationThatCancels(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationThatCancels(t, postgres.Get(t))
}

func testApplicationThatCancels(t *testing.T, server sqlServer) {
	args := application{"api", "orders-with-cancel.http"}.args(t, server, "commits-first")
	r := sweepCommand(t, nil, []string{"--only", "produce/before/kill/POST-orders-id-cancel", "--only", "end_txn"}, args)
	wantFinding(t, r, cell.HalfDone, `It is in table "orders", and not in topic "cancellations"`)
	if !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.What == "--only end_txn" }) {
		t.Errorf("the report does not name the pattern without a cell: %v", r.NotTried)
	}
}

// TestApplicationAtBadEvent has a worker that exits at an event which it cannot read.
func TestApplicationAtBadEvent(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationAtBadEvent(t, postgres.Get(t))
}

func testApplicationAtBadEvent(t *testing.T, server sqlServer) {
	r := sweepCommand(t, nil, []string{"--only", "garbage"}, threeProcesses.args(t, server, "stops-at-bad-event"))
	isBlocked := func(n note.Note) bool { return n.Name == "blocked" }
	if len(r.Cells) != 1 || r.Cells[0].Name() != "worker:input/before/garbage/POST-orders" || r.Cells[0].Outcome != cell.Blocked || !slices.ContainsFunc(r.Notes, isBlocked) {
		t.Errorf("want one cell that is blocked, and that note: %+v %v", r.Cells, r.Notes)
	}
}

// TestApplicationWithCounter has a worker whose only effect is a sum, which --effects prints.
func TestApplicationWithCounter(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithCounter(t, postgres.Get(t))
}

func testApplicationWithCounter(t *testing.T, server sqlServer) {
	const query = `"select 'total', coalesce(sum(cents), 0) from ledger"`
	effects := []string{"--effects", "psql -Atc " + query + " {DATABASE_URL}"}
	if isMySQL(server) {
		client := servertest.Find(t, "mariadb", "mariadb-client") + " --no-defaults -h {DATABASE_URL.host} -P {DATABASE_URL.port} -u " + servertest.User + " -p" + servertest.Password
		effects = []string{"--effects", client + " -Ne " + query + " {DATABASE_URL.database}"}
	}
	flags := append(effects, "--only", "worker:offset_commit/before/kill", "--ignore", "ledger")
	r := sweepCommand(t, nil, flags, threeProcesses.args(t, server, "books-again"))
	wantFinding(t, r, cell.WrongValue, `word 2 of the line with "total" in --effects is 6985, and 6155 without faults`, "probably a counter was changed twice")
}

func TestApplicationWithAcks1(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	wantFinding(t, sweepCommand(t, nil, []string{"--only", "lose"}, forwarding.args(t, nil, "acks-1")), cell.Lost, "got 202", "use acks=all", "--allow lose")
	flags := []string{"--brokers", "3", "--only", "lose"}
	wantFinding(t, sweepCommand(t, nil, flags, forwarding.args(t, nil, "acks-1")), cell.Lost, "got 202", "use acks=all")
	wantExactlyOnce(t, sweepCommand(t, nil, flags, forwarding.args(t, nil, "")))
}

// TestRightApplications runs a few cells of the corrected programs. In the full tier it runs five whole sweeps of each.
func TestRightApplications(t *testing.T) {
	t.Parallel()
	testRightApplications(t, postgres.Get(t))
}

func testRightApplications(t *testing.T, server sqlServer) {
	for a, quickCells := range map[application]string{
		forwarding: "", withOutbox: "", withKeys: "", accepting: "", withLogin: "DATABASE_URL/*/kill/POST-orders.1", threeProcesses: "worker:offset_commit",
	} {
		t.Run(a.String(), func(t *testing.T) {
			if a == forwarding {
				skipOnMySQL(t, server)
			}
			sweeps, flags := repeats(server, 5), []string{}
			if quickCells == "" {
				tier.Need(t, tier.Full)
			}
			if !tier.Runs(tier.Full) { // a whole sweep takes the machine for its own
				t.Parallel()
				sweeps, flags = 1, []string{"--only", quickCells}
			}
			for range sweeps {
				wantExactlyOnce(t, sweepCommand(t, nil, flags, a.args(t, server, "")))
			}
		})
	}
}

func wantExactlyOnce(t *testing.T, r result.Result) {
	t.Helper()
	for _, c := range r.Cells {
		if c.Outcome != cell.ExactlyOnce {
			t.Errorf("%s: %s\n%s", c.Name(), c.Outcome, c.Report)
		}
	}
	if len(r.Cells) == 0 || !r.Passed() {
		t.Errorf("%d of %d cells break", r.Broken, len(r.Cells))
	}
	t.Logf("%d cells, %.0f s", len(r.Cells), r.Seconds)
}

// TestApplicationPromises runs one cell in which a relay sends a record again, and one in which a caller retries without a key.
func TestApplicationPromises(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationPromises(t, postgres.Get(t))
}

func testApplicationPromises(t *testing.T, server sqlServer) {
	sweep := func(t *testing.T, flags ...string) result.Result {
		t.Parallel()
		return sweepCommand(t, nil, flags, withOutbox.args(t, server, ""))
	}
	t.Run("a repeated record is a note", func(t *testing.T) {
		r := sweep(t, "--only", "produce/after/kill")
		if wantExactlyOnce(t, r); !slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == "repeated" }) {
			t.Errorf("the notes are %v", r.Notes)
		}
	})
	t.Run("unless its topic is exactly once", func(t *testing.T) {
		wantFinding(t, sweep(t, "--only", "produce/after/kill", "--expect", "orders=exactly-once"), cell.Duplicated, `more than once in topic "orders"`)
	})
	t.Run("--retry", func(t *testing.T) {
		wantFinding(t, sweep(t, "--only", "DATABASE_URL/after/cut/POST-orders.1", "--retry"), cell.Duplicated, "after a retry", "let callers send an Idempotency-Key")
	})
}

// TestApplicationThatIsBroken has a worker that reads a topic which nobody writes.
func TestApplicationThatIsBroken(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationThatIsBroken(t, postgres.Get(t))
}

func testApplicationThatIsBroken(t *testing.T, server sqlServer) {
	for name, c := range map[string]struct {
		worker string
		notes  []string
	}{
		"another topic": {worker: "SUFFIX=run ", notes: []string{"idle", "empty-topic"}},
		"none":          {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := threeProcesses.args(t, server, "")
			args[len(args)-1] = strings.Replace(args[len(args)-1], "worker=", "worker="+c.worker, 1)
			var notes []string
			for _, n := range sweepCommand(t, nil, []string{"--list"}, args).Notes {
				notes = append(notes, n.Name)
			}
			if !slices.Equal(notes, c.notes) {
				t.Errorf("the notes are %q, want %q", notes, c.notes)
			}
		})
	}
}

func freeAddress(t *testing.T) string { return "127.0.0.1:" + servertest.FreePort(t) }

func requestsTo(t *testing.T, address, body string) string {
	return commandtest.WriteFile(t, "orders.http", fmt.Sprintf("POST http://%s/orders\nAuthorization: Bearer s3cret-t0ken\n\n%s\n", address, body))
}

const oneOrder = `{"ref": "o-01", "cents": 1}`

// TestApplicationAtFixedAddress has a port in its URLs, and the broker's address in its settings.
func TestApplicationAtFixedAddress(t *testing.T) {
	tier.Need(t, tier.Full)
	pg, address := postgres.Get(t), freeAddress(t)
	args := threeProcesses.args(t, pg, "books-again")
	args[1], args[3] = requestsTo(t, address, oneOrder), "PORT="+address[strings.LastIndex(address, ":")+1:]
	r, p := sweepProcess(t, nil, []string{"--listen", freeAddress(t), "--only", "produce/after/kill"}, args)
	wantFinding(t, r, cell.Duplicated, "the program was killed after a Produce")
	if !strings.Contains(p.Stderr.String(), "killed and started together") {
		t.Error("the sweep does not say that it cannot tell the processes apart")
	}
	r, p = sweepProcess(t, nil, []string{"--only", "api:kill"}, args)
	if wantExactlyOnce(t, r); r.Parallel != 1 || !strings.Contains(p.Stderr.String(), "one run at a time, because of the fixed address "+address) {
		t.Errorf("%d runs at a time", r.Parallel)
	}
}

// TestApplicationErrors has the mistakes that end a sweep before its first cell. None sends a request to a server of the user, or shows a token.
func TestApplicationErrors(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	users := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	t.Cleanup(users.Close)
	own, api := requestsTo(t, "127.0.0.1:{port:web}", oneOrder), service(t, "api-forward", "")
	line, port := strings.Join(api[1:], " "), []string{"--env", "PORT={port:web}"}
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"a port in use":       {slices.Concat([]string{"--requests", requestsTo(t, users.Listener.Addr().String(), oneOrder)}, api), "something listens at"},
		"another host":        {slices.Concat([]string{"--requests", requestsTo(t, "staging.invalid", oneOrder)}, api), "orders.http:1: "},
		"a port that is lost": {slices.Concat([]string{"--requests", own}, api), "does not get that port: add --env 'PORT={port:web}'"},
		"a fixed port in parallel": {
			slices.Concat([]string{"--requests", requestsTo(t, users.Listener.Addr().String(), oneOrder), "--parallel", "2"}, api), "allows only one run at a time",
		},
		"no good response":    {slices.Concat([]string{"--requests", requestsTo(t, "127.0.0.1:{port:web}", "{}")}, port, api), "POST /orders (line 1) got 400: invalid request"},
		"a process that ends": {slices.Concat([]string{"--requests", own, "--process", "api=" + line, "--process", "migrate=API_KEY='s3cret 2' printenv API_KEY; echo s3cret-t0ken"}, port), "migrate ended with exit code 0"},
		"an exit among noise": {
			slices.Concat([]string{"--requests", own, "--process", "api=(sleep 0.1; yes | head -n 50; echo >{dir}/up) & " + line, "--process",
				"worker=[ -e {dir}/said ] || echo no such table; echo >{dir}/said; until [ -e {dir}/up ]; do sleep 0.05; done; exit 3"}, port), "worker | no such table",
		},
		"another broker": {
			slices.Concat([]string{"--requests", own, "--timeout", "2s", "--process", "api=echo cannot connect to localhost:9092; sleep 60"}, port), "has not connected to the broker, and its output names localhost:9092",
		},
		"an exit without a broker": {slices.Concat([]string{"--requests", own, "--process", "api=echo cannot connect to localhost:9092; exit 1"}, port), "use --env 'NAME={brokers}'"},
		"an unknown process":       {slices.Concat([]string{"--requests", own, "--process", "api=" + line, "--only", "apo:kill"}, port), "such as produce/after/kill/POST-orders, also after api:"},
		"input, too":               {slices.Concat([]string{"--requests", own, "--input", "orders=" + ordersFile(t)}, port, api), "exclude each other"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, p := commandtest.Run(t, append([]string{"sweep"}, c.args...)...)
			if output := p.Stdout.String() + p.Stderr.String(); code != 2 || !strings.Contains(output, c.want) || strings.Contains(output, "s3cret") || requests.Load() > 0 {
				t.Errorf("exit code %d after %d requests to the user's server; want 2 and %q", code, requests.Load(), c.want)
			}
		})
	}
}
