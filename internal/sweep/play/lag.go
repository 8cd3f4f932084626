package play

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// FeedWithLag feeds the rest of the input, and the records of a lag only when the program has done what it can without them.
func (p *Player) FeedWithLag(lag *trial.InputLag) {
	p.feedAllBut(lag, p.Spec.Input.Len())
	p.Stage.Input.OpenAll()
	p.feedLate(lag)
}

// FeedFilesWithLag is FeedWithLag within each file, so that no record overtakes one of an earlier file that it has to wait for.
func (p *Player) FeedFilesWithLag(lag *trial.InputLag) {
	in := p.Stage.Input
	p.EachFile(func() {
		p.feedAllBut(lag, p.Spec.Input.EndOfFile(in.Fed()))
		p.feedLate(lag)
		if !in.FedAll() { // the next file may have opened before the late records came
			p.AwaitFor(p.Spec.Timers.Silent, func(v *stage.Snapshot) bool { return p.Has(pace.Handled, v) })
		}
	})
}

// feedAllBut feeds records until there are n, apart from those of a lag, and waits until the program has done what it can.
func (p *Player) feedAllBut(lag *trial.InputLag, n int) {
	in, t := p.Stage.Input, p.Spec.Timers
	in.HoldBack(func(record int) bool {
		isInPartition := lag.Partition == trial.AllPartitions || lag.Partition == in.Locations()[record].Partition.Partition
		return isInPartition && p.Spec.Input.Index.Input(record).Topic == lag.Topic
	})
	hasFailed := p.watchFailures()
	in.Feed(n)
	p.Await(func(v *stage.Snapshot) bool {
		mayWaitForEver := !in.IsHolding() && time.Since(in.FedAt()) >= t.Lost // as by asking its database for the order again and again
		return hasFailed(v) || mayWaitForEver || p.Has(pace.Handled, v)
	})
}

func (p *Player) feedLate(lag *trial.InputLag) {
	p.Stage.Input.FeedLate(p.Trial.Fault, "the late records of "+phrase.Quote(lag.Topic)+" arrive")
	p.Reach()
}
