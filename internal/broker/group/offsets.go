package group

import (
	"cmp"
	"slices"
	"time"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kerr"
)

// maxMetadata is the default of Kafka's offset.metadata.max.bytes. Kafka compares it
// with the length of a Java string, which is in UTF-16 units.
const maxMetadata = 4096

// A Partition names a partition by the name of its topic.
type Partition struct {
	Topic  string
	Number int32
}

// A CommittedOffset is an offset as a client committed it. The coordinator accepts
// any number.
type CommittedOffset struct {
	Offset      int64
	LeaderEpoch int32 // -1 if unknown
	Metadata    string
}

func (o *CommittedOffset) size(topic string) int64 {
	return int64(overhead + len(topic) + len(o.Metadata))
}

// A storedOffset is an offset with the time of its request.
type storedOffset struct {
	CommittedOffset
	committed int64 // in ms since 1970
	expires   int64 // the same; 0 if it stays
}

// A PartitionOffset is a committed offset with its partition.
type PartitionOffset struct {
	Partition
	CommittedOffset
}

// A CommitRequest is an OffsetCommit or a TxnOffsetCommit request.
type CommitRequest struct {
	MemberRef // Generation is -1 for a client that is not a member
	Offsets   []PartitionOffset
	// HasEpochs means that the version of the request can return the epoch errors of the consumer protocol.
	HasEpochs bool
	// RetentionMillis is how long the offsets stay once the group is empty, from now on. With nil they stay for ever.
	RetentionMillis *int64
}

// Commit stores offsets. It returns an error or nil for each offset, or one error for
// the whole request. Clients that are not members can commit to groups without
// members; that creates the group.
func (c *Coordinator) Commit(r CommitRequest) ([]error, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g, err := c.committableLocked(&r)
	if err != nil {
		return nil, err
	}
	results := make([]error, len(r.Offsets))
	now := time.Now().UnixMilli()
	for i, o := range r.Offsets {
		results[i] = c.storeLocked(g, o.Partition, storedOffset{o.CommittedOffset, now, expiry(now, r.RetentionMillis)})
		if results[i] == nil {
			g.supersedePending(o.Partition)
		}
	}
	return results, nil
}

// committableLocked returns the group that a request may commit to.
func (c *Coordinator) committableLocked(r *CommitRequest) (*group, error) {
	ref := r.MemberRef
	g := c.groups[ref.Group]
	switch {
	case g == nil && ref.Generation >= 0, g != nil && g.kind() == Share:
		return nil, kerr.GroupIDNotFound
	case g == nil:
		return c.createLocked(ref.Group)
	case ref.Generation < 0 && g.state() == Empty:
		return g, nil
	case g.consumer != nil:
		m := g.consumer.find(ref.MemberID)
		if m != nil && m.classic == nil && !r.HasEpochs {
			return nil, kerr.UnsupportedVersion
		}
		return g, g.consumer.checkCommit(r)
	}
	return g, g.classic.checkCommit(ref)
}

// checkCommit fails if the client may not commit to a group with members. A commit
// keeps a member alive like a heartbeat.
func (g *classicGroup) checkCommit(ref MemberRef) error {
	m, err := g.lookup(ref.MemberID, ref.InstanceID)
	switch {
	case err != nil:
		return err
	case ref.Generation != g.generation:
		return kerr.IllegalGeneration
	case g.state == CompletingRebalance:
		return kerr.RebalanceInProgress
	}
	g.restartSession(m)
	return nil
}

// storeLocked stores an offset in place of the previous one.
func (c *Coordinator) storeLocked(g *group, p Partition, o storedOffset) error {
	old, replaces := g.offsets[p.Topic][p.Number]
	if err := c.reserveOffsetLocked(g, PartitionOffset{p, o.CommittedOffset}, replaces); err != nil {
		return err
	}
	if replaces {
		c.releaseOffsetLocked(g, p.Topic, old.CommittedOffset)
	}
	if g.offsets[p.Topic] == nil {
		g.offsets[p.Topic] = map[int32]storedOffset{}
	}
	g.offsets[p.Topic][p.Number] = o
	c.publishOffsetLocked(g, p)
	return nil
}

// reserveOffsetLocked checks the limits for an offset and counts it. The caller
// releases the offset that it replaces, if any.
func (c *Coordinator) reserveOffsetLocked(g *group, o PartitionOffset, replaces bool) error {
	if exceedsJavaLength(o.Metadata, maxMetadata) {
		return kerr.OffsetMetadataTooLarge
	}
	if !replaces && c.offsets >= maxOffsets {
		return errTooManyOffsets
	}
	if err := c.reserveLocked(o.size(o.Topic)); err != nil {
		return err
	}
	c.offsets++
	c.byTopic.Add(o.Topic, g)
	return nil
}

