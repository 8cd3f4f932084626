package journal

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"pgregory.net/rapid"
)

// TestRecentMap compares the map with a list. All keys are in two buckets.
func TestRecentMap(t *testing.T) {
	var keys []uint64
	for key := uint64(0); len(keys) < 12; key++ {
		if bucketOf(key) < 2 {
			keys = append(keys, key)
		}
	}
	tier.Check(t, func(t *rapid.T) {
		var m recentMap[uint64]
		var recent []uint64
		limit := rapid.IntRange(1, 8).Draw(t, "limit")
		for _, key := range rapid.SliceOfN(rapid.SampledFrom(keys), 30, 100).Draw(t, "keys") {
			v, added := m.findOrAdd(key, limit)
			if added == slices.Contains(recent, key) || added && *v != 0 || !added && *v != key {
				t.Fatalf("key %d has the value %d, added %v, after %v", key, *v, added, recent)
			}
			if *v = key; added {
				recent = append(recent[max(0, len(recent)+1-limit):], key)
			}
		}
	})
}
