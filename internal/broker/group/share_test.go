package group

import (
	"fmt"
	"testing"
)

func TestAssignShared(t *testing.T) {
	for _, c := range []struct {
		members    int
		partitions int32
		want       string
	}{{1, 3, "[[0 1 2]]"}, {2, 3, "[[0 2] [1]]"}, {3, 2, "[[0] [1] [0]]"}} {
		subscribers := make([]subscriber, c.members)
		for i := range subscribers {
			subscribers[i].topics = []Topic{{Partitions: c.partitions}}
		}
		var got [][]int32
		for _, assigned := range assignShared(subscribers) {
			got = append(got, assigned.byTopic()[0].Partitions)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%d members, %d partitions: got %v, want %s", c.members, c.partitions, got, c.want)
		}
	}
}
