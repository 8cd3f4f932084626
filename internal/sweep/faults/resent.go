package faults

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const (
	resentTried = "an event that is sent again"
)

// resentFault sends a handled record again at a new offset, as an outbox relay does after its crash. If the program drops the copy, it gets
// another after a restart. The first copy is the control of the second.
var resentFault = &Fault{
	Name: cell.Resent, Class: cell.ClassStop, Moment: "a handled record came again at a new offset, before and after a restart", Tried: resentTried,
	Script: playResent, Judge: judge.ProblemsOfResent, Notes: judge.NotesOfResent, Slow: true, Lenient: always, Wrong: damage,
	Applies: func(profile *trial.Profile) bool { return profile.Reads() && profile.ForbidsDuplicates },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		switch {
		case profile.Records == 0 || !profile.ForbidsDuplicates:
			return nil, nil
		case profile.LeavesBatch:
			return nil, trial.NotTried(resentTried, "its last records may wait for a full batch; set its batch size to 1", "")
		}
		return trial.Scripted("input", cell.After, cell.Resent), nil
	},
}

// resentRecord returns the record that comes again. It is at the end of the input, so the runs without faults show when its work is done, no
// other record gets another offset, and none overwrites the effect of the copy.
func resentRecord(b *baseline.Baseline) int {
	if b.Profile.Overwritten != nil || len(b.Effective) == 0 {
		return b.Spec.Input.Len() - 1
	}
	return b.Effective[len(b.Effective)-1]
}

func playResent(p *play.Player) {
	p.Begin()
	p.Stage.Input.FeedRest()
	p.Await(func(v *stage.Snapshot) bool { return p.Has(pace.Handled, v) && !awaitsCommit(p, v) })
	if step, _ := p.AwaitFinish(); step != pace.Done { // a batch that merges the copy with the record would look like a filter
		p.Abandon("the program does not write all its outputs while it runs")
	}
	if p.Failed() {
		return
	}
	resent := &recording.Resent{Record: resentRecord(p.Base), Before: p.Rec.Outputs}
	p.Rec.Resent = resent
	sendCopy(p, "") // a report shows the requests around the second copy
	awaitEffect(p)
	resent.AfterCopy = p.Rec.Outputs
	if !p.Failed() && judge.MayHaveFilter(&p.Rec, p.Base) && !p.Base.Pace.HoldsBack(p.Spec.Timers) {
		resendAfterRestart(p)
	}
	p.LookAtRemains()
}

// resendAfterRestart sends no second copy if the new process reads the first again, because the two might fill a batch.
func resendAfterRestart(p *play.Player) {
	resent, t := p.Rec.Resent, p.Spec.Timers
	p.Restart(p.Stage.Reader)
	p.AwaitGoal(pace.Reading) // a consumer that begins at the latest offset would otherwise miss the copy
	v := p.AwaitFor(p.Base.Pace.StallTime(t, true), func(v *stage.Snapshot) bool { return v.Fetched && v.Quiet >= t.Quiet })
	resent.AfterRestart = p.Stage.Outputs.Look()
	if first := resent.Copies[0]; !new(v.Inputs[first.Partition]).WasRepeated(first.Offset) {
		sendCopy(p, cell.Resent)
	}
	awaitEffect(p)
}

// awaitsCommit reports whether the program may still commit what it has got. A filter need not commit a record that it drops.
func awaitsCommit(p *play.Player, v *stage.Snapshot) bool {
	return p.Base.Pace.Commits && !v.Settled && v.Idle < p.Base.Pace.CommitTime()+p.Spec.Timers.Quiet
}

func sendCopy(p *play.Player, fault string) {
	resent := p.Rec.Resent
	record := p.Spec.Input.Records[resent.Record]
	record.Headers = slices.Clone(record.Headers)
	what := "a copy of " + phrase.Label(p.Spec.Input.Index, resent.Record)
	resent.Copies = append(resent.Copies, p.Stage.Input.FeedExtra(record, resent.Record, fault, what))
	p.Wake()
	p.Reach()
}

// awaitEffect waits as long as a record takes without faults, and stops the program, which may then write what it has held back.
func awaitEffect(p *play.Player) {
	s, t := p.Stage, p.Spec.Timers
	patience := max(t.Late, p.Base.Pace.Patience(t.Quiet))
	var looked time.Time
	v := p.AwaitFor(patience+p.Base.Pace.StallTime(t, true), func(v *stage.Snapshot) bool {
		if !v.Fetched || v.Quiet < t.Quiet {
			return false
		}
		if looked.Before(v.Active) {
			looked, p.Rec.Outputs = time.Now(), s.Outputs.Look()
			if judge.HasRepeatedAll(&p.Rec, p.Base) {
				return true
			}
		}
		return time.Since(s.Input.FedAt()) >= patience && !awaitsCommit(p, v)
	})
	p.StopAndLook(v, "while the program is idle")
}
