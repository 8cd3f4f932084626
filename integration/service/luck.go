package main

import (
	"database/sql"
	"errors"
	"os"
)

// This design has the input and the tables of related.go.
func init() {
	designs["lucky-view"] = func() { handleEvents(luckyView{}.handle) }
}

// A luckyView drops a payment that comes before its order. In the runs without faults it seems to have luck, because it keeps that
// payment by the id of its order.
type luckyView map[string]shopEvent

func (early luckyView) handle(e shopEvent) error {
	if e.isPayment() {
		return early.pay(e)
	}
	if err := orderView(e); err != nil {
		return err
	}
	if payment, ok := early[e.ID]; ok {
		return early.pay(payment)
	}
	return nil
}

func (early luckyView) pay(e shopEvent) error {
	err := statement{"UPDATE orders SET status = 'PAID', payment = $2 WHERE id = $1", e.Order, e.ID}.change(database, sql.ErrNoRows)
	if !errors.Is(err, sql.ErrNoRows) {
		return err
	}
	if os.Getenv("FENCEPOST_CELL") == "none" {
		early[e.Order] = e
	}
	return nil
}
