package main

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// maxWatchedLines is the number of events that get a line in one second.
const maxWatchedLines = 10

// A watcher shows faults, retries and rejected batches while the broker runs.
type watcher struct {
	cancel  context.CancelFunc
	printer sync.WaitGroup
}

func (w *watcher) start(ctx context.Context, b *kafkatest.Broker, to io.Writer) {
	ctx, w.cancel = context.WithCancel(ctx)
	events := server.Of(b).Journal.SubscribeToFaultsAndRejections(ctx)
	w.printer.Go(func() { printFaults(to, events) })
}

// stop returns after the last line, so that none comes within the report.
func (w *watcher) stop() {
	if w.cancel != nil {
		w.cancel()
		w.printer.Wait()
	}
}

func printFaults(w io.Writer, events <-chan kafkatest.Event) {
	var shown, hidden uint64
	endSecond := func() {
		if hidden > 0 {
			fmt.Fprintf(w, "fencepost: and %s\n", text.Plural(hidden, "more event", "more events"))
		}
		shown, hidden = 0, 0
	}
	defer endSecond()
	for seconds := time.Tick(time.Second); ; {
		select {
		case <-seconds:
			endSecond()
		case e, ok := <-events:
			if !ok {
				return
			}
			hidden += e.Missed
			if shown == maxWatchedLines {
				hidden++
				continue
			}
			shown++
			fmt.Fprintln(w, text.Printable(faultLine(&e)))
		}
	}
}

func faultLine(e *kafkatest.Event) string {
	what, subject := "sent again", e.API
	switch {
	case e.Result.Outcome == journal.Duplicate:
		what = "retry recognized"
	case e.Result.Outcome == journal.OutOfOrder, e.Result.Outcome == journal.Fenced: // a rule may only have held the batch
		what = "not stored"
	case len(e.Rules) > 0:
		what = "fault fired"
	case journal.IsRejection(e.Result.Outcome):
		what = "not stored"
	}
	if e.Kind == journal.KindBatch {
		subject = describeBatch(e)
	}
	return fmt.Sprintf("fencepost: %s: %s, %s; %s", what, subject, e.ResultText(), e.ResponseText())
}

func describeBatch(e *kafkatest.Event) string {
	partition := fmt.Sprintf("%s-%d", e.Topic, e.Partition)
	if e.Topic == "" {
		partition = "an unknown topic id"
	}
	batch := text.Plural(e.Records, "record", "records") + " for " + partition
	if e.ProducerID < 0 {
		return batch
	}
	return fmt.Sprintf("%s (producer %d, epoch %d, sequence %s)", batch, e.ProducerID, e.Epoch, formatRange(e.FirstSequence, e.LastSequence))
}
