package group

import (
	"bytes"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A classicGroup has the members of a group of the classic protocol. One of them,
// the leader, assigns the partitions. A rebalance makes the next generation in two
// steps:
//
//  1. PreparingRebalance: all members have to send JoinGroup. Its responses wait
//     until they have, or until the longest rebalance timeout is over. Dynamic
//     members that did not join are removed; static ones stay until their session
//     ends.
//  2. CompletingRebalance: the leader sends all assignments with SyncGroup. The
//     SyncGroup responses of the other members wait for them.
//
// Then the group is Stable until a member joins, leaves or expires. A group whose
// last member left is Empty and keeps its generation.
//
// The caller of every method holds Coordinator.mu.
type classicGroup struct {
	c            *Coordinator
	id           string
	state        State
	generation   int32
	protocolType string           // the same for all members; "" until the first one joined
	protocol     string           // the assignment strategy of this generation
	leader       string           // a member id; "" without members
	members      []*classicMember // in the order in which they joined

	// pendingIDs has the member ids that clients got with MEMBER_ID_REQUIRED and have
	// not joined with yet. Each has a timer that removes it after the session timeout.
	pendingIDs map[string]*timer

	subscribedTopics []string // of this generation, sorted; nil if unknown
	joinTimer        timer    // ends the wait for JoinGroup requests
	syncTimer        timer    // ends the wait for SyncGroup requests
	isGathering      bool     // the first generation waits for more members
}

// consumerProtocolType is the protocol type of consumers. Members of other types,
// such as the workers of Kafka Connect, have metadata of another format.
const consumerProtocolType = "consumer"

// A Protocol is an assignment strategy that a member offers, with its metadata for
// the leader.
type Protocol struct {
	Name     string
	Metadata []byte
}

type classicMember struct {
	id                   string
	instanceID           *string // of a static member
	clientID, clientHost string
	sessionTimeout       time.Duration
	rebalanceTimeout     time.Duration
	protocols            []Protocol // in order of preference
	assignment           []byte

	awaitingJoin chan<- JoinResponse // receives the response to a waiting JoinGroup; nil if none waits
	awaitingSync chan<- SyncResponse // receives the response to a waiting SyncGroup; nil if none waits
	isNew        bool                // it waits for its first generation
	syncPending  bool                // it has not sent SyncGroup in this generation yet
	bytes        int64               // its share of Coordinator.bytes
	sessionTimer timer
}

func (m *classicMember) size() int64 {
	n := overhead + len(m.id) + len(m.clientID) + len(m.clientHost) + len(m.assignment) + protocolBytes(m.protocols)
	if m.instanceID != nil {
		n += len(*m.instanceID)
	}
	return int64(n)
}

func protocolBytes(protocols []Protocol) (n int) {
	for _, p := range protocols {
		n += len(p.Name) + len(p.Metadata)
	}
	return n
}

// protocolIndex returns the index of the protocol with this name, or -1.
func protocolIndex(protocols []Protocol, name string) int {
	return slices.IndexFunc(protocols, func(p Protocol) bool { return p.Name == name })
}

// metadata returns the member's metadata for a protocol, or nil if it does not
// offer the protocol.
func (m *classicMember) metadata(protocol string) []byte {
	if i := protocolIndex(m.protocols, protocol); i >= 0 {
		return m.protocols[i].Metadata
	}
	return nil
}

func (m *classicMember) hasProtocols(protocols []Protocol) bool {
	return slices.EqualFunc(m.protocols, protocols, func(a, b Protocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// respondJoin responds to the member's JoinGroup if one waits.
func (m *classicMember) respondJoin(resp JoinResponse) {
	if m.awaitingJoin != nil {
		m.awaitingJoin <- resp
		m.awaitingJoin = nil
	}
}

// respondSync responds to the member's SyncGroup if one waits, and reports whether
// one did.
func (m *classicMember) respondSync(resp SyncResponse) bool {
	if m.awaitingSync == nil {
		return false
	}
	m.awaitingSync <- resp
	m.awaitingSync = nil
	return true
}

// find returns the member with this id, or nil.
func (g *classicGroup) find(id string) *classicMember {
	return findFirst(g.members, func(m *classicMember) bool { return m.id == id })
}

// findStatic returns the static member with this instance id, or nil.
func (g *classicGroup) findStatic(instanceID string) *classicMember {
	return findFirst(g.members, func(m *classicMember) bool { return m.instanceID != nil && *m.instanceID == instanceID })
}

// lookup returns the member that a request names. It fails with FENCED_INSTANCE_ID
// if the instance id now belongs to another member id.
func (g *classicGroup) lookup(id string, instanceID *string) (*classicMember, error) {
	if instanceID != nil {
		switch m := g.findStatic(*instanceID); {
		case m == nil:
			return nil, kerr.UnknownMemberID
		case m.id != id:
			return nil, kerr.FencedInstanceID
		}
	}
	if m := g.find(id); m != nil {
		return m, nil
	}
	return nil, kerr.UnknownMemberID
}

// accepts reports whether a client with these protocols can be a member: one of
// them has to be offered by all members.
func (g *classicGroup) accepts(protocolType string, protocols []Protocol) bool {
	if g.state == Empty {
		return protocolType != "" && len(protocols) > 0
	}
	offers := g.offers()
	return g.protocolType == protocolType && slices.ContainsFunc(protocols, func(p Protocol) bool {
		return offers[p.Name] == len(g.members)
	})
}

// offers returns how many members offer each protocol.
func (g *classicGroup) offers() map[string]int {
	counts := map[string]int{}
	for _, m := range g.members {
		for i, p := range m.protocols {
			if protocolIndex(m.protocols, p.Name) == i { // count a repeated name once
				counts[p.Name]++
			}
		}
	}
	return counts
}

// chooseProtocol returns the protocol for the next generation. Every member votes
// for the first of its protocols that all members offer.
func (g *classicGroup) chooseProtocol() (chosen string) {
	offers, votes := g.offers(), map[string]int{}
	for _, m := range g.members {
		for _, p := range m.protocols {
			if offers[p.Name] == len(g.members) {
				votes[p.Name]++
				break
			}
		}
	}
	for name, n := range votes {
		if most := votes[chosen]; n > most || n == most && javaMapLess(name, chosen) {
			chosen = name
		}
	}
	return chosen
}

// javaMapLess decides between two protocols with the same number of votes. It has the iteration order of a small
// java.util.HashMap, so that the result is the same as in Apache Kafka.
func javaMapLess(a, b string) bool {
	if x, y := javaMapBucket(a), javaMapBucket(b); x != y {
		return x < y
	}
	return a < b
}

func javaMapBucket(name string) (hash uint32) {
	for _, r := range name {
		hash = 31*hash + uint32(r)
	}
	return (hash ^ hash>>16) % 16
}

// add adds a member. The first one is the leader and sets the protocol type.
func (g *classicGroup) add(m *classicMember, protocolType string) {
	if len(g.members) == 0 {
		g.protocolType, g.leader = protocolType, m.id
		g.c.changedLocked(g.id)
	}
	g.members = append(g.members, m)
	g.updateBytes(m)
}

// updateBytes updates a member's share of Coordinator.bytes after the member has changed.
func (g *classicGroup) updateBytes(m *classicMember) {
	size := m.size()
	g.c.bytes += size - m.bytes
	m.bytes = size
}

// remove removes a member. The oldest of the others becomes the leader if it was
// the leader. A waiting SyncGroup never gets a response, as in Kafka.
func (g *classicGroup) remove(m *classicMember) {
	g.members = slices.DeleteFunc(g.members, func(other *classicMember) bool { return other == m })
	g.c.bytes -= m.bytes
	m.sessionTimer.stop()
	if g.leader == m.id {
		g.leader = ""
		if len(g.members) > 0 {
			g.leader = g.members[0].id
		}
	}
}

// evict removes a member and rejects its JoinGroup if one waits. The caller
// rebalances.
func (g *classicGroup) evict(m *classicMember) {
	m.respondJoin(JoinResponse{Err: kerr.UnknownMemberID, Generation: noGeneration})
	g.remove(m)
}

// addPendingID remembers a member id that a client got with MEMBER_ID_REQUIRED, until it joins or the session
// timeout is over.
func (g *classicGroup) addPendingID(id string, sessionTimeout time.Duration) {
	if g.pendingIDs == nil {
		g.pendingIDs = map[string]*timer{}
	}
	t := &timer{}
	g.pendingIDs[id] = t
	g.c.bytes += overhead
	g.c.startTimerLocked(t, sessionTimeout, func() {
		g.removePendingID(id)
		g.completeIfAllJoined()
	})
}

// removePendingID reports whether the id was pending.
func (g *classicGroup) removePendingID(id string) bool {
	t, ok := g.pendingIDs[id]
	if ok {
		t.stop()
		delete(g.pendingIDs, id)
		g.c.bytes -= overhead
	}
	return ok
}

func (g *classicGroup) removePendingIDs() {
	for id := range g.pendingIDs {
		g.removePendingID(id)
	}
}

// restartSession starts the session timeout of a member again: it sent a request, or got the response that
// it waited for, or the group has another protocol.
func (g *classicGroup) restartSession(m *classicMember) { g.startSession(m, m.sessionTimeout) }

func (g *classicGroup) startSession(m *classicMember, timeout time.Duration) {
	g.c.startTimerLocked(&m.sessionTimer, timeout, func() { g.expire(m) })
}

// expire removes a member whose session is over. A member that waits for a response
// is alive, unless it is new: see newMemberTimeout.
func (g *classicGroup) expire(m *classicMember) {
	if !m.isNew && (m.awaitingJoin != nil || m.awaitingSync != nil) {
		return
	}
	g.evict(m)
	g.rebalance()
}

// rebalance starts a rebalance. If one waits for members already, it completes the
// rebalance as soon as all have joined.
func (g *classicGroup) rebalance() {
	if g.state == PreparingRebalance {
		g.completeIfAllJoined()
		return
	}
	g.prepareRebalance()
}

// prepareRebalance asks all members to join again. The first generation of a group
// waits for more members only for Coordinator.InitialDelay.
func (g *classicGroup) prepareRebalance() {
	if g.state == CompletingRebalance {
		for _, m := range g.members {
			m.assignment = nil
			g.updateBytes(m)
			g.respondSync(m, SyncResponse{Err: kerr.RebalanceInProgress})
		}
	}
	g.syncTimer.stop()
	first := g.state == Empty
	g.state = PreparingRebalance
	g.isGathering = first && g.c.InitialDelay > 0
	if g.isGathering {
		g.c.startTimerLocked(&g.joinTimer, min(g.c.InitialDelay, g.longestRebalanceTimeout()), g.completeRebalance)
		return
	}
	if first || g.allJoined() {
		g.completeRebalance()
		return
	}
	g.c.startTimerLocked(&g.joinTimer, g.longestRebalanceTimeout(), g.completeRebalance)
}

func (g *classicGroup) completeIfAllJoined() {
	if g.state == PreparingRebalance && !g.isGathering && g.allJoined() {
		g.completeRebalance()
	}
}

// allJoined reports whether all members have joined, and all clients that got a
// member id.
func (g *classicGroup) allJoined() bool {
	return len(g.pendingIDs) == 0 && !slices.ContainsFunc(g.members, func(m *classicMember) bool { return m.awaitingJoin == nil })
}

// completeRebalance makes the next generation of the members that joined.
func (g *classicGroup) completeRebalance() {
	g.joinTimer.stop()
	g.isGathering = false
	for _, m := range slices.Clone(g.members) {
		if m.awaitingJoin == nil && m.instanceID == nil {
			g.remove(m)
		}
	}
	if len(g.members) > 0 && !g.electLeader() { // only static members are left, and none has joined
		g.c.startTimerLocked(&g.joinTimer, g.longestRebalanceTimeout(), g.completeRebalance)
		return
	}
	g.generation++
	g.syncTimer.stop()
	if len(g.members) == 0 {
		g.state, g.protocol, g.subscribedTopics = Empty, "", g.findSubscribedTopics()
		g.publish()
		g.c.expireLocked(g.id)
		return
	}
	g.protocol = g.chooseProtocol()
	g.state, g.subscribedTopics = CompletingRebalance, g.findSubscribedTopics()
	for _, m := range g.members {
		m.respondJoin(g.joinResponse(m, g.leader == m.id))
		g.restartSession(m)
		m.isNew, m.syncPending = false, true
	}
	g.c.startTimerLocked(&g.syncTimer, g.longestRebalanceTimeout(), g.expireSync)
}

// electLeader keeps the leader if it has joined, or else takes the first member
// that has. It reports whether any has.
func (g *classicGroup) electLeader() bool {
	if leader := g.find(g.leader); leader != nil && leader.awaitingJoin != nil {
		return true
	}
	m := findFirst(g.members, func(m *classicMember) bool { return m.awaitingJoin != nil })
	if m != nil {
		g.leader = m.id
	}
	return m != nil
}

// expireSync removes the members that joined the generation and did not send
// SyncGroup in time.
func (g *classicGroup) expireSync() {
	for _, m := range slices.Clone(g.members) {
		if m.syncPending {
			g.evict(m)
		}
	}
	g.rebalance()
}

func (g *classicGroup) longestRebalanceTimeout() (longest time.Duration) {
	for _, m := range g.members {
		longest = max(longest, m.rebalanceTimeout)
	}
	return longest
}

// findSubscribedTopics returns the topics that the members are subscribed to,
// sorted, or nil if their metadata has another format than a consumer's.
func (g *classicGroup) findSubscribedTopics() []string {
	if g.protocolType != consumerProtocolType {
		return nil
	}
	topics := []string{}
	for _, m := range g.members {
		subscribed, ok := decodeSubscription(m.metadata(g.protocol))
		if !ok {
			return nil
		}
		topics = append(topics, subscribed...)
	}
	return sortedUnique(topics)
}

// decodeSubscription returns the topics in a member's metadata. ok is false if it has another format than a consumer's.
func decodeSubscription(metadata []byte) (topics []string, ok bool) {
	if len(metadata) < 2 {
		return nil, false
	}
	// Every version begins with the fields of version 0. Like Kafka, read only
	// those, because some clients omit fields of their version.
	var s kmsg.ConsumerMemberMetadata
	if err := s.ReadFrom(slices.Concat([]byte{0, 0}, metadata[2:])); err != nil {
		return nil, false
	}
	return s.Topics, true
}

// isSubscribed reports whether members may be reading a topic.
func (g *classicGroup) isSubscribed(topic string) bool {
	if g.subscribedTopics == nil {
		return g.protocolType == consumerProtocolType
	}
	_, found := slices.BinarySearch(g.subscribedTopics, topic)
	return found
}

// DescribeClassic returns the entry of a group in a DescribeGroups response. The
// state is Dead if there is no classic group with this id.
func (c *Coordinator) DescribeClassic(id string) kmsg.DescribeGroupsResponseGroup {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := kmsg.NewDescribeGroupsResponseGroup()
	d.Group, d.State = id, Dead.String()
	if g := c.groups[id]; g != nil && g.classic != nil {
		g.classic.describe(&d)
	}
	return d
}

// describe includes the protocol and its metadata only if the group is stable.
func (g *classicGroup) describe(d *kmsg.DescribeGroupsResponseGroup) {
	d.State, d.ProtocolType = g.state.String(), g.protocolType
	if g.state == Stable {
		d.Protocol = g.protocol
	}
	for _, m := range g.members {
		dm := kmsg.NewDescribeGroupsResponseGroupMember()
		dm.MemberID, dm.InstanceID, dm.ClientID, dm.ClientHost = m.id, m.instanceID, m.clientID, m.clientHost
		dm.MemberAssignment = m.assignment
		if g.state == Stable {
			dm.ProtocolMetadata = m.metadata(g.protocol)
		}
		d.Members = append(d.Members, dm)
	}
}
