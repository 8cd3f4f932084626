package broker

import "github.com/twmb/franz-go/pkg/kmsg"

// ListPartitionReassignments, version 0.
//
// The list is always empty, because a reassignment is complete at once. Tools ask for it when they describe a topic.

func (*Broker) listPartitionReassignments(r *kmsg.ListPartitionReassignmentsRequest) kmsg.Response {
	return r.ResponseKind()
}
