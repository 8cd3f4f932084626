package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs are right, although a fault changes what they store. They have the tables of on_purpose.sql.
func init() {
	designs["review"] = func() { handleEvents(reviewIfRisky) }
	designs["last-writer"] = func() { handleEvents(noteLastWriter) }
	designs["holds"] = func() { handleValid(bookUnlessHeld) }
	designs["patient-join"] = patientJoin
}

// reviewIfRisky sends a payment to a person if its risk is high, and also if the service of RISK_URL fails.
func reviewIfRisky(e shopEvent) error {
	if !e.isPayment() {
		return statement{"INSERT INTO orders VALUES ($1, $2, $3, 'NEW') ON CONFLICT DO NOTHING", e.ID, e.Customer, e.Cents}.run()
	}
	risk, err := riskOf(e.Cents)
	if err != nil && hasBug("gives-up") {
		return nil
	}
	if err != nil && hasBug("forgets") {
		return statement{"UPDATE orders SET status = 'REVIEW', payment = $2 WHERE id = $1", e.Order, e.ID}.run()
	}
	if err := (statement{"INSERT INTO payments VALUES ($1, $2) ON CONFLICT DO NOTHING", e.ID, e.Cents}).run(); err != nil {
		return err
	}
	status := "REVIEW"
	if err == nil && risk == "low" {
		status = "PAID"
	}
	return statement{"UPDATE orders SET status = $2, payment = $3 WHERE id = $1 AND status = 'NEW'", e.Order, status, e.ID}.run()
}

func riskOf(cents int32) (string, error) {
	response, err := paymentsClient.Get(fmt.Sprint(os.Getenv("RISK_URL"), "/risk?cents=", cents))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the risk service: %s", response.Status)
	}
	risk, err := io.ReadAll(response.Body)
	return string(risk), err
}

// noteLastWriter has a column for each sort of event, so their order does not matter. changed_by truthfully names the one that came last.
func noteLastWriter(e shopEvent) error {
	order, column, value, source := e.ID, "customer", e.Customer, "shop"
	if e.Type == "ship" {
		order, column, value, source = e.Order, "shipment", e.ID, "carrier"
	} else if e.isPayment() {
		order, column, value, source = e.Order, "payment", e.ID, "bank"
	}
	const upsert = "INSERT INTO parts (id, %[1]s, changed_by) VALUES ($1, $2, $3) ON CONFLICT (id) DO UPDATE SET %[1]s = $2, changed_by = $3"
	return statement{fmt.Sprintf(upsert, column), order, value, source}.run()
}

type entry struct {
	ID, Memo       string
	Account, Cents int64
}

// bookUnlessHeld keeps the order of each account. At a rejected row it puts the account on hold, for a replay on another day.
func bookUnlessHeld(e entry) error {
	if e.ID == "" {
		return errIncomplete
	}
	var isHeld bool
	err := statement{"SELECT EXISTS (SELECT FROM holds WHERE account = $1)", e.Account}.scan(database, &isHeld)
	if err != nil || isHeld {
		return err
	}
	err = statement{"INSERT INTO entries VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING", e.ID, e.Account, e.Memo, e.Cents}.run()
	if isDataException(err) {
		return statement{"INSERT INTO holds VALUES ($1) ON CONFLICT DO NOTHING", e.Account}.run()
	}
	return err
}

// joinPatience is how long patientJoin waits for a silent topic.
const joinPatience = 5 * time.Minute

// patientJoin stores a payment when the orders have passed its time, or have been silent for joinPatience.
func patientJoin() {
	database = open("DATABASE_URL")
	var waiting []timedRecord
	forget := func(context.Context, *kgo.Client, map[string][]int32) { waiting = nil }
	client := newClient(consumerOptions(), eventTopics(), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsRevoked(forget), kgo.OnPartitionsLost(forget))
	var watermark int64
	lastOrder := time.Now()
	for {
		poll, cancel := context.WithTimeout(ctx, time.Second)
		for r := range client.PollFetches(poll).RecordsAll() {
			e, _ := eventOf(r)
			if r.Topic != "orders" {
				waiting = append(waiting, timedRecord{e, r})
				continue
			}
			storeMerged(client, r)
			watermark, lastOrder = max(watermark, e.At), time.Now()
		}
		cancel()
		for len(waiting) > 0 && (waiting[0].At <= watermark || time.Since(lastOrder) > joinPatience) {
			storeMerged(client, waiting[0].record)
			waiting = waiting[1:]
		}
		client.AllowRebalance()
	}
}

// storeMerged stores and commits a record, and skips one that can never be stored.
func storeMerged(client *kgo.Client, r *kgo.Record) {
	if e, ok := eventOf(r); ok {
		if err := (statement{"INSERT INTO merged VALUES ($1, $2) ON CONFLICT DO NOTHING", e.ID, e.Cents}).run(); !isDataException(err) {
			check(err)
		}
	}
	check(client.CommitRecords(ctx, r))
}
