package group

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// consumerSessionTimeout is the default of group.consumer.session.timeout.ms.
	consumerSessionTimeout = 45 * time.Second
	// assignmentInterval is the default of group.consumer.assignment.interval.ms: the
	// least time between two target assignments, so that members that join together
	// cause one.
	assignmentInterval = time.Second

	// maxRegexes limits the different regular expressions of one group, because
	// each is matched with every topic when topics change.
	maxRegexes = 10
	// maxRegexLength is in bytes.
	maxRegexLength = 1000
)

// A consumerGroup has the members of a group of the consumer protocol (KIP-848). The
// coordinator assigns the partitions. A change reaches the members in three steps:
//
//  1. epoch, the group epoch, grows when members, subscriptions or topics change.
//  2. updateTarget computes a target assignment for this epoch, which is
//     targetEpoch from then on.
//  3. reconcile moves each member to its target and to the target epoch, step by
//     step with its heartbeats: it revokes partitions first, and gets new ones when
//     their previous owners have revoked them.
//
// Members of the classic protocol can be in such a group as well: see migration.go.
//
// The caller of every method holds Coordinator.mu.
type consumerGroup struct {
	c           *Coordinator
	group       *group
	kind        Type
	epoch       int32
	targetEpoch int32
	targetTime  time.Time // of the last target assignment; zero if the next one need not wait
	assignor    string
	members     []*consumerMember
	streams     *streamsGroup // nil unless a member has joined a Streams group

	sessionTimeout time.Duration // as of the last heartbeat; 0 for the default

	topics           *Topics             // the latest snapshot
	subscribedTopics map[string]Topic    // as of epoch, to notice changes
	regexes          map[string][]string // the matching topics of each regular expression, sorted
}

// A memberState tells what a member waits for before it has its target assignment. Kafka
// has the same states (MemberState).
type memberState uint8

const (
	memberStable         memberState = iota
	unrevokedPartitions              // it has to revoke partitions before it gets new ones
	unreleasedPartitions             // other members have to revoke partitions of its target
)

type consumerMember struct {
	id                   string
	instanceID, rackID   *string
	clientID, clientHost string
	rebalanceTimeout     time.Duration
	topicNames           []string // sorted
	regex                string   // "" for none
	assignor             string   // "" for no preference

	epoch, previousEpoch int32 // epoch is leaveStaticEpoch while a static member is away
	state                memberState
	target               partitionSet
	assigned             partitionSet             // what it may read
	revoking             partitionSet             // what it has to revoke, and may still be reading
	assignedAt           map[TopicPartition]int32 // the epoch in which it got each partition of assigned and revoking
	revokesAll           bool                     // it has to revoke everything before it gets its target, see Coordinator.ForceRebalance

	classic *classicMetadata // of a member that uses the classic protocol, or nil
	streams *streamsMember   // in a Streams group, else nil

	bytes          int64 // its share of Coordinator.bytes
	sessionTimer   timer
	rebalanceTimer timer // runs while the member has to revoke partitions, or to send JoinGroup or SyncGroup
}

func newConsumerGroup(c *Coordinator, g *group) *consumerGroup {
	return &consumerGroup{c: c, group: g, kind: Consumer, epoch: 1, targetEpoch: 1, assignor: uniformAssignor, topics: &Topics{}, regexes: map[string][]string{}}
}

func (m *consumerMember) size() int64 {
	n := 2*overhead + len(m.id) + len(m.clientID) + len(m.clientHost) + len(m.regex) + topicNameBytes(m.topicNames)
	if m.classic != nil {
		n += protocolBytes(m.classic.protocols)
	}
	if m.streams != nil {
		n += m.streams.size()
	}
	return int64(n)
}

func topicNameBytes(names []string) (n int) {
	for _, name := range names {
		n += overhead + len(name)
	}
	return n
}

// updateBytes updates a member's share of Coordinator.bytes after the member has changed.
func (g *consumerGroup) updateBytes(m *consumerMember) {
	size := m.size()
	g.c.bytes += size - m.bytes
	m.bytes = size
}

// find returns the member with this id, or nil.
func (g *consumerGroup) find(id string) *consumerMember {
	return findFirst(g.members, func(m *consumerMember) bool { return m.id == id })
}

// findStatic returns the static member with this instance id, or nil.
func (g *consumerGroup) findStatic(instanceID string) *consumerMember {
	return findFirst(g.members, func(m *consumerMember) bool { return m.instanceID != nil && *m.instanceID == instanceID })
}

func (g *consumerGroup) state() State {
	switch {
	case len(g.members) == 0:
		return Empty
	case g.streams != nil && g.streams.layout.problem != nil:
		return NotReady
	case g.epoch > g.targetEpoch:
		return Assigning
	case slices.ContainsFunc(g.members, func(m *consumerMember) bool { return m.state != memberStable || m.epoch != g.targetEpoch }):
		return Reconciling
	}
	return Stable
}

