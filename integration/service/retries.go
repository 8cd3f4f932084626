package main

import (
	"context"
	"encoding/json"
	"log"
	"os/signal"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs retry or abort. The first three change the rows of retries.sql.
func init() {
	designs["sql-updates"] = changesRows(func(o order) statement { return statement{"UPDATE orders SET status = 'paid' WHERE id = $1", o.ID} })
	designs["sql-flags"] = changesRows(func(o order) statement { return statement{"UPDATE flags SET done = true WHERE id = $1", o.Cents} })
	designs["sql-withdraws"] = changesRows(func(o order) statement {
		return statement{"UPDATE credits SET cents = cents - $1 WHERE customer = $2", o.Cents, o.Customer}
	})
	designs["payments-patient"], designs["txn-aborts"] = chargePatiently, abortTwice
}

// changesRows skips a bad record. With the bug retries-bad-record it stops there.
// With drops-next it also skips the next record. With holds-commit it goes on, but commits nothing more, which only repeats work after a restart.
func changesRows(change func(order) statement) func() {
	return withDatabase(func() {
		client := newClient(consumerOptions(), kgo.DisableAutoCommit())
		commits, drops := true, false
		for {
			for r := range client.PollFetches(ctx).RecordsAll() {
				var o order
				for json.Unmarshal(r.Value, &o) != nil && bug == "retries-bad-record" {
					<-time.After(slowWork)
				}
				switch {
				case o.ID == "":
					commits, drops = bug != "holds-commit", bug == "drops-next"
				case drops:
					drops = false
				default:
					check(change(o).run())
				}
				if commits {
					check(client.CommitRecords(ctx, r))
				}
			}
		}
	})
}

// chargePatiently retries a charge until it gets SIGTERM. With the bug commits-at-shutdown, it then commits the order.
func chargePatiently() {
	running, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for running.Err() == nil {
		for r := range client.PollFetches(running).RecordsAll() {
			if chargeUntil(running, orderOf(r)) || bug == "commits-at-shutdown" {
				check(client.CommitRecords(ctx, r))
			}
			if running.Err() != nil {
				return
			}
		}
	}
}

func chargeUntil(running context.Context, o order) (isDone bool) {
	for {
		err := charge(o)
		if err == nil {
			return true
		}
		log.Print(err)
		select {
		case <-running.Done():
			return false
		case <-time.After(slowWork):
		}
	}
}

// abortTwice aborts a transaction with a failed send and also the next one, as a client does whose sequence numbers have a gap then.
// With the bug reads-on, it goes on behind the aborted records.
func abortTwice() {
	session, aborts := newSession(), 0
	for {
		records := session.PollFetches(ctx).Records()
		position := session.Client().UncommittedOffsets()
		check(session.Begin())
		for _, r := range records {
			if session.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr() != nil {
				aborts = 2
				break
			}
		}
		isCommitted, err := session.End(ctx, aborts == 0)
		check(err)
		aborts = max(0, aborts-1)
		if !isCommitted && bug == "reads-on" {
			session.Client().SetOffsets(position)
			<-time.After(2 * slowWork) // the next poll has all records that have come meanwhile
		}
	}
}
