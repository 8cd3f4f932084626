package play

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file lets other runs begin while a run without faults waits for late work.

// isProbablyWhole reports whether the run of a service only waits because a relay may poll its tables.
func (p *Player) isProbablyWhole(s pace.Situation, v *stage.Snapshot) bool {
	t, polled := p.Spec.Timers, p.Stage.Outputs.Polled()
	switch {
	case p.at.SoFar == nil, !s.HasTables, s.SinceInput < t.Late:
		return false
	case !s.HasInput, !s.HasGroup, !s.Settled, s.Awaited: // nothing shows that the work is done
		return false
	case v.Quiet >= t.Quiet:
		return true
	case slices.ContainsFunc(p.Rec.Survey.Calls, func(c trial.Calls) bool { return len(c.Idle) > 0 }): // it does poll
		return false
	}
	hasNewerCall := func(proxy *stage.Proxy) bool { return proxy.Calls.Activity().Last.After(polled) }
	areTablesRead := polled.Before(v.Taken) && !slices.ContainsFunc(p.Stage.Proxies, hasNewerCall)
	return areTablesRead && v.Idle >= t.Wave
}

// shareSoFar gives Setting.SoFar the recording that the run will have if the program does nothing more. It does so only once.
func (p *Player) shareSoFar(v *stage.Snapshot) {
	if p.at.SoFar == nil || !p.sharedAt.IsZero() || !p.mayShare() {
		return
	}
	p.sharedAt = v.Taken
	if r := p.soFar(v); !p.Failed() {
		p.at.SoFar(p.Spec, r)
	}
}

func (p *Player) mayShare() bool {
	if p.Failed() {
		return false
	}
	if p.Stage.IsSaving() {
		return false // other runs would not get the class archive yet
	}
	for _, server := range p.Spec.Servers {
		if isBypassed, _ := server.Bypass(); isBypassed {
			return false // they must not add to a write that has passed the proxy
		}
	}
	return true
}

// soFar completes a copy of the recording. It has the tables as they were last read.
func (p *Player) soFar(v *stage.Snapshot) *recording.Recording {
	kept := p.Rec
	defer func() { p.Rec = kept }()
	r, survey := &p.Rec, *p.Rec.Survey
	survey.Calls, survey.Early = slices.Clone(survey.Calls), maps.Clone(survey.Early)
	r.Survey, r.Seconds = &survey, p.Stage.Kafka.Trace.Seconds(v.Taken.Add(p.Spec.Timers.LongestPause()))
	p.survey()
	p.record() // the stage keeps its error
	if r.Requests == nil {
		survey.Settled, r.Outputs, r.Unnamed.Outputs = v.Settled, p.Stage.Outputs.Look(), p.Stage.Outputs.Apart().Outputs
	} else {
		r.Requests = &recording.RequestRun{Exchanges: slices.Clone(r.Requests.Exchanges)}
		r.Unnamed.Changes = maps.Clone(r.Unnamed.Changes)
	}
	return new(*r)
}

// watchForLateWork reports that the shared recording is outdated, or will be after a commit.
func (p *Player) watchForLateWork(v *stage.Snapshot) {
	if p.sharedAt.IsZero() {
		return
	}
	if v.Active.After(p.sharedAt) || isBehind(&v.State) {
		p.at.LateWork()
	}
}
