package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// These designs send an outbox. Each is right without a bug.
//
//	api-leases  leases each row for ten minutes, with the columns of api_leases.sql
//	api-publications  is the API itself, and sends the outbox after each commit and at its start
//	api-log     reads PostgreSQL's log, with the publication events
func init() {
	designs["api-leases"], designs["api-log"] = withDatabase(func() { poll(sendLeased) }), relayLog
	designs["api-publications"] = withDatabase(apiPublications)
}

// apiPublications does not poll, as Spring Modulith does not. With the bug forgets-at-start, a row waits for ever after a kill.
func apiPublications() {
	if bug != "forgets-at-start" {
		check(sendOutbox(ctx))
	}
	routeOrders(http.StatusCreated, func(_ *http.Request, o newOrder) (any, error) {
		err := save(insertOrder(o, new(int64)))
		if err == nil {
			err := send(eventFor("orders", o))
			if err != nil && bug == "stalls" { // the row waits for the next start
				return "created", nil
			}
			check(err)
			check(statement{"DELETE FROM outbox WHERE key = $1", o.Ref}.run())
		}
		return "created", err
	})
	serve()
}

// sendLeased drops the rows that are older than an hour, so a sweep must not move that time. With the bugs keeps-claims and
// claims-without-time, it never takes a claimed row again. gives-up-late is no bug: the lease is short, and an old one ends the row.
func sendLeased() error {
	now := time.Now().UTC()
	due := statement{"SELECT id, topic, key, value FROM outbox WHERE (locked IS NULL OR locked < $1) AND created > $2 ORDER BY id", now.Add(-10 * time.Minute), now.Add(-time.Hour)}
	switch bug {
	case "gives-up-late":
		due = statement{"SELECT id, topic, key, value FROM outbox WHERE locked IS NULL OR locked BETWEEN $1 AND $2 ORDER BY id", now.Add(-time.Hour), now.Add(-12 * time.Second)}
	case "keeps-claims", "claims-without-time":
		due = statement{"SELECT id, topic, key, value FROM outbox WHERE NOT claimed ORDER BY id"}
	}
	events, err := collect(due, (*event).columns)
	for _, e := range events {
		claim := statement{"UPDATE outbox SET claimed = true, locked = $1 WHERE id = $2", now, e.ID}
		if bug == "claims-without-time" {
			claim = statement{"UPDATE outbox SET claimed = true WHERE id = $1", e.ID}
		}
		check(claim.run())
		check(send(e))
		check(statement{"DELETE FROM outbox WHERE id = $1", e.ID}.run())
	}
	return err
}

var eventValue = regexp.MustCompile(`\{"id".*\}`)

// relayLog confirms a transaction after its events are acknowledged, and exits after any error. Like a connector, it connects some time
// before it has its slot, and misses what is written meanwhile.
func relayLog() {
	config, err := pgconn.ParseConfig(os.Getenv("DATABASE_URL"))
	check(err)
	config.RuntimeParams["replication"] = "database"
	conn, err := pgconn.ConnectConfig(ctx, config)
	check(err)
	check(eventProducer().Ping(ctx))
	time.Sleep(3 * slowWork)
	create := "CREATE_REPLICATION_SLOT relay LOGICAL pgoutput NOEXPORT_SNAPSHOT"
	if bug == "temporary-slot" {
		create = fmt.Sprintf("CREATE_REPLICATION_SLOT relay%d TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT", os.Getpid())
	}
	_, err = conn.Exec(ctx, create).ReadAll()
	log.Print(err) // after a restart, the slot exists
	slot := regexp.MustCompile(`relay\d*`).FindString(create)
	conn.Frontend().Send(&pgproto3.Query{String: "START_REPLICATION SLOT " + slot + " LOGICAL 0/0 (proto_version '1', publication_names 'events')"})
	check(conn.Frontend().Flush())
	for {
		message, err := conn.ReceiveMessage(ctx)
		check(err)
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			log.Fatal(m.Message)
		case *pgproto3.CopyData:
			if m.Data[0] == 'w' {
				relayChange(conn, m.Data[25:])
			}
		}
	}
}

// relayChange handles a message of pgoutput.
func relayChange(conn *pgconn.PgConn, change []byte) {
	switch change[0] {
	case 'I':
		value := eventValue.Find(change)
		var o order
		check(json.Unmarshal(value, &o))
		check(send(event{Topic: name("orders"), Key: o.ID, Value: string(value)}))
	case 'C':
		status, end := []byte{'r'}, binary.BigEndian.Uint64(change[10:])
		for _, field := range []uint64{end, end, end, 0} {
			status = binary.BigEndian.AppendUint64(status, field)
		}
		conn.Frontend().Send(&pgproto3.CopyData{Data: append(status, 0)})
		check(conn.Frontend().Flush())
	}
}
