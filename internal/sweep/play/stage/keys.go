package stage

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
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

// OtherKeys returns the keys that are no outputs, or nil. An error only leaves them out, because no verdict rests on them.
func (s *Stage) OtherKeys() (keys compare.Run) {
	for _, p := range s.Proxies {
		if p.comparesKeys {
			continue
		}
		ctx, cancel := context.WithTimeout(s.Context(), commandTimeout)
		tables, _ := p.readKeys(ctx)
		cancel()
		for _, t := range tables {
			if keys == nil {
				keys = compare.Run{}
			}
			sink, _, rows := p.sinkOf(t)
			keys[sink] = rows
		}
	}
	return keys
}
