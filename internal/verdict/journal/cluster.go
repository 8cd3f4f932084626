package journal

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// cluster counts the crashes and moved leaders since the last Reset.
type cluster struct {
	verdict.ClusterCounts
	stuck []string // topics that no other broker could take over
}

// BrokerCrashed counts a crash. cause is a fault rule, or what else crashed the broker.
func (j *Journal) BrokerCrashed(cause string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.state.cluster.Crashes++
	j.state.history.crashed(time.Now(), cause)
}

// LeadersMoved counts n partitions that got another leader. stuck lists the topics with a partition that is offline,
// because its only replica is down.
func (j *Journal) LeadersMoved(n int, stuck []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	c := &j.state.cluster
	if c.LeadersMoved += n; n > 0 {
		j.state.history.fault(time.Now(), facts.FaultSource{})
	}
	c.stuck = append(c.stuck, stuck...)
	slices.Sort(c.stuck)
	c.stuck = slices.Compact(c.stuck)
}
