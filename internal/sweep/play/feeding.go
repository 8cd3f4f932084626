package play

import (
	"cmp"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// FeedWaves feeds the first n thirds of the input, each after the program has got the one before.
func (p *Player) FeedWaves(n int) {
	for wave := 1; wave <= n; wave++ {
		if in, to := p.Stage.Input, p.Spec.Input.Thirds(wave); in.Fed() < to {
			if in.Fed() > 0 {
				p.AwaitGoal(pace.NextWave)
			}
			in.Feed(to)
		}
	}
}

// feedAllButLast feeds the input without its last record, and lets the program work on it.
func (p *Player) feedAllButLast() {
	if in := p.Stage.Input; !in.FedAll() {
		in.Feed(cmp.Or(p.Trial.InputEnd, p.Spec.Input.Len()) - 1)
		p.AwaitGoal(pace.Handled)
	}
}

// feedForStart feeds the first record to a program that does not begin to read without one.
func (p *Player) feedForStart() {
	if p.Base.Pace.NeedsRecord {
		p.Stage.Input.Feed(1)
	}
}

// FeedLeading feeds the records that the program filters out before its first record with an effect. A fault at their commit would show nothing.
func (p *Player) FeedLeading() {
	if n := p.Base.Profile.Leading; n > 0 {
		p.Stage.Input.Feed(n)
		p.AwaitGoal(pace.NextWave)
		p.OpenFileOf(n)
	}
}

// Spring arms the trap of the cell, and feeds up to two thirds of the input until the program has come to it. It returns the input record that
// the trap is meant for. If the program does not come to it, the cell is abandoned.
func (p *Player) Spring() (input int) {
	if p.Trial.Kind != "" {
		return p.springAtKind()
	}
	in := p.Spec.Input
	input = p.Base.Profile.Leading
	steps := []int{max(input+1, in.Thirds(1)), in.Thirds(2)}
	if at := p.Trial.Point.Dependency; at == "" {
		p.FeedLeading()
	} else if at != spec.RegistryVariable { // a client asks the registry only once
		input = p.Base.Profile.RecordOf(at)
		p.WarmUp(input)
		p.OpenFileOf(input)
		p.Rec.Aimed = lists.At(input)
		steps = append([]int{input + 1}, steps...)
	}
	p.Arm()
	pause := pace.Idle
	if p.Base.Profile.Overwritten != nil { // more records would overwrite one that waits for the timer of its batch
		pause = pace.Rested
	}
	for _, n := range steps {
		if !p.Triggered() && p.Stage.Input.Fed() < min(n, in.Len()) {
			p.Stage.Input.Feed(n)
			p.AwaitTrap(pause)
		}
	}
	p.AwaitTrap(pace.PastTrap)
	if !p.Triggered() {
		p.Abandon("")
	}
	return input
}

// springAtKind is Spring for a cell that is aimed at one record, or at a write that any may cause.
func (p *Player) springAtKind() (input int) {
	t, in := p.Trial, p.Stage.Input
	p.FeedCalmly(t.Record)
	p.OpenFileOf(t.Record)
	p.Arm()
	p.Rec.Aimed = lists.At(t.Record)
	in.Feed(t.Record + 1)
	if t.Record != trial.AnyRecord {
		p.AwaitTrap(pace.PastTrap)
	}
	hitsNoOther := t.Point.Of.IsSet() || t.Point.Call.IsAimed() || t.Record == trial.AnyRecord
	for wave := 1; wave <= 3 && hitsNoOther && !p.Triggered(); wave++ { // the record may wait for a full batch
		in.Feed(p.Spec.Input.Thirds(wave))
		p.AwaitTrap(pace.NextWave)
	}
	// A relay or a loader writes after the commit, and a loader may first have to start again.
	work := p.watchWork()
	p.AwaitFor(p.Base.Length+p.Base.Pace.StallTime(p.Spec.Timers, false), func(v *stage.Snapshot) bool {
		if p.Triggered() || v.Idle < p.Base.Pace.Patience(p.Spec.Timers.Flush) {
			return p.Triggered()
		}
		hasWorked, _ := work(v)
		return hasWorked
	})
	if !p.Triggered() {
		p.Abandon("")
	}
	return t.Record
}

// FeedCalmly feeds records until there are n, and waits until the program has done for them what it does without faults, or else rests.
func (p *Player) FeedCalmly(n int) {
	if p.Stage.Input.Fed() >= n {
		return
	}
	p.Stage.Input.Feed(n)
	p.clock.restart()
	work := p.watchWork()
	p.Await(func(v *stage.Snapshot) bool {
		if isFedMore := p.Stage.Input.Fed() > n; isFedMore || !p.Has(pace.Handled, v) { // a restart feeds the rest
			return isFedMore
		}
		hasWorked, isKnown := work(v)
		return hasWorked && isKnown || p.isResting(v, work)
	})
}

// isResting reports whether a silent program has finished its input so far. It has not while it computes and a usual call is missing:
// on a busy machine, a JVM may load classes for seconds at its first record.
// If the program also computes when it is idle, a slow record looks finished. The fault may then hit that record, and the calls get other numbers.
func (p *Player) isResting(v *stage.Snapshot, work workWatch) bool {
	if !p.Has(pace.Rested, v) {
		return false
	}
	if !p.recovery.isGoingOn {
		return true
	}
	hasWorked, _ := work(v)
	return hasWorked
}

type workWatch func(*stage.Snapshot) (hasWorked, isKnown bool)

// watchWork returns Baseline.HasWorkedOn for the input so far. That is expensive, so it looks again only after the program has been active.
func (p *Player) watchWork() workWatch {
	var looked time.Time
	var hasWorked, isKnown bool
	return func(v *stage.Snapshot) (bool, bool) {
		if looked.Before(v.Active) {
			looked = time.Now()
			hasWorked, isKnown = p.Base.HasWorkedOn(p.Stage.Input.Fed(), p.Stage.Kafka.Trace.Acts(), p.Rec.Name)
		}
		return hasWorked, isKnown
	}
}

// WarmUp lets the program handle the records before one, so that its pools and caches are filled.
func (p *Player) WarmUp(input int) {
	if p.Stage.Input.Fed() < input {
		p.Stage.Input.Feed(input)
		work := p.watchWork()
		p.Await(func(v *stage.Snapshot) bool { return p.isResting(v, work) })
	}
}
