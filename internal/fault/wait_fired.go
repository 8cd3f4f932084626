package fault

import (
	"context"
	"fmt"
)

// Fired returns how often a rule has fired. The rule is given by its name or its text; "" counts all
// rules but observers. Equal faults count together. The error is ErrNoSuchRule.
func (in *Injector) Fired(nameOrRule string) (int, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	fired, _, err := in.firedLocked(nameOrRule)
	return fired, err
}

// firedLocked returns how often a rule fired, and how often it can fire.
func (in *Injector) firedLocked(nameOrRule string) (fired, limit int, err error) {
	var like *activeRule
	if nameOrRule != "" {
		if like, err = in.findLocked(nameOrRule); err != nil {
			return 0, 0, err
		}
	}
	if like != nil && like.rule.IsObserver() {
		return like.fired, All, nil // an equal observer has counted the same requests
	}
	for _, a := range in.rules {
		if a.rule.IsObserver() {
			continue
		}
		if like == nil || a.text == like.text {
			fired += a.fired
			limit += min(a.rule.Times, All-limit)
		}
	}
	return fired, limit, nil
}

// WaitFired waits until a rule has fired n times since it was added or reset, see Fired. It returns
// just before the rule delays, changes or drops the nth request. It returns an error if there is no
// such rule, if the rule cannot fire n times, or if ctx ends first. The error says why.
func (in *Injector) WaitFired(ctx context.Context, nameOrRule string, n int) error {
	for {
		in.mu.Lock()
		fired, limit, err := in.firedLocked(nameOrRule)
		if in.changed == nil {
			in.changed = make(chan struct{})
		}
		changed := in.changed
		in.mu.Unlock()
		switch {
		case err != nil || fired >= n:
			return err
		case limit < n && nameOrRule != "":
			return fmt.Errorf("fault %q: %w %d times: want times=%d or times=all", nameOrRule, ErrNeverFires, n, n)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return in.notFired(nameOrRule, fired, n)
		}
	}
}

// notFired returns the error of WaitFired after ctx has ended.
func (in *Injector) notFired(nameOrRule string, fired, n int) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	reason := ""
	if a, err := in.findLocked(nameOrRule); err == nil && a.fired == 0 {
		reason = "; " + a.status(in.requestCounts()).NearMiss
	}
	return fmt.Errorf("fault %q %w, only %d of %d times%s", nameOrRule, ErrNotFired, fired, n, reason)
}

// notifyLocked wakes those who wait in WaitFired.
func (in *Injector) notifyLocked() {
	if in.changed != nil {
		close(in.changed)
		in.changed = nil
	}
}