// fence removes a member and starts an epoch without it. The group becomes a
// classic one if all other members use the classic protocol.
func (g *consumerGroup) fence(m *consumerMember) {
	g.members = slices.DeleteFunc(g.members, func(other *consumerMember) bool { return other == m })
	g.c.bytes -= m.bytes
	m.sessionTimer.stop()
	m.rebalanceTimer.stop()
	g.updateSubscribedTopics()
	g.removeUnusedRegexes()
	if g.streams != nil {
		g.streams.removed(m, len(g.members) == 0)
	}
	if m.classic == nil && g.allClassic() {
		g.downgrade()
		return
	}
	g.epoch++
	if len(g.members) == 0 {
		g.targetEpoch, g.targetTime = g.epoch, time.Time{}
		g.c.expireLocked(g.group.id)
	}
}

// restartSession starts the session timeout of a member again: it sent a request, or got the response that
// it waited for, or the group has another protocol.
func (g *consumerGroup) restartSession(m *consumerMember) {
	timeout := cmp.Or(g.sessionTimeout, consumerSessionTimeout)
	if m.classic != nil {
		timeout = m.classic.sessionTimeout
	}
	g.c.startTimerLocked(&m.sessionTimer, timeout, func() { g.fence(m) })
}

func (g *consumerGroup) startRebalanceTimer(m *consumerMember) {
	g.c.startTimerLocked(&m.rebalanceTimer, m.rebalanceTimeout, func() { g.fence(m) })
}

// subscribedNames returns the names of the topics that a member is subscribed to,
// including topics that do not exist.
func (g *consumerGroup) subscribedNames(m *consumerMember) []string {
	names := slices.Concat(m.topicNames, g.regexes[m.regex])
	slices.Sort(names)
	return slices.Compact(names)
}

// isSubscribed reports whether a member may be reading a topic.
func (g *consumerGroup) isSubscribed(topic string) bool {
	return slices.ContainsFunc(g.members, func(m *consumerMember) bool { return slices.Contains(g.subscribedNames(m), topic) })
}

// subscription returns the existing topics that a member is subscribed to.
func (g *consumerGroup) subscription(m *consumerMember) (topics []Topic) {
	for _, name := range g.subscribedNames(m) {
		if t, ok := g.topics.byName[name]; ok {
			topics = append(topics, t)
		}
	}
	return topics
}

// updateTopics takes a newer snapshot of the topics. It reports whether that
// changes what members are subscribed to.
func (g *consumerGroup) updateTopics(topics *Topics, mayDescribe func(string) bool) bool {
	if topics.version <= g.topics.version {
		return false
	}
	g.topics = topics
	changed := false
	for regex, before := range g.regexes {
		g.regexes[regex] = topics.matching(regex, mayDescribe)
		changed = changed || !slices.Equal(before, g.regexes[regex])
	}
	return g.updateSubscribedTopics() || changed
}

// updateSubscribedTopics reports whether the subscribed topics or their partitions
// have changed since its last call.
func (g *consumerGroup) updateSubscribedTopics() bool {
	now := map[string]Topic{}
	for _, m := range g.members {
		for _, name := range g.subscribedNames(m) {
			if t, ok := g.topics.byName[name]; ok {
				now[name] = t
			}
		}
	}
	changed := !maps.Equal(now, g.subscribedTopics)
	g.subscribedTopics = now
	return changed
}

func (g *consumerGroup) removeUnusedRegexes() {
	for regex := range g.regexes {
		if !slices.ContainsFunc(g.members, func(m *consumerMember) bool { return m.regex == regex }) {
			delete(g.regexes, regex)
		}
	}
}

// preferredAssignor returns the assignor that most members prefer.
func (g *consumerGroup) preferredAssignor() string {
	votes := map[string]int{}
	for _, m := range g.members {
		votes[m.assignor]++
	}
	if votes[rangeAssignor] > votes[uniformAssignor] {
		return rangeAssignor
	}
	return uniformAssignor
}

// updateTarget computes the target assignment for the group epoch, unless the last
// one is too recent.
func (g *consumerGroup) updateTarget() {
	now, interval := time.Now(), assignmentInterval
	if g.streams != nil {
		interval = g.streams.interval
	}
	if g.epoch <= g.targetEpoch || !g.targetTime.IsZero() && now.Sub(g.targetTime) < interval {
		return
	}
	for i, target := range g.assign() {
		g.members[i].target = target
	}
	g.targetEpoch, g.targetTime = g.epoch, now
}

// assign returns the target assignment of each member.
func (g *consumerGroup) assign() []partitionSet {
	if g.kind == Streams {
		return g.assignTasks()
	}
	subscribers := make([]subscriber, len(g.members))
	for i, m := range g.members {
		subscribers[i] = subscriber{m.id, g.subscription(m), m.target}
		if m.instanceID != nil {
			subscribers[i].id = *m.instanceID
		}
	}
	if g.kind == Share {
		return assignShared(subscribers)
	}
	return assignors[g.assignor](subscribers)
}

