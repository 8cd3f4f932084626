package fault

import "github.com/fencepostmq/fencepost/internal/wire"

// A Part is the smallest part of a request that a condition can match, for faults that are no rules.
type Part struct {
	wire.TopicPartition        // "" and -1 if the part has none
	Group, Txn          string // "" for none
}

// Parts returns the parts of a request, at least one.
func Parts(req *wire.Request) (all []Part) {
	for _, t := range appendTargets(nil, req, 0) {
		all = append(all, Part{t.topicPartition(), t.group, t.txn})
	}
	return all
}
