package dependency

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// Link completes the clones of one run, so that a statement at one proxy finds the clone of another. Call it before the program starts, and
// again if more proxies have started.
func Link(ctx context.Context, proxies []*Proxy) error {
	var handlers []*databaseHandler
	var clones []database.Clone
	for _, p := range proxies {
		if h, ok := p.handler.(*databaseHandler); ok {
			handlers, clones = append(handlers, h), append(clones, h.Clone)
		}
	}
	for _, h := range handlers {
		if linked, ok := h.Clone.(database.Linked); ok {
			if err := linked.Link(ctx, clones); err != nil {
				return fmt.Errorf("%s: %w", h.proxy.name(), err)
			}
		}
		if lacking := h.Uncopied(); lacking != "" {
			h.proxy.server.warnings.add("uncopied", fmt.Sprintf("the copies of database %q lack %s", h.server.source.Name(), lacking))
		}
	}
	return nil
}
