package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

func TestSavedMemory(t *testing.T) {
	t.Parallel()
	const input = "orders-12.jsonl"
	checkSweeps(t, []recordedSweep{
		{design: "memory-filter", bug: "forgets", input: input, schema: billing, only: list{"resent"}, outcome: cell.Duplicated, bugs: mistakes{cause.ForgetsIDs}, mentions: list{"o-12"}},
		{design: "memory-filter", input: input, schema: billing, only: list{"resent"}, outcome: cell.ExactlyOnce},
		{design: "memory-shortcut", input: input, schema: billing + " memory.sql", only: list{"resent"}, outcome: cell.ExactlyOnce},
		{
			design: "sql-balance", bug: "no-inbox", as: "resent-amount", input: input, schema: billing, only: list{"resent"}, outcome: cell.Duplicated,
		},
		{
			design: "memory-cache", bug: "keeps", input: "regions.jsonl", schema: billing, broker: topic("orders", 2), with: func(p *spec.Program) { p.InputKey = "region" },
			only: list{"handover"}, outcome: cell.WrongValue, bugs: mistakes{cause.KeepsCache},
		},
	})
}
