package main

import (
	"database/sql"
	"errors"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs use the database of DATABASE_URL, with the tables of schema.sql. Each is right without a bug.
func init() {
	for name, handle := range map[string]func(*kgo.Client, order) error{
		"sql-cache": sqlCache, "sql-inbox": sqlInbox, "sql-balance": sqlBalance, "sql-transfer": sqlTransfer, "sql-latest": sqlLatest,
		"sql-outbox": sqlOutbox, "sql-pools": sqlPools,
	} {
		designs[name] = func() {
			database = open("DATABASE_URL")
			if name == "sql-outbox" && bug == "" {
				go relayOutbox()
			}
			handleOrders(handle)
		}
	}
	designs["sql-forward"] = sqlForward
}

// sqlForward connects at its start, as most services do. With application_name=short in its URL, it connects for each order.
func sqlForward() {
	database = open("DATABASE_URL")
	if strings.Contains(os.Getenv("DATABASE_URL"), "application_name=short") {
		database.SetMaxIdleConns(0)
	} else {
		check(database.Ping())
	}
	handleOrders(func(client *kgo.Client, o order) error {
		return errors.Join(once(o, addRow(o)), client.ProduceSync(ctx, invoice(o.ID)).FirstErr())
	})
}

// handleOrders commits each record after its work, and exits after an error.
func handleOrders(handle func(*kgo.Client, order) error) {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			check(handle(client, orderOf(r)))
			check(client.CommitRecords(ctx, r))
		}
	}
}

// once runs statements in one transaction with the order's row in the inbox, unless it has one.
func once(o order, statements ...statement) error {
	err := transact(append([]statement{markSeen(o)}, statements...)...)
	if isDuplicateKey(err) {
		return nil
	}
	return err
}

// unless runs work if a table has no row for the order.
func unless(table string, o order, work func() error) error {
	var found bool
	err := statement{"SELECT EXISTS (SELECT 1 FROM " + table + " WHERE order_id = $1)", o.ID}.scan(database, &found)
	if err != nil || found {
		return err
	}
	return work()
}

func markSeen(o order) statement { return statement{"INSERT INTO inbox (order_id) VALUES ($1)", o.ID} }

func addRow(o order) statement {
	return statement{"INSERT INTO ledger (order_id, cents) VALUES ($1, $2)", o.ID, o.Cents}
}

func addAmount(customer string, cents int) statement {
	return statement{"UPDATE accounts SET balance = balance + $1 WHERE customer = $2", cents, customer}
}

// sqlCache remembers in Redis which orders it has seen.
func sqlCache(_ *kgo.Client, o order) error {
	if bug == "marks-first" {
		if isNew, err := askRedis("SETNX seen:" + o.ID + " 1"); err != nil || !isNew {
			return err
		}
		return once(o, addRow(o))
	}
	if seen, err := askRedis("EXISTS seen:" + o.ID); err != nil || seen {
		return err
	}
	if err := once(o, addRow(o)); err != nil {
		return err
	}
	_, err := askRedis("SETNX seen:" + o.ID + " 1")
	return err
}

// sqlInbox writes a row of the ledger for each order.
func sqlInbox(_ *kgo.Client, o order) error {
	switch bug {
	case "two-transactions":
		return unless("inbox", o, func() error {
			if err := addRow(o).run(); err != nil {
				return err
			}
			return once(o)
		})
	case "checks-first":
		return unless("ledger", o, addRow(o).run)
	case "swallows-errors":
		log.Print(once(o, addRow(o)))
		return nil
	}
	return once(o, addRow(o))
}

// second is the pool of REPORTING_URL.
var second = sync.OnceValue(func() *sql.DB { return open("REPORTING_URL") })

// sqlPools writes a row of the ledger, and one of the table latest with a second pool.
func sqlPools(_ *kgo.Client, o order) (err error) {
	write := statement{"INSERT INTO latest VALUES ($1, $1, $2) ON CONFLICT DO NOTHING", o.ID, o.Cents}
	switch {
	case bug == "reads", bug == "writes-in-cells" && os.Getenv("FENCEPOST_CELL") == "none":
		err = statement{"SELECT 1 FROM latest"}.runIn(second())
	case bug == "transacts":
		err = inTransaction(second(), func(tx *sql.Tx) error { return write.runIn(tx) })
	default:
		err = write.runIn(second())
	}
	return errors.Join(err, once(o, addRow(o)))
}

// sqlBalance raises the customer's balance, and survives a lost connection.
func sqlBalance(_ *kgo.Client, o order) error {
	raise := addAmount(o.Customer, o.Cents)
	switch bug {
	case "no-inbox":
		return raise.run()
	case "charges-a-fee":
		return transact(statement{"INSERT INTO inbox (order_id) VALUES ($1) ON CONFLICT DO NOTHING", o.ID}, addAmount(o.Customer, 50))
	case "retries-commit":
		mark := statement{"INSERT INTO inbox (order_id) VALUES ($1) ON CONFLICT DO NOTHING", o.ID}
		return unless("inbox", o, func() error { return withRetries(func() error { return transact(raise, mark) }) })
	}
	return withRetries(func() error { return once(o, raise) })
}

func withRetries(try func() error) (err error) {
	for range 3 {
		if err = try(); err == nil {
			break
		}
		log.Print(err)
	}
	return err
}

// sqlTransfer moves the amount from the customer to the shop.
func sqlTransfer(_ *kgo.Client, o order) error {
	debit, credit := addAmount(o.Customer, -o.Cents), addAmount("shop", o.Cents)
	if bug != "two-statements" {
		return once(o, debit, credit)
	}
	return unless("inbox", o, func() error {
		if err := transact(markSeen(o), debit); err != nil {
			return err
		}
		return credit.run()
	})
}

// sqlLatest stores each customer's last order.
func sqlLatest(_ *kgo.Client, o order) error {
	var onConflict string
	switch overwrites := bug == "overwrites"; {
	case isMySQL && overwrites:
		onConflict = "ON DUPLICATE KEY UPDATE order_id = $2, cents = $3"
	case isMySQL:
		onConflict = "ON DUPLICATE KEY UPDATE cents = IF(order_id < $2, $3, cents), order_id = GREATEST(order_id, $2)"
	case overwrites:
		onConflict = "ON CONFLICT (customer) DO UPDATE SET order_id = $2, cents = $3"
	default:
		onConflict = "ON CONFLICT (customer) DO UPDATE SET order_id = $2, cents = $3 WHERE latest.order_id < $2"
	}
	return statement{"INSERT INTO latest VALUES ($1, $2, $3) " + onConflict, o.Customer, o.ID, o.Cents}.run()
}

// sqlOutbox writes a row of the ledger, and sends an invoice at least once.
func sqlOutbox(client *kgo.Client, o order) error {
	if bug != "no-outbox" {
		return once(o, addRow(o), statement{"INSERT INTO outbox (order_id) VALUES ($1)", o.ID})
	}
	return unless("inbox", o, func() error {
		if err := once(o, addRow(o)); err != nil {
			return err
		}
		return client.ProduceSync(ctx, invoice(o.ID)).FirstErr()
	})
}

func relayOutbox() {
	client := newClient(producerOptions())
	for range time.Tick(slowWork / 4) {
		ids, err := collect(statement{"SELECT order_id FROM outbox ORDER BY id"}, func(id *string) []any { return []any{id} })
		check(err)
		for _, id := range ids {
			check(client.ProduceSync(ctx, invoice(id)).FirstErr())
			check(statement{"DELETE FROM outbox WHERE order_id = $1", id}.run())
		}
	}
}
