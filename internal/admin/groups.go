// Package admin looks at the consumer groups and transactions of a cluster, and ends those of programs that died.
//
// It sends only Kafka's own requests, and reads those of clients, so it works for the brokers in memory and for a real cluster.
package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// ErrNotFound is wrapped by the errors about a group, a member or a transaction that does not exist.
var ErrNotFound = errors.New("not found")

type notFoundError string

func (e notFoundError) Error() string { return string(e) }
func (notFoundError) Unwrap() error   { return ErrNotFound }

func notFound(format string, args ...any) error { return notFoundError(fmt.Sprintf(format, args...)) }

// NoOffset is the committed offset of a partition without a commit, and a position that is not known.
const NoOffset = -1

// A Group is a consumer group.
type Group struct {
	Name  string `json:"group"`
	State string `json:"state"`          // as Kafka names it, such as Stable
	Type  string `json:"type,omitempty"` // share or streams; "" for the classic and the consumer protocol
	// Partitions has all partitions of the topics that the group reads or has committed offsets for.
	Partitions []GroupPartition `json:"partitions"`
	Members    []Member         `json:"members,omitempty"`

	coordinator int32            // of a Streams group
	topics      []string         // that members subscribe to or are assigned
	unknown     []partitionError // left out of Partitions
}

// A partitionError is why the offsets of a partition cannot be listed, for example because it has no leader.
type partitionError struct {
	topic     string
	partition int32
	err       error
}

// A GroupPartition is how far a group has come in a partition.
type GroupPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // -1 without a commit
	Lag       int64  `json:"lag"`       // the records that the group has still to commit
	// Position is the offset that the member with this partition has last asked for, -1 if that is not known. Fetch requests
	// name no group, so they are attributed by their client id.
	Position int64 `json:"position"`
}

// A Member is a member of a consumer group.
type Member struct {
	ID         string             `json:"id"`
	ClientID   string             `json:"client_id"`
	InstanceID string             `json:"instance_id,omitempty"` // of a static member
	Partitions map[string][]int32 `json:"partitions"`            // that are assigned to it, by topic
}

// A LagFunc returns the lag of a group in a partition whose log has the offsets from start to end. committed may be NoOffset.
type LagFunc func(group string, tp wire.TopicPartition, committed, start, end int64) int64

// Groups returns all groups, sorted by name.
func Groups(ctx context.Context, client *kgo.Client, lag LagFunc) ([]Group, error) {
	admin := kadm.NewClient(client)
	groups, err := describeGroups(ctx, client)
	if err != nil || len(groups) == 0 {
		return nil, err
	}
	return groups, addOffsets(ctx, admin, groups, lag)
}

// describeGroups returns the groups with these names that exist, or all, without Group.Partitions. Each protocol has its own request.
func describeGroups(ctx context.Context, client *kgo.Client, names ...string) ([]Group, error) {
	admin := kadm.NewClient(client)
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	var classic, consumer, share, streams []string
	described := map[string]Group{}
	for name, g := range listed {
		switch {
		case len(names) > 0 && !slices.Contains(names, name):
		case g.GroupType == "consumer":
			consumer = append(consumer, name)
		case g.GroupType == shareType:
			share = append(share, name)
		case g.GroupType == streamsType:
			streams, err = append(streams, name), errors.Join(err, describeStreams(ctx, client, g, described))
		default:
			classic = append(classic, name)
		}
	}
	if err := errors.Join(err, describeClassic(ctx, admin, classic, described), describeConsumer(ctx, admin, consumer, described),
		describeShare(ctx, admin, share, described)); err != nil {
		return nil, err
	}
	var all []Group
	for _, name := range slices.Sorted(slices.Values(slices.Concat(classic, consumer, share, streams))) {
		g, ok := described[name]
		if !ok { // it has another type, or has just changed its protocol
			g = Group{Name: name, State: listed[name].State}
		}
		all = append(all, g)
	}
	return all, nil
}

func describeClassic(ctx context.Context, admin *kadm.Client, names []string, into map[string]Group) error {
	if len(names) == 0 { // kadm would describe all
		return nil
	}
	described, err := admin.DescribeGroups(ctx, names...)
	for name, d := range described {
		if errors.Is(d.Err, kerr.GroupIDNotFound) || d.State == "Dead" {
			continue
		} else if d.Err != nil {
			return fmt.Errorf("group %q: %w", name, d.Err)
		}
		g := Group{Name: name, State: d.State, topics: d.JoinTopics()}
		for _, m := range d.Members {
			assigned := kadm.TopicsSet{}
			if a, ok := m.Assigned.AsConsumer(); ok {
				for _, t := range a.Topics {
					assigned.Add(t.Topic, t.Partitions...)
				}
			}
			g.addMember(m.MemberID, m.ClientID, m.InstanceID, assigned)
		}
		into[name] = g
	}
	return err
}

