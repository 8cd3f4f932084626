package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

const faultDeadProducer = "dead-producer"

// endsProducer is what a broker returns that has lost acknowledged batches. librdkafka and aiokafka never send again with that producer.
const endsProducer = "error OUT_OF_ORDER_SEQUENCE_NUMBER"

// deadProducerFault finds a program that retries for ever with a producer that has ended. After the error of fatalFault, the producer lives on.
// An exit is a right reaction, so the duplicates of a restart are left to the kills.
var deadProducerFault = &Fault{
	Name: faultDeadProducer, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Verb: "met", Moment: "an error that can end its producer", Tried: failedWrites,
	Applies: never, Script: playRule, Lenient: always, Wrong: []cell.Outcome{cell.Lost, cell.HalfDone, cell.WrongValue},
	Parts: func(c cell.Cell) []cell.Cell { return []cell.Cell{c.WithFault(c.API, cell.Before, cell.Fatal)} },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		topics := idempotentOutputs(profile)
		first := trial.NewTarget("produce", trial.TopicCondition(topics)+trial.FirstAttempt, min(1, len(topics)))
		return profile.Trials(first, cell.Before, faultDeadProducer, endsProducer), nil
	},
	AtRequest: &AtRequest{Moment: "a Produce of " + trial.TheProcess + " got an error that can end its producer", Cells: deadProducerAtRequest},
}

// idempotentOutputs leaves out a process with transactions, which recovers from that error as from a fatal one.
func idempotentOutputs(profile *trial.Profile) []string {
	if profile.TxnEnds > 0 {
		return nil
	}
	return lists.Filter(profile.Outputs, func(topic string) bool { return slices.Contains(profile.Idempotent, topic) })
}

// deadProducerAtRequest returns one cell for each process, because its routes share their producer.
func deadProducerAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	sending := lists.Filter(profile.AtEachRequest(), func(at *trial.Profile) bool { return len(idempotentOutputs(at)) > 0 })
	if len(sending) == 0 || sending[0].Request != profile.Request {
		return nil, nil
	}
	r, hit := profile.Request, trial.NewHit(cell.Before, faultDeadProducer, endsProducer, trial.FirstAttempt)
	return []trial.Trial{r.Trial(r.Route, hit, trial.Point{Requests: trial.ProducesTo(idempotentOutputs(profile)[0])})}, nil
}