// reconcile moves a member as close to its target assignment as possible (Kafka's
// CurrentAssignmentBuilder). owned lists the partitions that the member still
// reads, or is nil if its request does not say.
func (g *consumerGroup) reconcile(m *consumerMember, owned []TopicPartition) {
	if len(m.assigned) == 0 || !mayOwnAny(m.assigned, owned) {
		m.revokesAll = false
	}
	epoch, target := m.epoch, g.subscribedTarget(m)
	keep, revoke := m.assigned.intersection(target), m.assigned.without(target)
	switch {
	case m.state == memberStable && m.epoch == g.targetEpoch && len(revoke) == 0:
		return
	case m.state == unrevokedPartitions && mayOwnAny(m.revoking, owned):
		return
	case m.state == unrevokedPartitions: // it has revoked them all, so it reaches the next epoch
		epoch++
	}
	if len(revoke) > 0 && mayOwnAny(revoke, owned) {
		m.set(unrevokedPartitions, epoch, keep, revoke)
		g.startRebalanceTimer(m)
		return
	}
	m.rebalanceTimer.stop()
	m.assigned, m.revoking = keep, nil // so that usedPartitions leaves out what it revoked
	missing, used := target.without(keep), g.usedPartitions(m)
	state := memberStable
	if len(missing.intersection(used)) > 0 {
		state = unreleasedPartitions
	}
	m.set(state, g.targetEpoch, keep.union(missing.without(used)), nil)
}

func (m *consumerMember) set(state memberState, epoch int32, assigned, revoking partitionSet) {
	m.state, m.assigned, m.revoking = state, assigned, revoking
	m.previousEpoch, m.epoch = m.epoch, epoch
	m.recordAssignedAt()
}

// subscribedTarget returns a member's target without the topics that it has
// unsubscribed from. It revokes those before there is a new target.
func (g *consumerGroup) subscribedTarget(m *consumerMember) partitionSet {
	if m.revokesAll {
		return partitionSet{}
	}
	if g.kind == Streams {
		return m.target
	}
	subscribed := map[[16]byte]bool{}
	for _, t := range g.subscription(m) {
		subscribed[t.ID] = true
	}
	target := maps.Clone(m.target)
	maps.DeleteFunc(target, func(p TopicPartition, _ bool) bool { return !subscribed[p.TopicID] })
	return target
}

// usedPartitions returns the partitions that members may be reading, and that a member cannot get therefore.
func (g *consumerGroup) usedPartitions(taker *consumerMember) partitionSet {
	all := partitionSet{}
	switch g.kind {
	case Share:
		return all
	case Streams:
		return g.blockedTasks(taker)
	}
	for _, m := range g.members {
		maps.Copy(all, m.assigned)
		maps.Copy(all, m.revoking)
	}
	return all
}

// mayOwnAny reports whether a member may still be reading any of the partitions.
func mayOwnAny(partitions partitionSet, owned []TopicPartition) bool {
	return owned == nil || slices.ContainsFunc(owned, func(p TopicPartition) bool { return partitions[p] })
}

// DescribeConsumer returns the entry of a consumer group in a ConsumerGroupDescribe
// response, without the names of assigned topics. It reports false if there is no
// consumer group with this id.
func (c *Coordinator) DescribeConsumer(id string) (kmsg.ConsumerGroupDescribeResponseGroup, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := kmsg.NewConsumerGroupDescribeResponseGroup()
	d.Group = id
	g := c.groups[id]
	if g == nil || g.kind() != Consumer {
		return d, false
	}
	g.consumer.describe(&d)
	return d, true
}

// The protocols of members in a ConsumerGroupDescribe response.
const (
	classicMemberType  = 0
	consumerMemberType = 1
)

func (g *consumerGroup) describe(d *kmsg.ConsumerGroupDescribeResponseGroup) {
	d.State, d.Epoch, d.AssignmentEpoch, d.AssignorName = g.state().String(), g.epoch, g.targetEpoch, g.assignor
	for _, m := range g.members {
		dm := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		dm.MemberID, dm.InstanceID, dm.RackID, dm.MemberEpoch = m.id, m.instanceID, m.rackID, m.epoch
		dm.ClientID, dm.ClientHost = m.clientID, m.clientHost
		dm.SubscribedTopics, dm.SubscribedTopicRegex = m.topicNames, kmsg.StringPtr(m.regex) // "" for none, as in Kafka
		dm.Assignment.TopicPartitions = m.assigned.union(m.revoking).byTopic()
		dm.TargetAssignment.TopicPartitions = m.target.byTopic()
		dm.MemberType = consumerMemberType
		if m.classic != nil {
			dm.MemberType = classicMemberType
		}
		d.Members = append(d.Members, dm)
	}
}

// checkEpoch fails unless the member has this epoch. m is nil if there is no such member.
func (m *consumerMember) checkEpoch(epoch int32) error {
	switch {
	case m == nil:
		return kerr.UnknownMemberID
	case epoch == m.epoch:
		return nil
	case m.classic != nil:
		return kerr.IllegalGeneration
	}
	return kerr.StaleMemberEpoch
}
