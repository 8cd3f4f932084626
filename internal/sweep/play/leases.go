package play

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/lease"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file lets the leases of a dead or stalled process run out, because a relay may lease a row for longer than a run lasts.

// maxLeases is the number of different times that one dead process can leave.
const maxLeases = 1000

// findLeases keeps the leases that a process has left. After a death it runs before the next process starts, which may lease rows of its own.
func (p *Player) findLeases(in *stage.Instance) {
	s := p.Stage
	for _, proxy := range s.Proxies {
		proxy.Calls.Bury(in.Number)
	}
	if p.script.Goal == pace.AnyOutputs || p.Trial.KeepLeases || !p.Base.HasPolledTables() || p.Failed() {
		return
	}
	number := in.Number
	if in == s.Second { // the runs without faults know only the polls of the first instance
		number = s.Target.Number
	}
	updated := lease.UpdatesBy(p.Base, number, s.Kafka.Trace.Acts())
	if len(updated) == 0 {
		return
	}
	s.Outputs.Peek()
	now := time.Now()
	_, zone := now.Zone()
	run := lease.Period{Began: float64(p.Rec.Began), Now: float64(now.Unix() + 1), Zone: float64(zone)}
	for _, sink := range slices.Sorted(maps.Keys(updated)) {
		found := lease.Find(p.Base, sink, s.Outputs.Rows(sink), updated[sink], run)
		for _, l := range found[:min(len(found), maxLeases)] {
			p.leases = text.AppendNew(p.leases, l)
		}
	}
}

// expireKeys ends the leases in Redis for which the program waits.
func (p *Player) expireKeys(v *stage.Snapshot) {
	if p.script.Goal == pace.AnyOutputs || p.Trial.KeepLeases {
		return
	}
	for _, proxy := range p.Stage.Proxies {
		for _, key := range proxy.Calls.EndLeases(p.Stage.Context(), committedIn(v)) {
			p.Rec.Expiries = text.AppendNew(p.Rec.Expiries, recording.Expiry{Key: key})
			p.Stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the sweep lets the key " + phrase.Quote(key) + " expire, for which the program waits"})
		}
	}
}

// committedIn returns a number that changes with the progress of a group. A timer may commit the same offsets again and again.
func committedIn(v *stage.Snapshot) (sum int) {
	for _, input := range v.Inputs {
		sum += int(input.Committed)
	}
	return sum
}

// expireLeases moves the times of the leases into the past, where the rows still have them.
func (p *Player) expireLeases() {
	for _, l := range p.leases {
		rows, err := p.expire(l)
		if err == nil && rows == 0 {
			continue
		}
		e := recording.Expiry{Column: compare.FieldName(l.Sink, l.Column)}
		if err != nil {
			e.Error = err.Error()
		} else if !slices.Contains(p.Rec.Expiries, e) {
			p.Stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: fmt.Sprintf("the sweep moves %s back by a day, so that a lease runs out", e.Column)})
		}
		p.Rec.Expiries = text.AppendNew(p.Rec.Expiries, e)
	}
	p.leases = nil
}

// expire moves the time of a lease, and returns the number of rows that had it.
func (p *Player) expire(l recording.Lease) (rows int, err error) {
	if l.Opaque == "" {
		return p.Stage.Replace(l.Sink, l.Column, l.Time, l.Past)
	}
	for _, row := range p.Stage.Outputs.Rows(l.Sink) {
		for _, cell := range row.Headers {
			if cell.Key == l.Column && string(cell.Value) == l.Time {
				return 0, fmt.Errorf("it cannot tell what %s sets", phrase.Quote(l.Opaque))
			}
		}
	}
	return 0, nil
}
