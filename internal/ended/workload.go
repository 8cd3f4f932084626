package ended

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Workload counts what a program sends without faults.
type Workload struct {
	Produces int               `json:"produces"` // Produce requests
	Inits    int               `json:"inits"`    // InitProducerId requests
	Records  map[string]uint64 `json:"records"`  // by topic
	// Contents has the sums of these records, by topic.
	Contents map[string]verdict.Contents `json:"-"`

	Commits int `json:"commits,omitempty"`  // OffsetCommit requests
	TxnEnds int `json:"txn_ends,omitempty"` // EndTxn requests
	Brokers int `json:"brokers,omitempty"`  // 0 for a single one

	Upstream bool `json:"-"` // the brokers are those of a real cluster

	// These requests reached the broker. Others did not because of the fault rules of a scenario file.
	HandledProduces int `json:"-"`
	HandledInits    int `json:"-"`
}

// requests returns how many Produce and InitProducerId requests a rule of a phase can fire on.
func (w Workload) requests(phase string) (produces, inits int) {
	if phase == cell.After {
		return w.HandledProduces, w.HandledInits
	}
	return w.Produces, w.Inits
}
