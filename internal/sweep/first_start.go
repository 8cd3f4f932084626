package sweep

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// A Start is what a program does when it is started without input.
type Start struct {
	Refused []confine.Refusal // each server that Confine has kept it from

	HasConnected bool           // to the broker
	Reads, Asks  []string       // the topics that it has fetched from, and those that it has asked for
	Partitions   map[string]int // by topic: how many it has asked for, when it tried to create the topic
	Names        []string       // of all topics, groups and tables that it has met
	Listens      int            // at so many ports
	NewPorts     []uint16       // that this machine has opened meanwhile
	UsualBroker  string         // the usual address of Kafka, if its output has that
	HasExited    bool
	ExitCode     int
	Output       string // the end of what it has printed, without secrets
}

// maxFirstStart is the time limit of StartOnce.
const maxFirstStart = 90 * time.Second

// StartOnce starts a service without input, on copies of its databases.
// warn gets a sentence for each original that has changed, also if the start fails.
func StartOnce(ctx context.Context, o Options, warn func(string)) (*Start, error) {
	o.Service, o.Timeout = true, maxFirstStart
	if err := o.Resolve(); err != nil {
		return nil, err
	}
	s, err := openSession(ctx, o, false)
	if s != nil {
		defer s.close()
	}
	if err != nil {
		return nil, err
	}
	if !o.PlainStarts {
		s.tuning, _ = stage.NewTuning(false) // without a directory for it, the start is plain
	}
	s.spec.WatchOriginals(ctx, func(string) {})
	defer func() {
		for _, warning := range s.spec.Originals.End() {
			warn(s.redact(warning))
		}
	}()
	start, before := &Start{}, process.ListeningPorts()
	at := play.Setting{Spec: s.spec, Baseline: &baseline.Baseline{Spec: s.spec, Program: spec.Service}, Start: s.start, Tuning: s.tuning}
	script := play.FirstStart(func() {
		start.NewPorts = lists.Filter(process.ListeningPorts(), func(port uint16) bool { return !slices.Contains(before, port) })
	})
	once := runner.Run{At: at, Script: script, Trial: trial.Trial{Purpose: trial.Learn}}
	r, err := s.runner.Play(s.ctx, once)
	if s.ctx.Err() == nil && s.tuning.Retreat() != "" { // a JVM has failed, perhaps because of our options
		once.At.Tuning = nil
		r, err = s.runner.Play(s.ctx, once)
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, s.redacted(s.withRefusals(err))
	}
	for _, refusal := range s.spec.Policy.Refusals() {
		refusal.Text = s.redact(refusal.Text)
		start.Refused = append(start.Refused, *refusal)
	}
	habits := r.Survey.Habits[s.spec.InstanceNames()[0]]
	start.HasConnected, start.Reads, start.Asks, start.Listens = habits.Broker || len(r.Survey.Unknown) > 0, habits.Topics, r.Survey.Unknown, habits.Ports
	start.HasExited, start.Output = r.Ending == recording.Exited || r.Ending == recording.Crashing, s.secrets().Learn(r.Output).Redact(r.Output)
	start.UsualBroker, start.ExitCode = otherserver.UsualAddress().FindString(r.Output), r.ExitCode
	start.Partitions, start.Names = r.Survey.Partitions, s.spec.FoundSecrets.Names()
	return start, nil
}
