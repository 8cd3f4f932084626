package stage

import (
	"context"
	"path"
	"slices"
	"strings"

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

// usesFormerName reports whether the user's flags call a table by the name that it had in an earlier release, and never by today's.
// For example, the key login:ana@example.com:tries was in the table login.ana@example.com, and is now in login.tries.
// A pattern that fits both, such as login.*, decides nothing.
func usesFormerName(patterns []string, name, former string) bool {
	isUsed := false
	for _, pattern := range patterns {
		ofName, ofFormer := matchedLength(pattern, name), matchedLength(pattern, former)
		if ofName > ofFormer {
			return false
		}
		if ofFormer > ofName {
			isUsed = true
		}
	}
	return isUsed
}

// matchedLength returns the length of TABLE in a pattern TABLE or TABLE.FIELD, or 0 if the pattern is for other tables.
func matchedLength(pattern, table string) int {
	for end := len(pattern); end > 0; end = strings.LastIndexByte(pattern[:end], '.') {
		if matches, _ := path.Match(pattern[:end], table); matches {
			return end
		}
	}
	return 0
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
