package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const streamsType = "streams"

// describeStreams asks the coordinator itself, because the client does not route the requests of Streams groups.
func describeStreams(ctx context.Context, client *kgo.Client, listed kadm.ListedGroup, into map[string]Group) error {
	resp, err := client.Broker(int(listed.Coordinator)).RetriableRequest(ctx, &kmsg.StreamsGroupDescribeRequest{Groups: []string{listed.Group}})
	if err != nil {
		return err
	}
	for _, d := range resp.(*kmsg.StreamsGroupDescribeResponse).Groups {
		if err := kerr.ErrorForCode(d.ErrorCode); errors.Is(err, kerr.GroupIDNotFound) {
			continue
		} else if err != nil {
			return fmt.Errorf("group %q: %w", d.Group, err)
		}
		g := Group{Name: d.Group, State: d.State, Type: streamsType, coordinator: listed.Coordinator}
		sources := sourceTopics(d.Topology)
		for _, m := range d.Members {
			assigned := kadm.TopicsSet{}
			for _, tasks := range m.Assignment.ActiveTasks {
				for _, topic := range sources[tasks.SubtopologyID] {
					assigned.Add(topic, tasks.Partitions...)
				}
			}
			g.addMember(m.MemberID, m.ClientID, m.InstanceID, assigned)
		}
		into[d.Group] = g
	}
	return nil
}

// sourceTopics returns the topics that each subtopology reads.
func sourceTopics(t *kmsg.StreamsGroupDescribeResponseGroupTopology) map[string][]string {
	if t == nil {
		return nil
	}
	all := map[string][]string{}
	for _, s := range t.Subtopologies {
		all[s.SubtopologyID] = slices.Clone(s.SourceTopics)
		for _, r := range s.RepartitionSourceTopics {
			all[s.SubtopologyID] = append(all[s.SubtopologyID], r.Topic)
		}
	}
	return all
}

// leaveStreams sends the last heartbeat of a member.
func leaveStreams(ctx context.Context, client *kgo.Client, g *Group, m kmsg.LeaveGroupRequestMember) (code int16, _ error) {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.InstanceID, req.MemberEpoch = g.Name, m.MemberID, m.InstanceID, leaveEpoch
	resp, err := client.Broker(int(g.coordinator)).RetriableRequest(ctx, req)
	if err != nil {
		return 0, err
	}
	return resp.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode, nil
}