func describeConsumer(ctx context.Context, admin *kadm.Client, names []string, into map[string]Group) error {
	if len(names) == 0 {
		return nil
	}
	described, err := admin.DescribeConsumerGroups(ctx, names...)
	for name, d := range described {
		if errors.Is(d.Err, kerr.GroupIDNotFound) {
			continue
		} else if d.Err != nil {
			return fmt.Errorf("group %q: %w", name, d.Err)
		}
		g := Group{Name: name, State: d.State, topics: d.SubscribedTopics()}
		for _, m := range d.Members {
			g.addMember(m.MemberID, m.ClientID, m.InstanceID, m.Assignment)
		}
		into[name] = g
	}
	return err
}

func (g *Group) addMember(id, clientID string, instanceID *string, assigned kadm.TopicsSet) {
	m := Member{ID: id, ClientID: clientID, Partitions: map[string][]int32{}}
	if instanceID != nil {
		m.InstanceID = *instanceID
	}
	for topic, partitions := range assigned {
		if len(partitions) > 0 {
			m.Partitions[topic] = slices.Sorted(maps.Keys(partitions))
			g.topics = append(g.topics, topic)
		}
	}
	g.Members = append(g.Members, m)
}

// addOffsets sets Group.Partitions, also for the further topics. Without lag, each has a Lag of 0.
func addOffsets(ctx context.Context, admin *kadm.Client, groups []Group, lag LagFunc, further ...string) error {
	var names []string
	for _, g := range groups {
		names = append(names, g.Name)
	}
	committed := admin.FetchManyOffsets(ctx, names...)
	topics := make([][]string, len(groups))
	for i := range groups {
		g := &groups[i]
		if g.Type == shareType {
			committed[g.Name] = shareOffsets(ctx, admin, g.Name)
		}
		if err := committed[g.Name].Err; err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return fmt.Errorf("group %q: %w", g.Name, err)
		}
		g.topics = sortedUnique(g.topics)
		topics[i] = sortedUnique(slices.Concat(g.topics, further, committed[g.Name].CommittedPartitions().Topics()))
	}
	logs, err := listLogs(ctx, admin, sortedUnique(slices.Concat(topics...)))
	if err != nil {
		return err
	}
	for i := range groups {
		g := &groups[i]
		g.Partitions = []GroupPartition{}
		for _, topic := range topics[i] {
			for _, l := range logs[topic] {
				if l.err != nil {
					g.unknown = append(g.unknown, partitionError{topic, l.partition, l.err})
					continue
				}
				p := GroupPartition{Topic: topic, Partition: l.partition, Committed: NoOffset, Position: NoOffset}
				if o, ok := committed[g.Name].Fetched.Lookup(topic, l.partition); ok && o.At >= 0 {
					p.Committed = o.At
				}
				if lag != nil {
					p.Lag = lag(g.Name, wire.TopicPartition{Topic: topic, Partition: l.partition}, p.Committed, l.start, l.end)
				}
				g.Partitions = append(g.Partitions, p)
			}
		}
	}
	return nil
}

// A logRange is the log start offset and the high watermark of a partition.
type logRange struct {
	partition  int32
	start, end int64
	err        error // why the offsets are not known
}

// listLogs returns the partitions of topics in order. It leaves out topics that do not exist.
func listLogs(ctx context.Context, admin *kadm.Client, topics []string) (map[string][]logRange, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	metadata, err := admin.Metadata(ctx, topics...)
	if err != nil {
		return nil, err
	}
	starts, startErr := admin.ListStartOffsets(ctx, topics...) // they return the partitions that did not fail, too
	ends, endErr := admin.ListEndOffsets(ctx, topics...)
	logs := map[string][]logRange{}
	for name, t := range metadata.Topics {
		for _, p := range t.Partitions.Sorted() {
			start, hasStart := starts.Lookup(name, p.Partition)
			end, hasEnd := ends.Lookup(name, p.Partition)
			l := logRange{p.Partition, start.Offset, end.Offset, cmp.Or(start.Err, end.Err)}
			if !hasStart || !hasEnd {
				l.err = cmp.Or(p.Err, startErr, endErr, error(kerr.UnknownTopicOrPartition))
			}
			logs[name] = append(logs[name], l)
		}
	}
	return logs, ctx.Err()
}

func sortedUnique(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
