package sweep

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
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
	allowsDuplicates := slices.Contains(slices.Collect(maps.Values(b.Spec.Duplicates)), true)
	return warningsOf([]idleFlag{
		o.idleForeignWrites(),
		{len(o.MayConnect) > 0 && !o.Confine, "--may-connect has no effect without --confine: the program can reach any server"},
		{o.ConfineSockets && !o.Confine, "--confine-sockets has no effect without --confine: the program can reach any server"},
		{ends && o.Instances > 1, "--instances has no effect" + itEnds},
		{ends && o.Disturb != "", "--disturb has no effect" + itEnds},
		{ends && len(o.Responses) > 0, "--response has no effect" + itEnds},
		{ends && o.MaxKinds > 0, "--max-kinds has no effect" + itEnds},
		{!ends && o.MaxKinds > 0 && len(b.Profile.Kinds) == 0, "--max-kinds has no effect without --input or --requests"},
		{ends && o.Wait > 0, "--wait has no effect" + itEnds},
		{ends && o.AbortTransactions, "--abort-transactions has no effect unless a rule of your scenario kills the program, because it ends by itself"},
		{!b.Compares() && len(o.GivenUp) > 0, "--given-up has no effect" + onlyVerdict},
		{!b.Compares() && len(o.Promises) > 0 && (b.Reference == nil || allowsDuplicates), "--expect has no effect for a single output" + onlyVerdict},
		{ends && b.Compares() && b.Survey.Ordered, "--ordered has no effect" + noVerdict},
		{ends && b.Compares() && criteria.Strict, "--strict has no effect" + noVerdict + "; it only rejects an error before the first record"},
		{!ends && o.Delay != 0 && o.Delay != DefaultDelay, "--delay has no effect, because only a program that ends has cells with a delay"},
		{!ends && o.Outage != 0, "--outage has no effect, because it applies only to a program that ends"},
		{isApplication && b.Survey.Ordered, "--ordered has no effect with --requests"},
		{isApplication && !criteria.Identity.Empty(), "--identity has no effect with --requests"},
	})
}

// IdleInSingleRun returns a warning for each flag that has no effect in a single run.
func (o *Options) IdleInSingleRun() []string {
	const notCompared = ", because a single run compares outputs only with --input"
	lacksInput := len(o.Inputs) == 0
	return warningsOf([]idleFlag{
		o.idleForeignWrites(),
		{len(o.Copies) > 0 && len(o.Dependencies) == 0, "--copy has no effect without --dependency"},
		{len(o.RequiredCopies) > 0 && len(o.Dependencies) == 0, "--require-copy has no effect without --dependency"},
		{lacksInput && len(o.Calls) > 0, "--calls has no effect" + notCompared},
		{lacksInput && o.CallsKey != "", "--calls-key has no effect" + notCompared},
		{lacksInput && o.Effects != "", "--effects has no effect but to allow a run without records" + notCompared},
		{lacksInput && len(o.Last) > 0, "--last has no effect" + notCompared},
		{lacksInput && len(o.Promises) > 0, "--expect has no effect for a single output" + notCompared},
	})
}
