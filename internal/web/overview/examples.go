package overview

import (
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// An Example explains the page before anything was produced.
type Example struct {
	Title   string   `json:"title"`
	Picture *Picture `json:"picture"`
}

// examples draws a lost response without and with idempotence.
func examples() []Example {
	twice := verdict.Mark{Remark: verdict.Remark{Finding: verdict.Duplicated, Copies: 2}, Records: 1}
	return []Example{
		{"Example: a producer without idempotence", lostResponse(-1, journal.Result{Outcome: journal.Accepted, BaseOffset: 1}, twice)},
		{"Example: an idempotent producer", lostResponse(1000, journal.Result{Outcome: journal.Duplicate})},
	}
}

func lostResponse(producerID int64, ofRetry journal.Result, marks ...verdict.Mark) *Picture {
	first := journal.Event{
		Number: 1, Kind: journal.KindBatch, Topic: "orders", ProducerID: producerID, Records: 1,
		Result: journal.Result{Outcome: journal.Accepted}, Response: journal.ClientResponse{Status: journal.Closed},
	}
	second := first
	second.Number, second.Result, second.Response.Status = 2, ofRetry, journal.Returned
	accepted := func(*journal.Event) []*journal.Event { return batch{&first} }
	return draw(batch{&first, &second}, fate{topic: &verdict.Topic{}, marks: marks, isOnce: true}, accepted)
}
