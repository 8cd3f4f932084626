package trial

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
)

func insert(table string) dependency.Write {
	return dependency.Write{Shape: "insert into " + table, SQL: &access.Summary{Statements: []access.Statement{{Verb: "insert", Inserts: []string{table}}}}}
}

func update(table string, columns ...string) dependency.Write {
	s := access.Statement{Verb: "update", Sets: map[string][]string{table: columns}}
	return dependency.Write{Shape: "update " + table + " set " + strings.Join(columns, " "), SQL: &access.Summary{Statements: []access.Statement{s}}}
}

func TestTransactionNames(t *testing.T) {
	type writes = []dependency.Write
	upsert := insert("ledger")
	upsert.Shape += " on conflict do nothing"
	for name, c := range map[string]struct {
		transactions []writes
		want         []string
	}{
		"the first write": {[]writes{{insert("orders"), insert("outbox")}, {update("outbox", "sent")}}, []string{"insert-orders", "update-outbox"}},
		"a later write": {
			[]writes{{insert("inbox"), insert("audit"), insert("invoices")}, {insert("inbox"), insert("audit"), update("stock", "units")}, {insert("inbox")}},
			[]string{"insert-inbox+insert-audit+insert-invoices", "insert-inbox+insert-audit+update-stock", "insert-inbox"},
		},
		"a column":            {[]writes{{update("orders", "at", "paid")}, {update("orders", "at", "sent")}}, []string{"update-orders+paid", "update-orders+sent"}},
		"only the text":       {[]writes{{insert("ledger")}, {upsert}}, []string{"insert-ledger+5a4f76da", "insert-ledger+ae2cbdba"}},
		"the name of the run": {[]writes{{insert("ledger_r0k2mx7qp4")}}, []string{"insert-ledger"}},
		"no SQL":              {[]writes{{{Shape: "POST v1 charges" + dependency.InputMark}}, {{Shape: "*/.@:"}}}, []string{"post-charges", "write"}},
	} {
		t.Run(name, func(t *testing.T) {
			var all []*dependency.Transaction
			for _, w := range c.transactions {
				all = append(all, &dependency.Transaction{Writes: w})
			}
			got := TransactionNames(all)
			slices.Reverse(all)
			reversed := TransactionNames(all)
			slices.Reverse(reversed)
			if !slices.Equal(got, c.want) || !slices.Equal(reversed, c.want) {
				t.Errorf("got %q, and %q if they arrive in the other order; want %q", got, reversed, c.want)
			}
		})
	}
	t.Run("a loop", func(t *testing.T) {
		line := &dependency.Transaction{Writes: writes{insert("lines")}}
		if got := TransactionNames([]*dependency.Transaction{line, line}); !slices.Equal(got, []string{"insert-lines", "insert-lines-2"}) {
			t.Errorf("got %q", got)
		}
	})
}
