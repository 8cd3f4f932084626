package sweep

import "github.com/fencepostmq/fencepost/internal/sweep/stage"

// feedWaves feeds the first n thirds of the input, each after the program has got the one before.
func (p *player) feedWaves(n int) {
	for wave := 1; wave <= n; wave++ {
		if in, to := p.stage.Input, p.spec.input.Thirds(wave); in.Fed() < to {
			if in.Fed() > 0 {
				p.awaitFetched(wavePause)
			}
			in.Feed(to)
		}
	}
}

// feedPrelude feeds the records that the program filters out before its first record with an effect. A fault at their commit would show nothing.
func (p *player) feedPrelude() {
	if n := p.base.Load.Prelude; n > 0 {
		p.stage.Input.Feed(n)
		p.awaitFetched(wavePause)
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
			p.await(func(v *stage.Snapshot) bool {
				return p.sprung() || v.Fetched && v.Idle >= p.spec.Timers.Quiet || p.hasStalled(v)
			})
		}
	}
	p.await(func(v *stage.Snapshot) bool { return p.sprung() || p.isPastTrap(v) })
	if !p.sprung() {
		p.abandon("")
	}
	return input
}

// isPastTrap reports whether the program has done all that it is going to do with its input so far.
func (p *player) isPastTrap(v *stage.Snapshot) bool {
	t := p.spec.Timers
	return v.Settled && v.Idle >= t.Quiet && p.spec.input.Len() > 0 || v.Idle >= p.base.Pace.patience(t.Flush)
}
