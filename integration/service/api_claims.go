package main

import (
	"os"
	"time"
	_ "time/tzdata" // without the zones of the system, TZ would silently mean UTC
)

// api-claims is a right relay whose statements come from the test. $POLL selects the rows that are due, and $CLAIM leases the row $1.
// $LOCK takes a lock for the whole outbox, and $UNLOCK releases it. All but $POLL may be empty.
func init() { designs["api-claims"] = withDatabase(func() { poll(sendClaimed) }) }

func sendClaimed() error {
	if lock := os.Getenv("LOCK"); lock != "" {
		result, err := statement{lock, localTime(5 * time.Minute), localTime(0)}.exec(database)
		check(err)
		if rows, err := result.RowsAffected(); rows == 0 {
			return err
		}
		defer func() { check(statement{os.Getenv("UNLOCK"), localTime(0)}.run()) }()
	}
	events, err := collect(statement{os.Getenv("POLL")}, (*event).columns)
	for _, e := range events {
		if claim := os.Getenv("CLAIM"); claim != "" {
			check(statement{claim, e.ID}.run())
		}
		check(send(e))
		check(statement{"DELETE FROM outbox WHERE id = $1", e.ID}.run())
	}
	return err
}

// localTime returns a time from now on, without its zone.
func localTime(after time.Duration) string { return time.Now().Add(after).Format(time.DateTime) }
