package trial

import (
	"testing"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// TestShares has a letter for the key of each record. Capitals are in the second partition.
func TestShares(t *testing.T) {
	for _, c := range []struct {
		name, keys string
		want       Shares
	}{
		{"keys that take turns", "aAaAaAaAaA", Shares{Alone: 2, Together: 4, HasKeys: true}},
		{"the first key of a partition does not come back", "aBaBaAaAaA", Shares{Alone: 6, Together: 8, HasKeys: true}},
		{"no key of a partition comes three times", "aAaAaBaBaC", Shares{Alone: 2, Together: 4, HasKeys: true, LacksKey: true}},
	} {
		in, at := &spec.Input{}, make([]trace.Location, len(c.keys))
		for i, key := range c.keys {
			in.Records = append(in.Records, compare.Record{Key: []byte{byte(key)}})
			if unicode.IsUpper(key) {
				at[i].Partition.Partition = 1
			}
		}
		if got := SharesOf(in, at); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
