package fault

import "github.com/fencepostmq/fencepost/internal/wire"

// An aim limits one rule to some connections.
type aim struct {
	text string // of the rule, in canonical form
	hits func(*wire.Conn) bool
}

func (a aim) misses(r *activeRule, c *wire.Conn) bool { return r.text == a.text && !a.hits(c) }

// Aim lets a rule see only the requests of some connections, also if it is added later. It replaces an earlier aim.
func (in *Injector) Aim(rule string, hits func(*wire.Conn) bool) error {
	r, err := Parse(rule)
	if err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.aim = aim{r.String(), hits}
	return nil
}
