//go:build unix

package sweep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// correctPrograms are correct but unusual. Each must pass a whole sweep, so that every new cell meets it.
//
// A program never leaves this list, because it stands for users whose sweep passes. None may be FAILED.
// One that is UNDECIDED has the --allow that its report advises.
var correctPrograms = []struct {
	name    string
	tier    tier.Tier
	unusual string
	sweep   func(t *testing.T)
}{
	{"begins-again", tier.Default, "after an error it sends all records again, also the acknowledged ones", func(t *testing.T) {
		sweepProducer(t, exportFromStart, "at-least-once", nil, deliveryLimit)
	}},
	{"another-header", tier.Default, "a header counts the attempts, so a retry differs from the record that has failed", func(t *testing.T) {
		sweepProducer(t, exportWithAttemptHeader, "at-least-once", []string{"long-outage=undecided"}, deliveryLimit)
	}},
	{"dead-letter", tier.Default, "it writes a record that has timed out to another topic, and returns no error", func(t *testing.T) {
		sweepProducer(t, exportWithDeadLetters, "exactly-once", []string{"long-outage=undecided"}, deliveryLimit)
	}},
	{"heartbeats", tier.Default, "all its records are equal, so the next one looks like a retry", func(t *testing.T) {
		sweepProducer(t, sendHeartbeats, "exactly-once", nil, deliveryLimit)
	}},
	{"large-record", tier.Full, "it compresses 800 KB for each retry, with a backoff of 10 ms and no limit", sweepLargeRecord},

	{"position", tier.EndToEnd, "it has no group, and keeps its position in a file", func(t *testing.T) {
		wantServiceOutcomes(t, sweepService(t, nil, "position", ""), 9, blockedAtBadRecords)
	}},
	{"queue", tier.EndToEnd, "it is in a share group, and its next poll acknowledges its records", func(t *testing.T) {
		wantServiceOutcomes(t, sweepService(t, nil, "queue", ""), 12, blockedAtBadRecords)
	}},
	{"totals", tier.EndToEnd, "it never commits, and sums all its input again after each start", func(t *testing.T) {
		wantServiceOutcomes(t, sweepService(t, nil, "totals", ""), 14, map[string]cell.Outcome{resentCell: cell.Duplicated})
	}},
	{"stock", tier.EndToEnd, "the last order takes the last item, so one more order leaves none for it", func(t *testing.T) {
		// Only a UUID varies, so a copy of a record with a new id is a valid order.
		input := twelveRecords(t, `{"id": "5d1c70%02[1]d-8a3e-4b6f-9c27-41e0b7d3a9%02[1]d", "item": "lamp"}`)
		sweepWhole(t, "stock", input, withTables(t, "thresholds.sql"), "--forbid=blocked")
	}},
	{"meter", tier.Full, "it ignores old sequence numbers, so one record with a huge number hides all later ones", func(t *testing.T) {
		// Only numbers vary, so a copy of a record with other numbers is a valid reading of the same meter.
		input := twelveRecords(t, `{"meter": "hall", "seq": 10%02[1]d, "watts": 7%02[1]d5}`)
		sweepWhole(t, "meter", input, withTables(t, "thresholds.sql"), "--forbid=blocked")
	}},
	{"freezes", tier.Full, "a huge amount freezes an account, whose later records it then skips", func(t *testing.T) {
		sweepWhole(t, "freezes", bookings(t), withTables(t, "thresholds.sql"))
	}},
	{"sequence", tier.Full, "it drops repeats by its highest sequence number, which a dead letter raises, too", func(t *testing.T) {
		sweepWhole(t, "sequence", bookings(t), withTables(t, "thresholds.sql"))
	}},
	{"seats", tier.Full, "it builds a row for each seat, so a huge number takes all its memory", func(t *testing.T) {
		sweepWhole(t, "seats", bookings(t), withTables(t, "thresholds.sql"), "--forbid=blocked")
	}},
	{"prices", tier.Full, "its ids are numbers and it stores no text, so the copy of an old record brings an old price back", func(t *testing.T) {
		sweepWhole(t, "prices", prices(t), withTables(t, "thresholds.sql"), "--expect=at-least-once")
	}},
	{"audit", tier.Full, "it is a producer that repeats the record of one topic after a timeout", func(t *testing.T) {
		wantWholePass(t, sweepAudit(t, "--expect=audit=at-least-once", "--outage=25s")) // its other producer gives up only after five minutes
	}},
	{"loader", tier.Full, "it commits before its work, but starts from a position that it stores with its rows", func(t *testing.T) {
		sweepWhole(t, "loader", "--input=orders="+ordersFile(t), withTables(t, "schema.sql", "loader.sql"), "--ignore=progress")
	}},
	{"sql-defers", tier.Full, "some orders pass through its retry topic even without a fault", func(t *testing.T) {
		sweepWhole(t, "sql-defers", "--input=orders="+ordersFile(t), withTables(t, "schema.sql"), "--topic=later", "--expect=later=at-least-once",
			"--allow=unstorable=undecided")
	}},
	{"api-publications", tier.Full, "it never polls its outbox, and sends it only after a commit and at its start", func(t *testing.T) {
		sweepWhole(t, "api-publications", "--requests=../testdata/orders.http", "--env=PORT={port:web}", withTables(t, "api.sql"), "--allow=cut=stalled")
	}},
	{"transfer", tier.Full, "it ends by itself, and retries the commit of its transaction without its client's help", func(t *testing.T) {
		sweepWhole(t, "transfer")
	}},
	{"saga", tier.Full, "it drops a payment that comes before its order, because a reply never does", func(t *testing.T) {
		strict := []string{"--strict", "--forbid=undecided", "--forbid=moved", "--forbid=topic-order"}
		sweepWhole(t, "saga", slices.Concat(ordersAndPayments(t), strict, []string{withTables(t, "related.sql"), allowLateOrders})...)
	}},
	{"running-total", tier.Full, "each row has a total that depends on the order in which it reads two topics", func(t *testing.T) {
		sweepWhole(t, "running-total", append(ordersAndPayments(t), withTables(t, "related.sql"), "--forbid=topic-order")...)
	}},
	{"window-join", tier.Full, "it joins two topics by event time, so it finds fewer pairs if one topic comes after the other", func(t *testing.T) {
		sweepWhole(t, "window-join", append(ordersAndPayments(t), "--topic=invoices", "--expect=at-least-once", allowLateOrders, "--allow=pause=undecided")...)
	}},
	{"inventory", tier.Full, "a cancellation that fails is a dead letter, so the stock looks as if its order were booked twice", func(t *testing.T) {
		sweepWhole(t, "inventory", "--input=orders=../../internal/sweep/testdata/cancellations.jsonl", withTables(t, "inventory.sql"))
	}},
	{"confirmations", tier.Full, "it stamps its rows with the clock, and the events that it skips have a time in each second of a minute", func(t *testing.T) {
		sweepWhole(t, "confirmations", viewsAndPayments(t), withTables(t, "confirmations.sql"))
	}},
	{"api-cancels", tier.Full, "its requests cancel an order twice, and the second has an effect only without the first", func(t *testing.T) {
		sweepWhole(t, "api-cancels", "--requests=../testdata/cancel-twice.http", "--env=PORT={port:web}")
	}},
	{"last-window", tier.Full, "a timer writes its last windows, later than the runs without faults wait", func(t *testing.T) {
		// Any cell may last long enough to see those windows.
		sweepWhole(t, "last-window", bookings(t), withTables(t, "inventory.sql"), "--allow=undecided")
	}},
	{"review", tier.Full, "it sends a payment to a review if the risk service fails, a status that other orders have without faults", func(t *testing.T) {
		sweepWhole(t, "review", append(reviewFlags(t), allowLateOrders, "--allow=cut=undecided", "--allow=503=undecided")...)
	}},
	{"checkout", tier.Full, "one of its POSTs is a query, one has no id, and one counts once by its key", func(t *testing.T) {
		sweepWhole(t, "checkout", "--input=orders="+ordersFile(t), withTables(t, "schema.sql"), "--dependency=PAYMENTS_URL=stub", "--ignore=POST /risk/score")
	}},
	{"last-writer", tier.Full, "a column names the topic that has last changed its row, which a repeated write changes", func(t *testing.T) {
		sweepWhole(t, "last-writer", append(lastWriterFlags(t), "--allow=pause=unproven", "--allow=input/before/lag/first-in-payments=unproven")...)
	}},
	{"parcel-trail", tier.Full, "beside its status a row has the last event, and a table has the status before each event", func(t *testing.T) {
		answers := []string{"--allow=pause=undecided", "--allow=input/before/lag/first-in-placed=unproven", "--allow=input/before/lag/first-in-paid=unproven"}
		sweepWhole(t, "parcel-trail", slices.Concat(parcelFlags(t, hundreds), []string{"--forbid=lag"}, answers)...)
	}},
	{"holds", tier.Full, "a rejected row puts its account on hold, and the later records of that account wait for a replay", func(t *testing.T) {
		sweepWhole(t, "holds", "--input=orders=../../internal/sweep/testdata/entries.jsonl", withTables(t, "on_purpose.sql"), "--allow=unstorable=unproven")
	}},
	{"patient-join", tier.Full, "after a restart it waits five minutes for a topic that has no records left", func(t *testing.T) {
		sweepWhole(t, "patient-join", append(patientJoinFlags(t), "--timeout=30s", "--allow=kill=unproven")...)
	}},
	{"lucky-view", tier.Full, "it needs each order before its payment, the input has no keys, and the runs without faults agree by chance", func(t *testing.T) {
		sweepWhole(t, "lucky-view", append(keylessEvents(t), withTables(t, "related.sql"))...)
	}},
	{"status-row", tier.Full, "a row counts its work since its start, which looks like a total that a restart has lost", func(t *testing.T) {
		sweepWhole(t, "status-row", bookings(t), withTables(t, "bystanders.sql"), "--ignore=worker_status.handled")
	}},
	{"by-offset", tier.Full, "the key of its rows is their partition and offset, which a bad record shifts", func(t *testing.T) {
		sweepWhole(t, "by-offset", bookings(t), withTables(t, "bystanders.sql"), "--topic=orders:2")
	}},
	{"last-order", tier.Full, "one of its tables varies with two partitions, so only some cells get two", func(t *testing.T) {
		sweepWhole(t, "last-order", lastOrderFlags(t)...)
	}},
	{"receipts", tier.Full, "its relay sends an equal record again if it could not mark the row as sent", func(t *testing.T) {
		wantWholePass(t, sweepProcesses(t, []string{"intake", "receipts"}))
	}},
	{"two-steps", tier.Full, "it passes updates to itself without a key, through a topic that has one partition in production", func(t *testing.T) {
		flags := []string{"--input-key=item", "--topic=checked", "--expect=at-least-once", "--allow=*=undecided:prices"}
		sweepWhole(t, "two-steps", append(flags, prices(t), withTables(t, "thresholds.sql"))...)
	}},
	{"reads-back", tier.Full, "it ends by itself, and fails unless partition 0 has all its records", func(t *testing.T) {
		sweepWhole(t, "reads-back")
	}},
	{"copies-latest", tier.Full, "it sends only the latest record of each key, on a timer", func(t *testing.T) {
		wantWholePass(t, sweepCommand(t, nil, withOrders(12, "--input-key=customer", "--topic=latest", "--last=latest", "--expect=at-least-once")(t), pattern(t, "copies-latest")))
	}},
	{"uploads", tier.Full, "it uploads each poll as one body, also with a record that it cannot read", func(t *testing.T) {
		wantWholePass(t, sweepCommand(t, nil, withOrders(20, "--dependency=API=stub", "--calls=PUT /lake/*", "--expect=at-least-once")(t), pattern(t, "uploads")))
	}},
	{"steps", tier.Full, "it is in a group but never commits, reads several files in order, and polls a table", func(t *testing.T) {
		sweepWhole(t, "steps", append(ordersAndPayments(t), "--in-order", withTables(t, "related.sql"))...)
	}},
}

