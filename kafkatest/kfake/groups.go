package kfake

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A GroupInfo describes a group of any type.
type GroupInfo struct {
	Group   string
	State   string                           // as Kafka names it, such as Stable
	Epoch   int32                            // or the generation of a classic group
	Members []GroupMember                    // sorted by their ids
	Commits map[string]map[int32]GroupCommit // by topic and partition
}

// A GroupMember describes a member of a group.
type GroupMember struct {
	MemberID         string
	InstanceID       *string
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
	Assignment       map[string][]int32 // the partitions by topic
}

// A GroupCommit is a committed offset.
type GroupCommit struct {
	Offset      int64
	LeaderEpoch int32
	Metadata    string
	At          time.Time
}

// NumAssigned counts the partitions of all members.
func (g *GroupInfo) NumAssigned() (n int) {
	for _, m := range g.Members {
		n += m.NumAssigned()
	}
	return n
}

// NumAssigned counts the partitions of the member.
func (m *GroupMember) NumAssigned() (n int) {
	for _, partitions := range m.Assignment {
		n += len(partitions)
	}
	return n
}

// GroupInfo describes a group, or returns nil if there is none.
func (c *Cluster) GroupInfo(group string) *GroupInfo {
	g := c.memory.GroupSnapshot(group)
	if g == nil {
		return nil
	}
	info := &GroupInfo{Group: group, State: g.State.String(), Epoch: g.Epoch, Commits: map[string]map[int32]GroupCommit{}}
	for _, m := range g.Members {
		info.Members = append(info.Members, GroupMember(m))
	}
	slices.SortFunc(info.Members, func(a, b GroupMember) int { return strings.Compare(a.MemberID, b.MemberID) })
	for _, o := range g.Offsets {
		if info.Commits[o.Topic] == nil {
			info.Commits[o.Topic] = map[int32]GroupCommit{}
		}
		info.Commits[o.Topic][o.Number] = GroupCommit{o.Offset, o.LeaderEpoch, o.Metadata, o.Committed}
	}
	return info
}

// pollInterval is how often WaitGroupInfo looks at a group.
const pollInterval = 5 * time.Millisecond

// WaitGroupInfo waits until done returns true, or ctx ends. It returns the last argument of done, which is nil while there is no such group.
func (c *Cluster) WaitGroupInfo(ctx context.Context, group string, done func(*GroupInfo) bool) (*GroupInfo, error) {
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	info := c.GroupInfo(group)
	for ; !done(info); info = c.GroupInfo(group) {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return info, ctx.Err()
		}
	}
	return info, nil
}

// WaitGroupStable waits until a group is stable with exactly so many members, or with -1 any number.
func (c *Cluster) WaitGroupStable(ctx context.Context, group string, members int) (*GroupInfo, error) {
	return c.WaitGroupInfo(ctx, group, func(g *GroupInfo) bool {
		if g == nil || g.State != "Stable" {
			return false
		}
		return members < 0 || members == len(g.Members)
	})
}

// SetGroupConfigs sets configs of a group, which need not exist yet. It has no result, so it panics if Kafka rejects one.
func (c *Cluster) SetGroupConfigs(group string, configs map[string]string) {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for name, value := range configs {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	}
	resp := c.request(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}})
	result := resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]
	if err := errorOf(result.ErrorCode, result.ErrorMessage); err != nil {
		panic(fmt.Errorf("invalid configs for group %q: %w", group, err))
	}
}
