package verdict

import (
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// describeShares returns a Group for each share group in each topic.
func describeShares(shares []facts.Share, log facts.Log) map[facts.Topic]map[string]*Group {
	all := map[facts.Topic]map[string]*Group{}
	for _, s := range shares {
		if all[s.Topic] == nil {
			all[s.Topic] = map[string]*Group{}
		}
		if all[s.Topic][s.Group] == nil {
			all[s.Topic][s.Group] = &Group{Name: s.Group, Topic: s.Topic.Name, Share: true}
		}
		g, l := all[s.Topic][s.Group], log.Partitions[s.Partition]
		g.Consumed += l.Count(s.Sent...)
		g.ReadAgain += l.Count(s.Again...)
		g.Rejected += l.Count(s.Rejected...)
		if s.Start >= 0 && l != nil {
			seen := *l
			seen.End = max(s.End, l.End)
			g.Lag += seen.Lag(s.Start, s.Finished)
		}
	}
	return all
}