const allowLateOrders = "--allow=" + lateOrders + "=unproven"

// TestCorrectPrograms runs the long list before the other sweeps start. Some programs rely on their own timers: window-join really
// loses pairs if a busy machine delays one of its topics by 200 ms.
func TestCorrectPrograms(t *testing.T) {
	if !tier.Runs(tier.Full) {
		t.Parallel()
	}
	run, wait := lanes(t, wholeSweepsAtOnce)
	defer wait()
	for _, program := range correctPrograms {
		run(program.name, func(t *testing.T) {
			tier.Need(t, program.tier)
			t.Log("this program is correct, although", program.unusual)
			program.sweep(t)
		})
	}
}

// sweepWhole fails unless a design of ../service passes its sweep.
func sweepWhole(t *testing.T, design string, flags ...string) {
	t.Helper()
	wantWholePass(t, sweepCommand(t, nil, flags, service(t, design, "")))
}

func wantWholePass(t *testing.T, r result.Result) {
	t.Helper()
	outcomes := map[cell.Outcome]int{}
	for _, c := range r.Cells {
		outcomes[c.Outcome]++
		if c.Breaks {
			t.Errorf("%s: %s\n%s", c.Name(), c.Outcome, c.Report)
		}
	}
	t.Logf("%d cells: %v", len(r.Cells), outcomes)
	if !r.Passed() || outcomes[cell.ExactlyOnce] == 0 {
		t.Errorf("want a pass, with cells that are exactly once; the question is %+v, and the notes are %v", r.Question, r.Notes)
	}
}

