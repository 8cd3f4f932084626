package main

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The design confirmations is right. It has the table of confirmations.sql.
func init() { designs["confirmations"] = func() { handleRecords(confirmPaid) } }

// confirmPaid stores a paid order with the time of its clock, in whole seconds. It skips other events.
func confirmPaid(r *kgo.Record) error {
	var e struct {
		order
		Kind string
	}
	check(json.Unmarshal(r.Value, &e))
	if e.Kind != "paid" {
		return nil
	}
	body := fmt.Sprintf(`{"cents": %d, "confirmed_at": %q}`, e.Cents, time.Now().UTC().Format(time.RFC3339))
	return statement{"INSERT INTO confirmations VALUES ($1, $2) ON CONFLICT DO NOTHING", e.ID, body}.run()
}
