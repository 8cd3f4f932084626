package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareAcknowledge, versions 1 and 2 (with the renewal of locks).
//
// The acknowledgements of a partition take effect together, or not at all. The request continues or closes a share session.
//
// Difference from Apache Kafka: rejected records are not written to a dead-letter topic (KIP-1191).

const (
	// maxShareMemberID is the length of a UUID with hyphens.
	maxShareMemberID = 36
	// maxShareGroupID limits the memory of a session.
	maxShareGroupID = 1000
)

// A shareRequest has what ShareFetch and ShareAcknowledge have in common.
type shareRequest struct {
	b        *Broker
	req      *wire.Request
	member   share.Member
	settings config.ShareSettings
	renews   bool
	leaders  leaderEndpoints
}

// newShareRequest returns nil if the group or the member is invalid.
func (b *Broker) newShareRequest(req *wire.Request, group, member *string, renews bool) *shareRequest {
	if group == nil || member == nil || *member == "" || len(*member) > maxShareMemberID || len(*group) > maxShareGroupID {
		return nil
	}
	return &shareRequest{b, req, share.Member{Group: *group, ID: *member, Node: nodeOf(req)}, b.shareSettings(*group), renews, leaderEndpoints{conn: req.Conn, rack: b.rack}}
}

func (b *Broker) shareSettings(id string) config.ShareSettings {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.configs.ShareSettings(id)
}

func (b *Broker) shareAcknowledge(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.ShareAcknowledgeRequest)
	resp := r.ResponseKind().(*kmsg.ShareAcknowledgeResponse)
	s, err := b.newShareRequest(req, r.GroupID, r.MemberID, r.IsRenewAck), kerr.InvalidShareSessionEpoch
	if s == nil {
		err = kerr.InvalidRequest
	} else if r.ShareSessionEpoch != share.OpenEpoch {
		err = b.shares.Continue(s.member, r.ShareSessionEpoch)
	}
	if err != nil {
		resp.ErrorCode = err.Code
		return resp
	}
	resp.AcquisitionLockTimeoutMillis = int32(s.settings.LockDuration.Milliseconds())
	for _, t := range r.Topics {
		results := kmsg.ShareAcknowledgeResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			k := share.Key{TopicID: t.TopicID, Partition: p.Partition}
			result := kmsg.ShareAcknowledgeResponseTopicPartition{Partition: p.Partition}
			result.ErrorCode, result.ErrorMessage = s.acknowledge(k, p.AcknowledgementBatches).codeAndMessage()
			result.CurrentLeader.LeaderID, result.CurrentLeader.LeaderEpoch = s.currentLeader(k, result.ErrorCode)
			results.Partitions = append(results.Partitions, result)
		}
		resp.Topics = append(resp.Topics, results)
	}
	for _, at := range s.leaders.produce() {
		resp.NodeEndpoints = append(resp.NodeEndpoints, kmsg.ShareAcknowledgeResponseNodeEndpoint(at))
	}
	if r.ShareSessionEpoch == share.CloseEpoch {
		b.shares.Close(s.member)
	}
	return resp
}

// partition returns a partition if the broker that was asked leads it.
func (s *shareRequest) partition(k share.Key) (*partition, *apiError) {
	t := s.b.topicByID(k.TopicID)
	switch p := t.partition(k.Partition); {
	case t == nil:
		return nil, errorf(kerr.UnknownTopicID, "")
	case !s.req.MayUse(kmsg.ACLOperationRead, t.name):
		return nil, errorf(kerr.TopicAuthorizationFailed, "")
	case p == nil:
		return nil, errorf(kerr.UnknownTopicOrPartition, "")
	case p.checkLeader(s.member.Node) != nil, s.leaders.conn.BrokerCrashed():
		return nil, errNotLeader
	default:
		return p, nil
	}
}

// currentLeader returns the leader that a response with this error names (KIP-951), else zeros.
func (s *shareRequest) currentLeader(k share.Key, code int16) (id, epoch int32) {
	if !namesLeader(code) {
		return 0, 0
	}
	p := s.b.topicByID(k.TopicID).partition(k.Partition)
	if p == nil {
		return -1, -1
	}
	lead := p.lead.Load()
	s.leaders.add(lead.Leader)
	return lead.Leader, lead.FirstEpoch()
}

func (s *shareRequest) acknowledge(k share.Key, all []share.Acknowledgement) *apiError {
	highest := share.Reject
	if s.renews {
		highest = share.Renew
	}
	p, err := s.partition(k)
	switch {
	case !share.Valid(all, highest):
		return errorf(kerr.InvalidRequest, "")
	case err != nil:
		return err
	case !s.settings.MayRenew && !share.Valid(all, share.Reject):
		return errorf(kerr.InvalidRecordState, "Renewing acquisition locks is not enabled for the group.")
	}
	if err, text := s.b.shares.Acknowledge(s.member, k, p.lead.Load().FirstEpoch(), all, s.settings.LockDuration); err != nil {
		return errorf(err, "%s", text)
	}
	return nil
}
