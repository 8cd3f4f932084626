package fault

import "github.com/fencepostmq/fencepost/internal/wire"

// An aim limits one rule to some requests.
type aim struct {
	text string // of the rule, in canonical form
	hits func(*wire.Request) bool
}

func (a aim) misses(r *activeRule, req *wire.Request) bool { return r.text == a.text && !a.hits(req) }

// Aim lets a rule see only some requests, also if it is added later. It replaces an earlier aim.
func (in *Injector) Aim(rule string, hits func(*wire.Request) bool) error {
	r, err := Parse(rule)
	if err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.aim = aim{r.String(), hits}
	return nil
}
