package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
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
		{design: "api-forward", bug: "buffers", requests: plainOrders, only: list{"produce/before/kill"}, bugs: mistakes{cause.RespondsEarly}},
		{design: "api-forward", bug: "acks-1", requests: plainOrders, broker: threeBrokers, only: list{"lose"}, bugs: mistakes{cause.WeakAcks}, mentions: list{"acks=all"}},
		{design: "api", bug: "deletes-at-shutdown", requests: plainOrders, only: list{"sigterm"}, bugs: mistakes{cause.RelayDrops}},
		{design: "api", bug: "key-before", requests: withKeys, only: list{"DATABASE_URL/after/kill/POST-orders.insert-idempotency_keys"}, bugs: mistakes{cause.WeakKey}},
		{design: "api-accept", bug: "in-memory", requests: plainOrders, schema: "api.sql", only: list{"DATABASE_URL/before/kill/POST-orders.insert-orders"}, bugs: mistakes{cause.RespondsEarly}},
		{design: "api-worker", bug: "books-in-parts", requests: plainOrders, only: list{"worker:DATABASE_URL/after/kill/POST-orders.insert-ledger+1a8dfbc1"}, bugs: mistakes{cause.MarksBeforeWork}},
		{design: "api-worker", bug: "retries-from-memory", requests: plainOrders, only: list{"worker:DATABASE_URL/before/cut/POST-orders.insert-inbox"}, bugs: mistakes{cause.CommitsEarly}},
		{design: "api-worker", bug: "latest", requests: plainOrders, only: list{"worker:fetch/after/kill/first", "worker:backlog"}, bugs: mistakes{cause.BeginsLate}, mentions: list{"auto.offset.reset=earliest"}},
		{design: "api-worker", bug: "drops-batch", requests: plainOrders, only: list{"worker:garbage"}, bugs: mistakes{cause.DropsBatch}},
		{design: "api-worker", bug: "gives-up", requests: plainOrders, only: list{"worker:outage"}, bugs: mistakes{cause.CommitsEarly}},
		{design: "api-worker", bug: "no-group", requests: plainOrders, only: list{"worker:DATABASE_URL/before/kill/POST-orders.insert-inbox"}, bugs: mistakes{cause.BeginsLate}},
		withRelay("keeps-claims", cause.RelayDrops),
		withRelay("claims-without-time", cause.RelayDrops),
		{
			design: "read-model-api", requests: "amounts.http", schema: model, broker: topic("orders", 1), processes: list{"api=read-model-api", "worker=read-model commits-first"},
			only: list{"worker:offset_commit/after/kill/POST-orders@1"}, bugs: mistakes{cause.CommitsEarly},
		},
	}))
}

// withRelay returns the sweep of an API whose relay claims the rows of an outbox, and is killed before it sends one.
func withRelay(bug string, bugs ...cause.Mistake) recordedSweep {
	return recordedSweep{
		design: "api-leases", bug: bug, processes: list{"api=api-alone", "relay=api-leases " + bug}, requests: plainOrders, schema: "api.sql api_leases.sql",
		broker: topic("orders", 1), only: list{"relay:produce/before/kill"}, outcome: cell.ExactlyOnce, bugs: bugs,
	}
}

func TestSavedApplications(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{
		{design: "api", bug: "sends-first", requests: plainOrders, only: list{"DATABASE_URL/before/cut/POST-orders.insert-orders"}, outcome: cell.HalfDone, bugs: mistakes{cause.WritesApart}},
		{design: "api-publications", bug: "forgets-at-start", requests: plainOrders, schema: "api.sql", only: list{"produce/before/kill"}, outcome: cell.HalfDone, bugs: mistakes{cause.RelayDrops}},
		{design: "api", bug: "checks-first", requests: withKeys, only: list{"twice"}, outcome: cell.Duplicated, bugs: mistakes{cause.WeakKey}},
		{
			design: "api", as: "api-retried", requests: plainOrders, with: func(p *spec.Program) { p.Retry = true }, only: list{"DATABASE_URL/after/cut/POST-orders.insert-orders"},
			outcome: cell.Duplicated, bugs: mistakes{cause.WeakKey}, mentions: list{"Idempotency-Key"},
		},
		{design: "api-worker", bug: "checks-then-books", requests: plainOrders, only: list{"worker:pause"}, outcome: cell.Duplicated, bugs: mistakes{cause.RepeatsWork}},
		{design: "api-worker", bug: "stops-at-bad-event", requests: plainOrders, only: list{"garbage"}, outcome: cell.Blocked},
		{
			design: "api-rpc", bug: "pays-in-parts", requests: "rpc.http", schema: "api.sql", only: list{"DATABASE_URL/after/kill/POST-rpc@2.update-orders"},
			outcome: cell.HalfDone, bugs: mistakes{cause.LacksTransaction},
		},
		{design: "api", as: "api-with-keys", requests: withKeys, only: list{"twice", "DATABASE_URL/after/kill/POST-orders.insert-idempotency_keys"}, outcome: cell.ExactlyOnce},
		withRelay(""),
		rightWorker,
	})
}

func TestSavedOverlaps(t *testing.T) {
	t.Parallel()
	sweeps := []recordedSweep{
		{design: "api-relays", bug: "reads-by-id", requests: plainOrders, only: list{"slow-commit"}, outcome: cell.Lost, bugs: mistakes{cause.RelayPasses}},
		{design: "api-confirms", bug: "sends-first", requests: plainOrders, only: list{"slow-commit"}, outcome: cell.WrongValue, bugs: mistakes{cause.WritesApart}},
		{design: "api-locks", bug: "overwrites", requests: ofItems, only: list{"request/before/lost-update/POST-orders.update-stock"}, outcome: cell.Unexpected, bugs: mistakes{cause.LosesUpdate}, mentions: list{"FOR UPDATE"}},
		{design: "api-locks", bug: "checks-then-takes", requests: ofItems, only: list{"request/before/lost-update/POST-orders.update-stock-2"}, outcome: cell.WrongValue, bugs: mistakes{cause.LosesUpdate}},
		{design: "api-seats", bug: "checks-then-books", requests: ofItems, only: list{"lost-update"}, outcome: cell.Duplicated, bugs: mistakes{cause.LosesUpdate}},
		{design: "api-locks", requests: ofItems, only: list{"slow-commit", "lost-update"}, outcome: cell.ExactlyOnce},
	}
	for i := range sweeps {
		sweeps[i].schema, sweeps[i].broker = "api.sql api_overlap.sql", topic("orders", 1)
	}
	checkSweeps(t, sweeps)
}

// rightWorker gets the second order again, and books it once.
var rightWorker = recordedSweep{design: "api-worker", requests: plainOrders, only: list{"worker:offset_commit/before/kill"}, outcome: cell.ExactlyOnce}