func (c *Coordinator) releaseOffsetLocked(g *group, topic string, o CommittedOffset) {
	c.offsets--
	c.bytes -= o.size(topic)
	c.byTopic.Remove(topic, g)
}

// exceedsJavaLength reports whether text has more than n UTF-16 units.
func exceedsJavaLength(text string, n int) bool {
	if len(text) <= n {
		return false
	}
	for _, r := range text {
		n -= utf16.RuneLen(r)
	}
	return n < 0
}

// deleteOffsetLocked deletes what a group committed for a partition, also in open
// transactions.
func (c *Coordinator) deleteOffsetLocked(g *group, p Partition) {
	if o, ok := g.offsets[p.Topic][p.Number]; ok {
		c.releaseOffsetLocked(g, p.Topic, o.CommittedOffset)
		delete(g.offsets[p.Topic], p.Number)
		if len(g.offsets[p.Topic]) == 0 {
			delete(g.offsets, p.Topic)
		}
		c.publishOffsetLocked(g, p)
	}
	for producerID := range g.pending {
		c.deletePendingLocked(g, producerID, p)
	}
}

func (c *Coordinator) deleteTopicLocked(g *group, topic string) {
	for n := range g.offsets[topic] {
		c.deleteOffsetLocked(g, Partition{topic, n})
	}
	for producerID, pending := range g.pending {
		for p := range pending {
			if p.Topic == topic {
				c.deletePendingLocked(g, producerID, p)
			}
		}
	}
}

func (c *Coordinator) deleteAllOffsetsLocked(g *group) {
	for topic := range g.offsets {
		c.deleteTopicLocked(g, topic)
	}
	for producerID, pending := range g.pending { // topics with offsets only in open transactions
		for p := range pending {
			c.deletePendingLocked(g, producerID, p)
		}
	}
}

// Offset returns the offset that a group committed for a partition, and reports whether it committed one.
func (c *Coordinator) Offset(id string, p Partition) (_ CommittedOffset, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var o storedOffset
	if g := c.groups[id]; g != nil {
		o, ok = g.offsets[p.Topic][p.Number]
	}
	return o.CommittedOffset, ok
}

// Offsets returns the committed offsets of a group, sorted by topic and partition. Those of open
// transactions are omitted.
func (c *Coordinator) Offsets(id string) (all []PartitionOffset) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[id]
	if g == nil {
		return nil
	}
	for topic, partitions := range g.offsets {
		for n, o := range partitions {
			all = append(all, PartitionOffset{Partition{topic, n}, o.CommittedOffset})
		}
	}
	slices.SortFunc(all, func(a, b PartitionOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Number, b.Number))
	})
	return all
}

// CheckFetch fails if a client may not fetch the offsets of a group. In a consumer
// group, a request that names a member or an epoch has to name the right ones.
func (c *Coordinator) CheckFetch(id string, memberID *string, epoch int32) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[id]
	if g == nil || g.consumer == nil || memberID == nil && epoch < 0 {
		return nil
	}
	var m *consumerMember
	if memberID != nil {
		m = g.consumer.find(*memberID)
	}
	return m.checkEpoch(epoch)
}

// DeleteOffsets deletes offsets of topics that no member is subscribed to
// (OffsetDelete). It returns an error or nil for each partition, or one error for the
// whole request.
func (c *Coordinator) DeleteOffsets(id string, partitions []Partition) ([]error, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[id]
	switch {
	case id == "":
		return nil, kerr.InvalidGroupID
	case g == nil, g.kind() == Share:
		return nil, kerr.GroupIDNotFound
	case g.classic != nil && g.classic.state != Empty && g.classic.protocolType != consumerProtocolType:
		return nil, kerr.NonEmptyGroup
	}
	results := make([]error, len(partitions))
	for i, p := range partitions {
		if g.isSubscribed(p.Topic) {
			results[i] = kerr.GroupSubscribedToTopic
			continue
		}
		c.deleteOffsetLocked(g, p)
	}
	return results, nil
}

func (g *group) isSubscribed(topic string) bool {
	if g.consumer != nil {
		return g.consumer.isSubscribed(topic)
	}
	return g.classic.isSubscribed(topic)
}

// DeleteTopic deletes the offsets of all groups for a topic that was deleted.
func (c *Coordinator) DeleteTopic(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for g := range c.byTopic[name] {
		c.deleteTopicLocked(g, name)
	}
}
