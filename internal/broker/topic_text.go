package broker

import (
	"fmt"
	"strconv"
	"strings"
)

// ParseTopic parses NAME[:PARTITIONS[:key=value,...]], such as orders:3.
func ParseTopic(spec string) (Topic, error) {
	name, rest, hasPartitions := strings.Cut(spec, ":")
	if !hasPartitions {
		return NewTopic(name, -1, nil)
	}
	count, configs, hasConfigs := strings.Cut(rest, ":")
	n, err := strconv.ParseInt(count, 10, 32)
	if err != nil || n < 1 {
		return Topic{}, fmt.Errorf("topic %q: invalid number of partitions %q: want NAME[:PARTITIONS[:key=value,...]], such as orders:3", spec, count)
	}
	if !hasConfigs {
		return NewTopic(name, int32(n), nil)
	}
	return NewTopic(name, int32(n), splitConfigs(configs))
}

// splitConfigs splits key=value,... into its pairs. A part without = continues a list, as in cleanup.policy=compact,delete.
func splitConfigs(configs string) (pairs []string) {
	start, end := 0, 0 // of the current pair, and of the parts so far with their commas
	for part := range strings.SplitSeq(configs, ",") {
		if end > 0 && strings.Contains(part, "=") {
			pairs = append(pairs, configs[start:end-1])
			start = end
		}
		end += len(part) + 1
	}
	return append(pairs, configs[start:])
}

// NewTopic returns a topic whose configs are given as key=value.
func NewTopic(name string, partitions int32, configs []string) (Topic, error) {
	t := Topic{Name: name, Partitions: partitions, Configs: map[string]string{}}
	for _, pair := range configs {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return Topic{}, fmt.Errorf("topic %q: invalid config %q: want key=value", name, pair)
		}
		t.Configs[key] = value
	}
	return t, nil
}
