package group

import (
	"errors"
	"maps"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Special member epochs of a ConsumerGroupHeartbeat request.
const (
	joinEpoch        = 0
	leaveEpoch       = -1
	leaveStaticEpoch = -2 // the static member will come back
)

// A ConsumerHeartbeatRequest is a ConsumerGroupHeartbeat request, with which a member
// joins, stays alive, changes its subscription, and leaves. Members omit what
// has not changed since their last heartbeat.
type ConsumerHeartbeatRequest struct {
	Group, MemberID      string
	Epoch                int32 // of the member; 0 joins, -1 leaves, -2 leaves temporarily
	InstanceID, RackID   *string
	ClientID, ClientHost string
	RebalanceTimeout     time.Duration           // to revoke partitions; negative if omitted
	SubscribedTopics     []string                // nil if omitted
	MayDescribe          func(topic string) bool // limits the topics of regular expressions; nil for no limit
	Regex                *string                 // of topic names (RE2); nil if omitted
	Assignor             *string                 // nil if omitted
	Owned                []TopicPartition        // the partitions that the member reads; nil if omitted
	ServerAssignsID      bool                    // a new member has no id yet (version 0)

	Topics         *Topics       // the present topics
	SessionTimeout time.Duration // the group config consumer.session.timeout.ms; 0 for the default
}

// A ConsumerHeartbeatResponse is the response to a ConsumerHeartbeatRequest.
type ConsumerHeartbeatResponse struct {
	MemberID   string
	Epoch      int32
	Left       bool                            // the member has left
	Assignment []kmsg.AssignmentTopicPartition // nil if the member knows it already
}

// ConsumerHeartbeat handles a heartbeat of a member of the consumer protocol. The
// text of an error is meant for the client.
func (c *Coordinator) ConsumerHeartbeat(r ConsumerHeartbeatRequest) (ConsumerHeartbeatResponse, error) {
	if err := r.validate(); err != nil {
		return ConsumerHeartbeatResponse{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expireLocked(r.Group)
	g, err := c.heartbeatGroupLocked(Consumer, &r)
	if err != nil {
		return ConsumerHeartbeatResponse{}, err
	}
	if r.Epoch < joinEpoch {
		return g.leave(&r)
	}
	return g.heartbeat(&r)
}

// validate finds the errors that do not depend on the group. Their texts are
// Kafka's.
func (r *ConsumerHeartbeatRequest) validate() error {
	isEmpty := func(s *string) bool { return s != nil && *s == "" }
	joins := r.Epoch == joinEpoch
	invalid := ""
	switch {
	case strings.TrimSpace(r.Group) == "":
		invalid = "GroupId can't be empty."
	case isEmpty(r.InstanceID):
		invalid = "InstanceId can't be empty."
	case isEmpty(r.RackID):
		invalid = "RackId can't be empty."
	case r.MemberID == "" && !(r.ServerAssignsID && joins):
		invalid = "MemberId can't be empty."
	case joins && r.RebalanceTimeout < 0:
		invalid = "RebalanceTimeoutMs must be provided in first request."
	case joins && (r.Owned == nil || len(r.Owned) > 0):
		invalid = "TopicPartitions must be empty when (re-)joining."
	case joins && r.SubscribedTopics == nil && r.Regex == nil:
		invalid = "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining."
	case r.Epoch == leaveStaticEpoch && r.InstanceID == nil:
		invalid = "InstanceId can't be null."
	case r.Epoch < leaveStaticEpoch:
		invalid = "MemberEpoch is invalid."
	}
	if invalid != "" {
		return errorf(kerr.InvalidRequest, "%s", invalid)
	}
	if r.Assignor != nil && assignors[*r.Assignor] == nil {
		return errorf(kerr.UnsupportedAssignor, "ServerAssignor %s is not supported. Supported assignors: %s, %s.", *r.Assignor, uniformAssignor, rangeAssignor)
	}
	return r.validateRegex()
}

func (r *ConsumerHeartbeatRequest) validateRegex() error {
	if r.Regex == nil {
		return nil
	}
	if n := len(*r.Regex); n > maxRegexLength {
		return errorf(kerr.InvalidRegularExpression, "SubscribedTopicRegex has %d bytes. The maximum is %d.", n, maxRegexLength)
	}
	var invalid *syntax.Error
	if _, err := regexp.Compile(*r.Regex); errors.As(err, &invalid) {
		return errorf(kerr.InvalidRegularExpression, "SubscribedTopicRegex `%s` is not a valid regular expression: %v.", *r.Regex, invalid.Code)
	}
	return nil
}

// leave removes a member, or marks a static one as temporarily away.
func (g *consumerGroup) leave(r *ConsumerHeartbeatRequest) (ConsumerHeartbeatResponse, error) {
	m, err := g.lookup(r)
	if err != nil {
		return ConsumerHeartbeatResponse{}, err
	}
	if r.Epoch == leaveStaticEpoch {
		m.epoch, m.revoking = leaveStaticEpoch, nil
	} else {
		g.fence(m)
	}
	return ConsumerHeartbeatResponse{MemberID: m.id, Epoch: r.Epoch, Left: true}, nil
}

// lookup returns the member that sent a heartbeat.
func (g *consumerGroup) lookup(r *ConsumerHeartbeatRequest) (*consumerMember, error) {
	if r.InstanceID != nil {
		switch m := g.findStatic(*r.InstanceID); {
		case m == nil:
			return nil, errorf(kerr.UnknownMemberID, "Instance id %s is unknown.", *r.InstanceID)
		case m.id != r.MemberID:
			return nil, errorf(kerr.FencedInstanceID, "Static member %s with instance id %s was fenced by member %s.", r.MemberID, *r.InstanceID, m.id)
		default:
			return m, nil
		}
	}
	if m := g.find(r.MemberID); m != nil {
		return m, nil
	}
	return nil, errorf(kerr.UnknownMemberID, "Member %s is not a member of group %s.", r.MemberID, r.Group)
}

// heartbeat handles a heartbeat of a member that joins or stays.
func (g *consumerGroup) heartbeat(r *ConsumerHeartbeatRequest) (ConsumerHeartbeatResponse, error) {
	if r.Regex != nil && *r.Regex != "" && len(g.regexes) >= maxRegexes && g.regexes[*r.Regex] == nil {
		return ConsumerHeartbeatResponse{}, errTooManyRegexes
	}
	m, err := g.lookupOrJoin(r)
	if err != nil {
		return ConsumerHeartbeatResponse{}, err
	}
	before := m.assigned
	isNewRegex, changed := g.update(m, r)
	g.updateEpochs(r.Topics, r.MayDescribe, changed)
	g.reconcile(m, r.Owned)
	g.restartSession(m)
	resp := ConsumerHeartbeatResponse{MemberID: m.id, Epoch: m.epoch}
	if r.isFull() || !maps.Equal(before, m.assigned) {
		resp.Assignment = m.assigned.byTopic()
	}
	if isNewRegex { // as in Kafka, it has no effect on this response yet
		g.regexes[m.regex] = g.topics.matching(m.regex, r.MayDescribe)
		if g.updateSubscribedTopics() || len(g.regexes[m.regex]) > 0 {
			g.epoch++
		}
	}
	return resp, nil
}

// updateEpochs starts a group epoch if members or topics have changed, and computes
// its target assignment if it is time for one.
func (g *consumerGroup) updateEpochs(topics *Topics, mayDescribe func(string) bool, membersChanged bool) {
	if g.updateTopics(topics, mayDescribe) || membersChanged {
		g.updateSubscribedTopics()
		g.epoch++
	}
	g.updateTarget()
}

// isFull reports whether the member joins or sent all fields. The response then has the assignment, even if that has
// not changed.
func (r *ConsumerHeartbeatRequest) isFull() bool {
	return r.Epoch == joinEpoch || r.RebalanceTimeout >= 0 && (r.SubscribedTopics != nil || r.Regex != nil) && r.Owned != nil
}

// lookupOrJoin returns the member that sent a heartbeat, and adds it if it joins.
func (g *consumerGroup) lookupOrJoin(r *ConsumerHeartbeatRequest) (*consumerMember, error) {
	if r.Epoch != joinEpoch {
		m, err := g.lookup(r)
		if err == nil {
			err = m.checkHeartbeat(g.kind, r)
		}
		return m, err
	}
	if r.ServerAssignsID && r.MemberID == "" {
		r.MemberID = g.c.newID()
	}
	if r.InstanceID != nil {
		if m := g.findStatic(*r.InstanceID); m != nil {
			return m, g.rejoinStatic(m, r)
		}
	}
	if m := g.find(r.MemberID); m != nil {
		if r.InstanceID != nil {
			m.instanceID = r.InstanceID
		}
		return m, nil
	}
	switch {
	case len(g.members) >= maxMembers:
		return nil, kerr.GroupMaxSizeReached
	case g.c.bytes+int64(topicNameBytes(r.SubscribedTopics)) > maxBytes:
		return nil, errTooManyBytes
	}
	m := &consumerMember{id: r.MemberID, instanceID: r.InstanceID}
	g.members = append(g.members, m)
	return m, nil
}

// rejoinStatic gives a static member its new member id. This needs the old one to
// have left temporarily, or to have used the classic protocol.
func (g *consumerGroup) rejoinStatic(m *consumerMember, r *ConsumerHeartbeatRequest) error {
	if m.epoch == leaveStaticEpoch || m.classic != nil {
		m.restart(r.MemberID)
		return nil
	}
	if m.id != r.MemberID {
		return errorf(kerr.UnreleasedInstanceID, "Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
			r.MemberID, *r.InstanceID, m.id)
	}
	return nil
}

// restart gives a static member a new id. It keeps its assignment.
func (m *consumerMember) restart(id string) {
	m.id, m.epoch, m.previousEpoch, m.state = id, joinEpoch, joinEpoch, memberStable
	m.recordAssignedAt()
}

// checkHeartbeat fails if a heartbeat has another epoch than its member. It may have
// the previous epoch, because the last response may have been lost, if the member
// reads no partition that it should not.
func (m *consumerMember) checkHeartbeat(kind Type, r *ConsumerHeartbeatRequest) error {
	const text = "The %s group member has a %s member epoch (%d) than the one known by the group coordinator (%d). The member must abandon all its partitions and rejoin."
	switch {
	case r.Epoch > m.epoch:
		return errorf(kerr.FencedMemberEpoch, text, kind, "greater", r.Epoch, m.epoch)
	case r.Epoch == m.epoch:
		return nil
	case r.Epoch == m.previousEpoch && r.Owned != nil && !slices.ContainsFunc(r.Owned, func(p TopicPartition) bool { return !m.assigned[p] }):
		return nil
	}
	return errorf(kerr.FencedMemberEpoch, text, kind, "smaller", r.Epoch, m.epoch)
}

// update stores what a heartbeat says about its member. It reports whether the
// member has a regular expression that the group does not know yet, and whether the
// group needs a new target assignment.
func (g *consumerGroup) update(m *consumerMember, r *ConsumerHeartbeatRequest) (isNewRegex, changed bool) {
	m.clientID, m.clientHost, m.classic = r.ClientID, r.ClientHost, nil
	if r.RackID != nil {
		m.rackID = r.RackID
	}
	if r.RebalanceTimeout >= 0 {
		m.rebalanceTimeout = r.RebalanceTimeout
	}
	if r.SubscribedTopics != nil {
		names := sortedUnique(r.SubscribedTopics)
		changed = !slices.Equal(names, m.topicNames)
		m.topicNames = names
	}
	if r.Regex != nil && *r.Regex != m.regex {
		m.regex = *r.Regex
		_, known := g.regexes[m.regex]
		isNewRegex = m.regex != "" && !known
		changed = changed || !isNewRegex
	}
	if r.Assignor != nil {
		m.assignor = *r.Assignor
	}
	if preferred := g.preferredAssignor(); preferred != g.assignor {
		g.assignor, changed = preferred, true
	}
	g.updateBytes(m)
	g.removeUnusedRegexes()
	return isNewRegex, changed
}
