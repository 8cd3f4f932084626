package compare

import (
	"maps"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// HasOnlyEqualRepeats reports whether each duplicate in a topic has the key and the value of an earlier record, and hides no loss.
func (r *Reference) HasOnlyEqualRepeats(topic string, run Run) bool {
	count := func(run Run) map[Kind]int {
		records := map[Kind]int{}
		for _, f := range r.Compare(run) {
			if f.Sink == topic {
				records[f.Kind] += f.Records
			}
		}
		return records
	}
	seen, once := map[[2]string]bool{}, maps.Clone(run)
	once[topic] = lists.Filter(run[topic], func(record Record) bool {
		content := [2]string{string(record.Key), string(record.Value)}
		isFirst := !seen[content]
		seen[content] = true
		return isFirst
	})
	left := count(once)
	return left[Duplicated] == 0 && left[Lost] <= count(run)[Lost]
}
