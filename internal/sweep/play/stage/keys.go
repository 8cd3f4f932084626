package stage

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// This file reads the keys of Redis.

func (p *Proxy) readKeys(ctx context.Context) ([]dependency.Table, error) {
	tables, expiring, err := p.Calls.Keys(ctx)
	p.Expiring = nil
	for _, name := range expiring {
		if !p.ignores(p.prefix + name) {
			p.Expiring = append(p.Expiring, p.prefix+name)
		}
	}
	return slices.DeleteFunc(tables, func(t dependency.Table) bool { return p.ignores(p.prefix + t.Name) }), err
}
