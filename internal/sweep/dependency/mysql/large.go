package mysql

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// findLarge returns the fingerprints of the template's large tables.
func (s *Source) findLarge(ctx context.Context) (map[string]string, error) {
	c, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer c.close()
	relations, err := listRelations(ctx, c, s.template)
	if err != nil {
		return nil, err
	}
	large := map[string]string{}
	for _, r := range relations {
		isLarge, err := r.isLarge(ctx, c, s.template)
		if isLarge {
			large[r.Name], err = r.fingerprint(ctx, c, s.template)
		}
		if err != nil {
			return nil, err
		}
	}
	return large, nil
}

// isUntouched reports whether a table is large, and as in the template in all runs so far.
func (c *Clone) isUntouched(ctx context.Context, conn conn, r relation) (bool, error) {
	want, isLarge := c.source.large[r.Name]
	if !isLarge || c.source.touched.Has(r.Name) {
		return false, nil
	}
	got, err := r.fingerprint(ctx, conn, c.name)
	if err == nil && got != want {
		c.source.touched.Add(r.Name)
	}
	return got == want, err
}

func (s *Source) Originals(ctx context.Context, names []string) ([]database.Table, error) {
	c, err := s.connect(ctx, forSnapshots...)
	if err != nil {
		return nil, err
	}
	defer c.close()
	skip := func(name string) bool { return !slices.Contains(names, name) }
	return readTables(ctx, c, s.template, skip, func(relation) (bool, error) { return false, nil })
}