// withTables returns the flag for a new database with the tables of some files in ../service.
func withTables(t *testing.T, files ...string) string {
	return "--dependency=DATABASE_URL=" + newDatabase(t, postgres.Get(t), files...)
}

// twelveRecords returns the flag for an input that has a format with the numbers 1 to 12.
func twelveRecords(t *testing.T, format string) string {
	var lines strings.Builder
	for n := 1; n <= 12; n++ {
		fmt.Fprintf(&lines, format+"\n", n)
	}
	return "--input=orders=" + commandtest.WriteFile(t, "orders.jsonl", lines.String())
}

// bookings returns the flag for the input of the designs that book.
func bookings(t *testing.T) string {
	var lines strings.Builder
	for n := 1; n <= 12; n++ {
		const format = `{"id": "o-%d", "customer": %q, "cents": %d, "seq": %d, "seats": %d}` + "\n"
		fmt.Fprintf(&lines, format, n, []string{"ada", "bo", "cem"}[n%3], 300+137*n, 100+n, 1+n%3)
	}
	return "--input=orders=" + commandtest.WriteFile(t, "orders.jsonl", lines.String())
}

// prices returns the flag for an input with three prices in a row for each item.
func prices(t *testing.T) string {
	var lines strings.Builder
	for n := range 12 {
		fmt.Fprintf(&lines, `{"event": "e-%d", "item": %d, "cents": %d}`+"\n", n, 7001+n/3, 4100+137*n)
	}
	return "--input=orders=" + commandtest.WriteFile(t, "orders.jsonl", lines.String())
}

func sweepAudit(t *testing.T, flags ...string) result.Result {
	const program = "../testdata/audit.py"
	if err := fixture.DependOn(program); err != nil {
		t.Fatal(err)
	}
	return sweepCommand(t, nil, append(flags, "--topic=orders", "--topic=audit"), []string{"--", "../../.cache/python/bin/python", program})
}
