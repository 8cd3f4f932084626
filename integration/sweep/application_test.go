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
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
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
	beginsLate := problem{outcome: cell.Lost, mistake: cause.BeginsLate, name: "POST /orders (line 3)", data: data{"201", "auto.offset.reset=earliest"}}
	for _, c := range []struct {
		application
		bug, cell string
		want      problem
		quick     bool
	}{
		{forwarding, "buffers", "produce/before/kill", problem{outcome: cell.Lost, mistake: cause.RespondsEarly, sink: "orders", name: "POST /orders (line 9)", data: data{"202"}}, !quick},
		{forwarding, "ignores-error", "produce/before/fatal", problem{outcome: cell.Lost, mistake: cause.RespondsEarly, data: data{"202"}}, !quick},
		{withOutbox, "commits-first", "produce/before/kill", problem{outcome: cell.HalfDone, mistake: cause.WritesApart, sink: "orders"}, quick},
		{withOutbox, "sends-first", "DATABASE_URL/before/cut", problem{outcome: cell.HalfDone, mistake: cause.WritesApart, sink: "orders", data: data{"503"}}, !quick},
		{withOutbox, "deletes-at-shutdown", "sigterm", problem{outcome: cell.Lost, mistake: cause.RelayDrops, data: data{"201"}}, !quick},
		{application{"api-publications", "orders.http"}, "forgets-at-start", "produce/before/kill", problem{outcome: cell.HalfDone, mistake: cause.RelayDrops}, !quick},
		{withKeys, "key-after", "DATABASE_URL/after/kill/POST-orders.insert-orders", problem{outcome: cell.Duplicated, mistake: cause.WeakKey, sink: "orders", data: data{"201"}}, !quick},
		{withKeys, "key-before", "DATABASE_URL/after/kill/POST-orders.insert-idempotency_keys", problem{outcome: cell.Lost, mistake: cause.WeakKey, data: data{"201"}}, !quick},
		{withKeys, "checks-first", "twice", problem{outcome: cell.Duplicated, mistake: cause.WeakKey}, !quick},
		{withLogin, "commits-first", "produce/before/kill/POST-orders-id-pay", problem{outcome: cell.HalfDone, sink: "payments", name: "POST /orders/{id}/pay (line 30)"}, !quick},
		{accepting, "in-memory", "DATABASE_URL/before/kill/POST-orders.insert-orders", problem{outcome: cell.Lost, mistake: cause.RespondsEarly, data: data{"202"}}, !quick},
		{threeProcesses, "books-again", "relay:produce/after/kill", problem{outcome: cell.Duplicated, mistake: cause.RepeatsWork, sink: "ledger", process: "worker", data: data{"relay"}}, quick},
		{threeProcesses, "marks-first", "worker:DATABASE_URL/after/kill/POST-orders.insert-inbox", problem{outcome: cell.Lost, mistake: cause.MarksBeforeWork, sink: "ledger"}, !quick},
		{threeProcesses, "books-in-parts", "worker:DATABASE_URL/after/kill/POST-orders.insert-ledger*", problem{outcome: cell.Lost, mistake: cause.MarksBeforeWork, sink: "ledger", records: 1}, !quick},
		{threeProcesses, "checks-then-books", "worker:pause", problem{outcome: cell.Duplicated, mistake: cause.RepeatsWork, sink: "ledger", process: "worker"}, quick},
		{threeProcesses, "retries-from-memory", "worker:DATABASE_URL/before/cut", problem{outcome: cell.Lost, mistake: cause.CommitsEarly, sink: "inbox", data: data{"ledger"}}, !quick},
		{threeProcesses, "latest", "worker:fetch/after/kill/first", beginsLate, !quick},
		{threeProcesses, "latest", "worker:backlog", beginsLate, !quick},
		{threeProcesses, "drops-batch", "worker:garbage", problem{outcome: cell.Lost, mistake: cause.DropsBatch, process: "worker"}, !quick},
		{threeProcesses, "gives-up", "worker:outage", problem{outcome: cell.Lost, mistake: cause.CommitsEarly, process: "worker"}, !quick},
		{threeProcesses, "no-group", "worker:DATABASE_URL/before/kill", problem{outcome: cell.Lost, mistake: cause.BeginsLate}, !quick},
	} {
		t.Run(c.application.String()+"/"+c.bug, func(t *testing.T) {
			if c.application == forwarding {
				skipOnMySQL(t, server)
			}
			if !c.quick {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			wantFinding(t, sweepCommand(t, nil, []string{"--only", c.cell}, c.args(t, server, c.bug)), c.want)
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
	r := sweepCommand(t, nil, []string{"--only", "produce/before/kill/POST-orders-id-cancel"}, args)
	wantFinding(t, r, problem{outcome: cell.HalfDone, sink: "cancellations", data: data{"orders"}})
}

// TestApplicationAtBadEvent has a worker that exits at an event which it cannot read.
func TestApplicationAtBadEvent(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationAtBadEvent(t, postgres.Get(t))
}

func testApplicationAtBadEvent(t *testing.T, server sqlServer) {
	r := sweepCommand(t, nil, []string{"--only", "garbage"}, threeProcesses.args(t, server, "stops-at-bad-event"))
	if len(r.Cells) != 1 || r.Cells[0].Name() != "worker:input/before/garbage/POST-orders" || r.Cells[0].Outcome != cell.Blocked || !hasNote(r, note.Blocked) {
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
	wantFinding(t, r, problem{outcome: cell.WrongValue, sink: "effects", direction: tooHigh, data: data{"total", "6985", "6155"}})
}

func TestApplicationWithAcks1(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	r := sweepCommand(t, nil, []string{"--only", "lose"}, forwarding.args(t, nil, "acks-1"))
	wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.WeakAcks, data: data{"202", "acks=all", "--allow lose"}})
	flags := []string{"--brokers", "3", "--only", "lose"}
	wantFinding(t, sweepCommand(t, nil, flags, forwarding.args(t, nil, "acks-1")), problem{outcome: cell.Lost, mistake: cause.WeakAcks, data: data{"202", "acks=all"}})
	wantExactlyOnce(t, sweepCommand(t, nil, flags, forwarding.args(t, nil, "")))
}

// TestRightApplications runs a few cells of the corrected programs. In the weekly tier it runs five whole sweeps of each.
func TestRightApplications(t *testing.T) {
	t.Parallel()
	testRightApplications(t, postgres.Get(t))
}

func testRightApplications(t *testing.T, server sqlServer) {
	for a, quickCells := range map[application]string{
		forwarding: "", withOutbox: "", withKeys: "", accepting: "", withLogin: "DATABASE_URL/*/kill/POST-orders.insert-orders", threeProcesses: "worker:offset_commit",
	} {
		t.Run(a.String(), func(t *testing.T) {
			if a == forwarding {
				skipOnMySQL(t, server)
			}
			sweeps, flags := repeats(server, 5), []string{}
			if quickCells == "" {
				tier.Need(t, tier.Weekly)
			}
			if !tier.Runs(tier.Weekly) { // a whole sweep takes the machine for its own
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
		if wantExactlyOnce(t, r); !hasNote(r, note.Repeated) {
			t.Errorf("the notes are %v", r.Notes)
		}
	})
	t.Run("unless its topic is exactly once", func(t *testing.T) {
		wantFinding(t, sweep(t, "--only", "produce/after/kill", "--expect", "orders=exactly-once"), problem{outcome: cell.Duplicated, mistake: cause.Resends, sink: "orders"})
	})
	t.Run("--retry", func(t *testing.T) {
		wantFinding(t, sweep(t, "--only", "DATABASE_URL/after/cut/POST-orders.insert-orders", "--retry"), problem{outcome: cell.Duplicated, mistake: cause.WeakKey, data: data{"Idempotency-Key"}})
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
	t.Parallel()
	pg, address := postgres.Get(t), freeAddress(t)
	args := threeProcesses.args(t, pg, "books-again")
	args[1], args[3] = requestsTo(t, address, oneOrder), "PORT="+address[strings.LastIndex(address, ":")+1:]
	r, p := sweepProcess(t, nil, []string{"--listen", freeAddress(t), "--only", "produce/after/kill"}, args)
	wantFinding(t, r, problem{outcome: cell.Duplicated})
	if r.Cells[0].Process != "" || !strings.Contains(p.Stderr.String(), "--listen") {
		t.Error("the sweep does not say that it cannot tell the processes apart")
	}
	r, p = sweepProcess(t, nil, []string{"--only", "api:kill"}, args)
	if wantExactlyOnce(t, r); r.Parallel != 1 || !strings.Contains(p.Stderr.String(), address) {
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
