package main

import (
	"errors"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The design sql-repeats repeats a transaction that has failed. With the bug drops-rejected, it repeats it only after a lost connection.
func init() {
	designs["sql-repeats"] = withDatabase(func() { handleOrders(bookWithRetries) })
}

func bookWithRetries(_ *kgo.Client, o order) error {
	return withRetries(func() error {
		err := once(o, addRow(o))
		if bug == "drops-rejected" && isFromServer(err) {
			return nil
		}
		return err
	})
}

func isFromServer(err error) bool {
	_, isOfMySQL := errors.AsType[*mysql.MySQLError](err)
	_, isOfPostgres := errors.AsType[*pgconn.PgError](err)
	return isOfMySQL || isOfPostgres
}
