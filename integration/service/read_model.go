package main

import (
	"io"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The design read-model keeps the last amount of each customer in the table latest, and deletes the row at an amount of 0.
// The design read-model-api sends the body of each request as an order.

func init() {
	designs["read-model"], designs["read-model-api"] = readModel, readModelAPI
}

func readModel() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	var conn *pgx.Conn
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if conn == nil || conn.IsClosed() {
				var err error
				conn, err = pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
				check(err)
			}
			if bug == "commits-first" {
				check(client.CommitRecords(ctx, r))
				check(storeLatest(conn, orderOf(r)))
				continue
			}
			err := storeLatest(conn, orderOf(r))
			if err != nil && bug == "continues" { // the commit of the next record passes this one
				continue
			}
			check(err)
			if bug == "none-but-slow" && r.Offset == 1 {
				workSlowly(conn)
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

// workSlowly has a row that exists only during its work.
func workSlowly(conn *pgx.Conn) {
	check(storeLatest(conn, order{Customer: "busy", Cents: 1}))
	<-time.After(2 * time.Second)
	check(storeLatest(conn, order{Customer: "busy"}))
}

func storeLatest(conn *pgx.Conn, o order) (err error) {
	if o.Cents == 0 {
		_, err = conn.Exec(ctx, "DELETE FROM latest WHERE customer = $1", o.Customer)
	} else {
		_, err = conn.Exec(ctx, "INSERT INTO latest VALUES ($1, $2) ON CONFLICT (customer) DO UPDATE SET cents = excluded.cents", o.Customer, o.Cents)
	}
	return err
}

func readModelAPI() {
	client := newClient(producerOptions())
	check(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: body}).FirstErr() != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})))
}
