package main

import (
	"testing"

	"github.com/fencepostmq/fencepost"
)

func TestEveryOrderIsBilledOnce(t *testing.T) {
	fencepost.SweepCommand(t, fencepost.Program{
		Command:    []string{"go", "run", ".", "{dir}/db"},
		InputFiles: map[string]string{"orders": "orders.jsonl"},
		Effects:    `sqlite3 {dir}/db "select order_id from ledger"`,
	})
}
