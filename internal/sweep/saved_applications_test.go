package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// This file has saved sweeps of applications. The outcomes are those that integration/sweep wants of the same programs.

const (
	plainOrders = "orders.http"
	withKeys    = "orders-with-key.http"
	ofItems     = "orders-of-items.http"
)

func TestSavedApplicationLosses(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Lost, []recordedSweep{
		{design: "api-forward", bug: "buffers", requests: plainOrders, only: list{"produce/before/kill"}, says: list{`(line 9) got 202, but it is not in topic "orders"`, "only after the broker has acknowledged"}},
		{design: "api-forward", bug: "acks-1", requests: plainOrders, broker: threeBrokers, only: list{"lose"}, says: list{"got 202", "use acks=all"}},
		{design: "api", bug: "deletes-at-shutdown", requests: plainOrders, only: list{"sigterm"}, says: list{"got 201", "only after the broker has acknowledged its record"}},
		{design: "api", bug: "key-before", requests: withKeys, only: list{"DATABASE_URL/after/kill/POST-orders.1"}, says: list{"got 201 after a retry", "in the same transaction"}},
		{design: "api-accept", bug: "in-memory", requests: plainOrders, schema: "api.sql", only: list{"DATABASE_URL/before/kill/POST-orders.1"}, says: list{"got 202", "dies with the process"}},
		{design: "api-worker", bug: "books-in-parts", requests: plainOrders, only: list{"worker:DATABASE_URL/after/kill/POST-orders.1"}, says: list{`lacks 1 of its 2 in table "ledger"`, "same transaction as all of its work"}},
		{design: "api-worker", bug: "retries-from-memory", requests: plainOrders, only: list{"worker:DATABASE_URL/before/cut/POST-orders.1"}, says: list{`not in table "inbox" or table "ledger"`, "only its memory could have the request"}},
		{design: "api-worker", bug: "latest", requests: plainOrders, only: list{"worker:fetch/after/kill/first", "worker:backlog"}, says: list{"POST /orders (line 3) got 201", "auto.offset.reset=earliest"}},
		{design: "api-worker", bug: "drops-batch", requests: plainOrders, only: list{"worker:garbage"}, says: list{"worker got a record that cannot be read", "each record on its own"}},
		{design: "api-worker", bug: "gives-up", requests: plainOrders, only: list{"worker:outage"}, says: list{"an outage began for worker", "with a backoff"}},
		{design: "api-worker", bug: "no-group", requests: plainOrders, only: list{"worker:DATABASE_URL/before/kill/POST-orders.1"}, says: list{"give the consumer a group"}},
		withRelay("keeps-claims", "the sweep had moved outbox.locked back"),
		withRelay("claims-without-time", "is still claimed by a relay that has died"),
		{
			design: "read-model-api", requests: "amounts.http", schema: model, broker: topic("orders", 1), processes: list{"api=read-model-api", "worker=read-model commits-first"},
			only: list{"worker:offset_commit/after/kill/POST-orders@1"}, says: list{"a later one hides the damage"},
		},
	}))
}

// withRelay returns the sweep of an API whose relay claims the rows of an outbox, and is killed before it sends one.
func withRelay(bug string, says ...string) recordedSweep {
	return recordedSweep{
		design: "api-leases", bug: bug, processes: list{"api=api-alone", "relay=api-leases " + bug}, requests: plainOrders, schema: "api.sql api_leases.sql",
		broker: topic("orders", 1), only: list{"relay:produce/before/kill"}, outcome: cell.ExactlyOnce, says: says,
	}
}

func TestSavedApplications(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{
		{design: "api", bug: "sends-first", requests: plainOrders, only: list{"DATABASE_URL/before/cut/POST-orders.1"}, outcome: cell.HalfDone, says: list{`got 503. It is in topic "orders", and not in table "orders"`, "outbox"}},
		{design: "api-publications", bug: "forgets-at-start", requests: plainOrders, schema: "api.sql", only: list{"produce/before/kill"}, outcome: cell.HalfDone, says: list{"let the relay mark or delete a row"}},
		{design: "api", bug: "checks-first", requests: withKeys, only: list{"twice"}, outcome: cell.Duplicated, says: list{"twice at once", "unique constraint"}},
		{
			design: "api", as: "api-retried", requests: plainOrders, with: func(p *spec.Program) { p.Retry = true }, only: list{"DATABASE_URL/after/cut/POST-orders.1"},
			outcome: cell.Duplicated, says: list{"after a retry", "let callers send an Idempotency-Key"},
		},
		{design: "api-worker", bug: "checks-then-books", requests: plainOrders, only: list{"worker:pause"}, outcome: cell.Duplicated, says: list{`more than once in table "ledger": worker was paused`, "a unique key"}},
		{design: "api-worker", bug: "stops-at-bad-event", requests: plainOrders, only: list{"garbage"}, outcome: cell.Blocked},
		{
			design: "api-rpc", bug: "pays-in-parts", requests: "rpc.http", schema: "api.sql", only: list{"DATABASE_URL/after/kill/POST-rpc@2.1"},
			outcome: cell.HalfDone, says: list{`POST /rpc (line 24) got no response. It is in table "orders", and not in table "ledger"`},
		},
		{design: "api", as: "api-with-keys", requests: withKeys, only: list{"twice", "DATABASE_URL/after/kill/POST-orders.1"}, outcome: cell.ExactlyOnce},
		withRelay(""),
		rightWorker,
	})
}

func TestSavedOverlaps(t *testing.T) {
	t.Parallel()
	sweeps := []recordedSweep{
		{design: "api-relays", bug: "reads-by-id", requests: plainOrders, only: list{"slow-commit"}, outcome: cell.Lost, says: list{`(line 9) got 201, but it is not in topic "orders"`, "not read from its last id"}},
		{design: "api-confirms", bug: "sends-first", requests: plainOrders, only: list{"slow-commit"}, outcome: cell.WrongValue, says: list{`status in table "orders"`, "before its row is committed"}},
		{design: "api-locks", bug: "overwrites", requests: ofItems, only: list{"request/before/lost-update/POST-orders.1"}, outcome: cell.Unexpected, says: list{`(line 4) got 201, but table "orders" has 1 row more`, "FOR UPDATE"}},
		{design: "api-locks", bug: "checks-then-takes", requests: ofItems, only: list{"request/before/lost-update/POST-orders.2"}, outcome: cell.WrongValue, says: list{`units in table "stock" is -1, and 0`, "got 201, and 409 without faults"}},
		{design: "api-seats", bug: "checks-then-books", requests: ofItems, only: list{"lost-update"}, outcome: cell.Duplicated, says: list{`table "seats" has 1 row more`, "got 201, and 409 without faults"}},
		{design: "api-locks", requests: ofItems, only: list{"slow-commit", "lost-update"}, outcome: cell.ExactlyOnce},
	}
	for i := range sweeps {
		sweeps[i].schema, sweeps[i].broker = "api.sql api_overlap.sql", topic("orders", 1)
	}
	checkSweeps(t, sweeps)
}

// rightWorker gets the second order again, and books it once.
var rightWorker = recordedSweep{design: "api-worker", requests: plainOrders, only: list{"worker:offset_commit/before/kill"}, outcome: cell.ExactlyOnce}
