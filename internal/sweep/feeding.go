package sweep

import (
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// feedWaves feeds the first n thirds of the input, each after the program has got the one before.
func (p *player) feedWaves(n int) {
	for wave := 1; wave <= n; wave++ {
		if in, to := p.stage.Input, p.spec.input.Thirds(wave); in.Fed() < to {
			if in.Fed() > 0 {
				p.awaitGoal(pace.NextWave)
			}
			in.Feed(to)
		}
	}
}

// feedLead feeds all topics but the last, if they are fed in order: each after the program has handled the one before.
func (p *player) feedLead() {
	in := p.spec.input
	for n := p.stage.Input.Fed() + 1; n <= in.Lead; n++ {
		if in.Index.Input(n).Topic != in.Index.Input(n-1).Topic {
			p.stage.Input.Feed(n)
			p.awaitGoal(pace.Handled)
		}
	}
}

// feedPrelude feeds the records that the program filters out before its first record with an effect. A fault at their commit would show nothing.
func (p *player) feedPrelude() {
	if n := p.base.Load.Prelude; n > 0 {
		p.stage.Input.Feed(n)
		p.awaitGoal(pace.NextWave)
	}
}

// spring arms the trap of the cell, and feeds up to two thirds of the input until the program has come to it. It returns the input record that
// the trap is meant for. If the program does not come to it, the cell is abandoned.
func (p *player) spring() (input int) {
	in := p.spec.input
	input = p.base.Load.Prelude
	steps := []int{max(input+1, in.Thirds(1)), in.Thirds(2)}
	if at := p.trial.point.Dependency; at == "" {
		p.feedPrelude()
	} else if at != stage.RegistryVariable { // a client asks the registry only once
		input = p.base.Load.recordOf(at)
		p.warmUp(input)
		steps = append([]int{input + 1}, steps...)
	}
	p.arm()
	for _, n := range steps {
		if !p.sprung() && p.stage.Input.Fed() < min(n, in.Len()) {
			p.stage.Input.Feed(n)
			p.awaitTrap(pace.Idle)
		}
	}
	p.awaitTrap(pace.PastTrap)
	if !p.sprung() {
		p.abandon("")
	}
	return input
}
