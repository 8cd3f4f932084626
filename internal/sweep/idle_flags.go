package sweep

import (
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file warns of flags that a kind of program cannot use. They are no errors, because released commands have them.

// An idleFlag is a flag that has no effect.
type idleFlag struct {
	isIdle  bool
	warning string
}

func warningsOf(flags []idleFlag) (warnings []string) {
	for _, f := range flags {
		if f.isIdle {
			warnings = append(warnings, f.warning)
		}
	}
	return warnings
}

func (o *Options) idleForeignWrites() idleFlag {
	return idleFlag{o.AllowForeignWrites && len(o.Dependencies) == 0, "--allow-foreign-writes has no effect without --dependency"}
}

// idleInSweep needs the runs without faults, because only they show whether a program with --input ends.
func (o *Options) idleInSweep(b *baseline.Baseline) []string {
	const (
		itEnds      = ", because the program ends by itself"
		onlyVerdict = ", because the verdict judges this program; with --input, --effects, --last or --dependency, its outputs are compared"
		noVerdict   = " on the cells, because the outputs of this program are compared, and its verdict counts only without faults"
	)
	ends, isApplication, criteria := b.Program == spec.Ends, b.Program == spec.Application, b.Survey.Criteria
	unwritten := unwrittenPromises(b)
	return warningsOf([]idleFlag{
		o.idleForeignWrites(),
		{ends && o.Instances > 1, "--instances has no effect" + itEnds},
		{ends && o.InOrder, "--in-order has no effect" + itEnds + ", and so gets all files before it starts"},
		{ends && o.Disturb != "", "--disturb has no effect" + itEnds},
		{ends && len(o.Responses) > 0, "--response has no effect" + itEnds},
		{ends && o.MaxKinds > 0, "--max-kinds has no effect" + itEnds},
		{!ends && o.MaxKinds > 0 && len(b.Profile.Kinds) == 0, "--max-kinds has no effect without --input or --requests"},
		{ends && o.Wait > 0, "--wait has no effect" + itEnds},
		{ends && o.AbortTransactions, "--abort-transactions has no effect unless a rule of your scenario kills the program, because it ends by itself"},
		{!b.Compares() && len(o.GivenUp) > 0, "--given-up has no effect" + onlyVerdict},
		{len(unwritten) > 0, "--expect has no effect for " + text.Printable(text.JoinAnd(unwritten)) + ", because the program writes no such topic"},
		{ends && b.Compares() && b.Survey.Ordered, "--ordered has no effect" + noVerdict},
		{ends && b.Compares() && criteria.Strict, "--strict has no effect" + noVerdict + "; it only rejects an error before the first record"},
		{!ends && o.Delay != 0 && o.Delay != DefaultDelay, "--delay has no effect, because only a program that ends has cells with a delay"},
		{!ends && o.Outage != 0, "--outage has no effect, because it applies only to a program that ends"},
		{isApplication && b.Survey.Ordered, "--ordered has no effect with --requests"},
		{isApplication && !criteria.Identity.Empty(), "--identity has no effect with --requests"},
	})
}

// unwrittenPromises returns the names in --expect that are no topics of a program which the verdict judges. For others, such a name is an error.
func unwrittenPromises(b *baseline.Baseline) []string {
	if b.Compares() {
		return nil
	}
	return lists.Filter(b.Spec.PromisedNames(), func(name string) bool { return b.Profile.Workload.Records[naming.InRun(name, b.Run)] == 0 })
}

// IdleInSingleRun returns a warning for each flag that has no effect in a single run.
func (o *Options) IdleInSingleRun() []string {
	const notCompared = ", because a single run compares outputs only with --input"
	lacksInput := len(o.Inputs) == 0
	return warningsOf([]idleFlag{
		o.idleForeignWrites(),
		{len(o.Copies) > 0 && len(o.Dependencies) == 0, "--copy has no effect without --dependency"},
		{len(o.MayConnect) > 0 && !o.Confine && !o.RepeatsWork(), "--may-connect has no effect, because a single run is confined only with --input, --dependency or --confine"},
		{len(o.MayWrite) > 0 && !o.Confine && !o.RepeatsWork(), "--may-write has no effect, because a single run gets a copy of the folder only with --input, --dependency or --confine"},
		{lacksInput && len(o.Calls) > 0, "--calls has no effect" + notCompared},
		{lacksInput && o.CallsKey != "", "--calls-key has no effect" + notCompared},
		{lacksInput && o.Effects != "", "--effects has no effect but to allow a run without records" + notCompared},
		{lacksInput && len(o.Last) > 0, "--last has no effect" + notCompared},
	})
}
