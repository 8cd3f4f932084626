package fault

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// recordDrop remembers a connection that stays open, although a request on it gets no response.
func (in *Injector) recordDrop(conn *wire.Conn) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.dropped = slices.DeleteFunc(in.dropped, func(c *wire.Conn) bool { return c == conn || !c.IsServed() })
	in.dropped = append(in.dropped, conn)
}

// IsResponseAwaited reports whether a client may still wait for a dropped response, also if the rule is gone.
// Most clients close the connection at their request timeout.
func (in *Injector) IsResponseAwaited() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(in.dropped, (*wire.Conn).IsServed)
}
