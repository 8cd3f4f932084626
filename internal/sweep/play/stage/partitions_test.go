package stage

import (
	"maps"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestChoosePartitions(t *testing.T) {
	topics := []kafkatest.Option{kafkatest.TopicSpec("orders"), kafkatest.TopicSpec("middle"), kafkatest.TopicSpec("given:1")}
	for name, c := range map[string]struct {
		user   []kafkatest.Option
		want   map[string]int
		chosen []string
	}{
		"by the sweep": {nil, map[string]int{"orders": 2, "middle": 1, "given": 1}, []string{"orders", "middle"}},
		"by the user":  {[]kafkatest.Option{kafkatest.BrokerConfig("num.partitions=1")}, map[string]int{"orders": 1, "middle": 1, "given": 1}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var chosen []string
			l := Launch{Partitions: 2, OnePartition: []string{"middle"}, OnChosen: func(topic string) { chosen = append(chosen, topic) }}
			b := kafkatest.RunT(t, slices.Concat([]kafkatest.Option{l.ChoosePartitions, kafkatest.InMemory()}, topics, c.user)...)
			got := map[string]int{}
			for _, p := range b.Cluster().Partitions {
				got[p.Topic]++
			}
			if !maps.Equal(got, c.want) || !slices.Equal(chosen, c.chosen) {
				t.Errorf("got %v, of which %q are chosen; want %v and %q", got, chosen, c.want, c.chosen)
			}
		})
	}
}
