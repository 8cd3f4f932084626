package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs read events that have no id but that of their parcel or account. They have the tables of files.sql.
func init() {
	designs["parcels"] = func() { handleParcels(setStatus) }
	designs["parcel-trail"] = func() { handleParcels(keepTrail) }
	designs["parcel-copies"] = func() { handleParcels(copyStatus) }
	designs["bank"], designs["bank-view"] = bank, bankView
}

// An entityEvent is a record of any of those topics.
type entityEvent struct {
	ID    string
	Cents int32
	topic string

	Status, By string
}

func entityEventOf(r *kgo.Record) (e entityEvent, ok bool) {
	e.topic = r.Topic
	err := json.Unmarshal(r.Value, &e)
	return e, err == nil && e.ID != ""
}

// handleParcels commits each record after its work. It skips a record that can never be stored, and exits after any other error.
func handleParcels(work func(entityEvent) []statement) {
	database = open("DATABASE_URL")
	client := newClient(consumerOptions(), kgo.ConsumeTopics("placed", "paid", "sent", "refused"), kgo.DisableAutoCommit())
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			e, ok := entityEventOf(r)
			if ok {
				checkParcel(e, work(e))
			}
			check(client.CommitRecords(ctx, r))
		}
	}
}

func checkParcel(e entityEvent, work []statement) {
	for _, s := range work {
		err := s.run()
		if isDataException(err) || e.topic == "paid" && hasBug("skips-failures") {
			return
		}
		check(err)
	}
}

// setStatus takes a parcel from PLACED over PAID to SENT or REFUSED. Without a bug, the events may come in any order.
func setStatus(e entityEvent) []statement {
	if e.topic == "placed" {
		return []statement{{"INSERT INTO parcels VALUES ($1, $2, 'PLACED') ON CONFLICT (id) DO UPDATE SET cents = $2", e.ID, e.Cents}}
	}
	upsert := "INSERT INTO parcels (id, status) VALUES ($1, '" + strings.ToUpper(e.topic) + "') " +
		"ON CONFLICT (id) DO UPDATE SET status = excluded.status, version = parcels.version + 1 WHERE parcels.status <> excluded.status"
	if !hasBug("resets-status") {
		upsert += " AND parcels.status IN ('PLACED', 'PAID')"
	}
	return []statement{{upsert, e.ID}}
}

// keepTrail is setStatus, and also notes the way that a parcel has taken. That depends on the order of its events.
func keepTrail(e entityEvent) []statement {
	const entry = "INSERT INTO trail VALUES ($1, $2, (SELECT status FROM parcels WHERE id = $1)) ON CONFLICT DO NOTHING"
	last := statement{"UPDATE parcels SET last_event = $2 WHERE id = $1", e.ID, e.topic}
	return slices.Concat([]statement{{entry, e.ID, e.topic}}, setStatus(e), []statement{last})
}

// copyStatus takes the status from an event, unless the parcel has come further. It always notes who has sent the event.
func copyStatus(e entityEvent) []statement {
	const upsert = "INSERT INTO parcels (id, status, last_event) VALUES ($1, $2, $3) ON CONFLICT (id) DO UPDATE SET last_event = $3, " +
		"status = CASE WHEN parcels.status IN ('SENT', 'REFUSED') OR $2 = 'NEW' THEN parcels.status ELSE $2 END"
	return []statement{{upsert, e.ID, e.Status, e.By}}
}

// readFromStart reads both topics of a bank without a group. Kafka has no order between topics, and transfersFirst chooses the unusual one.
func readFromStart(transfersFirst bool, handle func(*kgo.Record, entityEvent) error) {
	client := newClient(producerOptions(), kgo.ConsumeTopics("transfers"), kgo.FetchMaxWait(slowWork))
	if !transfersFirst {
		client.AddConsumeTopics("opened")
	}
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if e, ok := entityEventOf(r); ok {
				check(handle(r, e))
			}
		}
		if transfersFirst {
			client.AddConsumeTopics("opened")
			transfersFirst = false
		}
	}
}

const addCents = "INSERT INTO accounts VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET cents = accounts.cents + $2"

// bank stores its position with each booking. With the bug books-again, it does so only for the accounts that it opens.
func bank() {
	database = open("DATABASE_URL")
	readFromStart(false, func(r *kgo.Record, e entityEvent) error {
		if hasBug("books-again") && e.topic == "transfers" {
			return statement{addCents, e.ID, e.Cents}.run()
		}
		return inTransaction(database, func(tx *sql.Tx) error {
			const advance = "INSERT INTO positions VALUES ($1, $2) ON CONFLICT (topic) DO UPDATE SET next_offset = $2 WHERE positions.next_offset < $2"
			err := statement{advance, r.Topic, r.Offset + 1}.change(tx, sql.ErrNoRows)
			if errors.Is(err, sql.ErrNoRows) {
				return nil // the record is booked
			}
			if err != nil {
				return err
			}
			return statement{addCents, e.ID, e.Cents}.runIn(tx)
		})
	})
}

// bankView builds its table again at each start. It notes the topic and the amount that have last changed each row.
func bankView() {
	database = open("DATABASE_URL")
	var hadTransfers bool
	check(statement{"SELECT EXISTS (SELECT FROM accounts WHERE changed_by = 'transfers')"}.scan(database, &hadTransfers))
	check(statement{"DELETE FROM accounts"}.run())
	readFromStart(hadTransfers, func(_ *kgo.Record, e entityEvent) error {
		const upsert = "INSERT INTO accounts VALUES ($1, $2::int, $3, $2) ON CONFLICT (id) DO UPDATE SET cents = accounts.cents + $2, changed_by = $3, last_cents = $2"
		if err := (statement{upsert, e.ID, e.Cents, e.topic}).run(); !isDataException(err) {
			return err
		}
		return nil
	})
}
