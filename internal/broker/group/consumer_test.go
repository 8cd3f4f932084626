package group

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newTopics returns topics from names and numbers of partitions. The id of a topic is the
// first letter of its name.
func newTopics(version uint64, namesAndPartitions ...any) *Topics {
	byName := map[string]Topic{}
	for i := 0; i < len(namesAndPartitions); i += 2 {
		name := namesAndPartitions[i].(string)
		byName[name] = Topic{[16]byte{name[0]}, int32(namesAndPartitions[i+1].(int))}
	}
	return NewTopics(version, byName)
}

func changeTopics(version uint64, namesAndPartitions ...any) step {
	return step{do: func(h *harness) string { h.topics = newTopics(version, namesAndPartitions...); return "" }}
}

// formatPartitions returns partitions as "t-0 t-1".
func formatPartitions(topics []kmsg.AssignmentTopicPartition) string {
	var names []string
	for _, t := range topics {
		for _, n := range t.Partitions {
			names = append(names, fmt.Sprintf("%c-%d", t.TopicID[0], n))
		}
	}
	return strings.Join(names, " ")
}

func parsePartitions(names string) []TopicPartition {
	all := []TopicPartition{}
	for _, name := range strings.Fields(names) {
		n, _ := strconv.Atoi(name[2:])
		all = append(all, TopicPartition{[16]byte{name[0]}, int32(n)})
	}
	return all
}

type heartbeatOption func(r *ConsumerHeartbeatRequest)

func toGroup(id string) heartbeatOption { return func(r *ConsumerHeartbeatRequest) { r.Group = id } }
func asMember(id string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.MemberID = id }
}
func asInstance(id string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.InstanceID = &id }
}
func atEpoch(epoch int32) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.Epoch = epoch }
}
func withRegex(regex string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.Regex = &regex }
}
func preferring(name string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.Assignor = &name }
}
func withoutMemberID(r *ConsumerHeartbeatRequest)     { r.ServerAssignsID, r.MemberID = true, "" }
func withoutSubscription(r *ConsumerHeartbeatRequest) { r.SubscribedTopics = nil }
func subscribedTo(names ...string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.SubscribedTopics = names }
}
func owning(partitions string) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.Owned = parsePartitions(partitions) }
}
func withRevokeTimeout(d time.Duration) heartbeatOption {
	return func(r *ConsumerHeartbeatRequest) { r.RebalanceTimeout = d }
}

// consumerJoin joins with the consumer protocol. The member id is the client's name.
func consumerJoin(name string, options ...heartbeatOption) func(*harness) string {
	all := []heartbeatOption{atEpoch(joinEpoch), withRevokeTimeout(time.Minute), subscribedTo("t"), owning("")}
	return consumerHeartbeat(name, append(all, options...)...)
}

func consumerHeartbeat(name string, options ...heartbeatOption) func(*harness) string {
	return func(h *harness) string {
		c := h.client(name)
		if c.id == "" {
			c.id = name
		}
		r := ConsumerHeartbeatRequest{Group: "g", MemberID: c.id, Epoch: c.generation, ClientID: name, RebalanceTimeout: -1, Topics: h.topics}
		for _, option := range options {
			option(&r)
		}
		resp, err := h.ConsumerHeartbeat(r)
		if err != nil {
			return errorName(err)
		}
		c.id, c.generation = resp.MemberID, resp.Epoch
		s := fmt.Sprintf("%s: epoch %d", resp.MemberID, resp.Epoch)
		if resp.Assignment != nil {
			s += " [" + formatPartitions(resp.Assignment) + "]"
		}
		if resp.Left {
			s += ", left"
		}
		return s
	}
}

// describeConsumer returns the state, the group epoch, the target epoch, the assignor, and
// the epoch and assignment of each member.
func describeConsumer(id string) func(*harness) string {
	return func(h *harness) string {
		d, ok := h.DescribeConsumer(id)
		if !ok {
			return "none"
		}
		s := fmt.Sprintf("%s %d %d %s", d.State, d.Epoch, d.AssignmentEpoch, d.AssignorName)
		for _, m := range d.Members {
			s += fmt.Sprintf(" %s(%d, %s)", m.MemberID, m.MemberEpoch, formatPartitions(m.Assignment.TopicPartitions))
		}
		return s
	}
}

// oneConsumer makes A the only member, with all partitions of topic t.
var oneConsumer = []step{{consumerJoin("A"), "A: epoch 2 [t-0 t-1 t-2]"}}

func TestConsumerHeartbeat(t *testing.T) {
	cases{
		"the first member gets all partitions": slices.Concat(oneConsumer, []step{
			{consumerHeartbeat("A", owning("t-0 t-1 t-2")), "A: epoch 2"},
			{describeConsumer("g"), "Stable 2 2 uniform A(2, t-0 t-1 t-2)"},
			{describeClassic("g"), `Dead "" ""`},
		}),
		"a second member gets partitions after the first has revoked them": slices.Concat(oneConsumer, []step{
			{consumerJoin("B"), "B: epoch 2 []"},
			{describeConsumer("g"), "Assigning 3 2 uniform A(2, t-0 t-1 t-2) B(2, )"},
			{consumerHeartbeat("B", owning("")), "B: epoch 2"},
			sleep(assignmentInterval),
			{consumerHeartbeat("B", owning("")), "B: epoch 3"},
			{describeConsumer("g"), "Reconciling 3 3 uniform A(2, t-0 t-1 t-2) B(3, )"},
			{consumerHeartbeat("A", owning("t-0 t-1 t-2")), "A: epoch 2 [t-0 t-1]"},
			{consumerHeartbeat("A"), "A: epoch 2"},
			{describeConsumer("g"), "Reconciling 3 3 uniform A(2, t-0 t-1 t-2) B(3, )"},
			{consumerHeartbeat("B"), "B: epoch 3"},
			{consumerHeartbeat("A", owning("t-0 t-1")), "A: epoch 3"},
			{consumerHeartbeat("B"), "B: epoch 3 [t-2]"},
			{describeConsumer("g"), "Stable 3 3 uniform A(3, t-0 t-1) B(3, t-2)"},
		}),
		"a member that does not revoke in time is removed": slices.Concat(oneConsumer, []step{
			{consumerJoin("B"), "B: epoch 2 []"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A", withRevokeTimeout(10*time.Second)), "A: epoch 2 [t-0 t-1]"},
			sleep(10 * time.Second),
			{consumerHeartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{consumerHeartbeat("B"), "B: epoch 4 [t-0 t-1 t-2]"},
		}),
		"a silent member is removed": slices.Concat(oneConsumer, []step{
			sleep(consumerSessionTimeout - 1), {consumerHeartbeat("A"), "A: epoch 2"},
			sleep(consumerSessionTimeout), {consumerHeartbeat("A"), "UNKNOWN_MEMBER_ID"},
			{describeConsumer("g"), "Empty 3 3 uniform"},
		}),
		"leaving and joining again": slices.Concat(oneConsumer, []step{
			{consumerHeartbeat("A", atEpoch(leaveEpoch)), "A: epoch -1, left"},
			{consumerHeartbeat("A", atEpoch(leaveEpoch)), "UNKNOWN_MEMBER_ID"},
			{consumerJoin("A"), "A: epoch 4 [t-0 t-1 t-2]"},
		}),
		"a full request gets the assignment again": slices.Concat(oneConsumer, []step{
			{consumerHeartbeat("A", withRevokeTimeout(time.Minute), subscribedTo("t"), owning("t-0 t-1 t-2")), "A: epoch 2 [t-0 t-1 t-2]"},
			{consumerJoin("A"), "A: epoch 2 [t-0 t-1 t-2]"},
		}),
		"wrong epochs": slices.Concat(oneConsumer, []step{
			{consumerHeartbeat("A", atEpoch(77)), "FENCED_MEMBER_EPOCH"},
			{consumerHeartbeat("A", atEpoch(1)), "FENCED_MEMBER_EPOCH"},
			{consumerHeartbeat("B", atEpoch(1)), "UNKNOWN_MEMBER_ID"},
			{consumerHeartbeat("A", toGroup("none"), atEpoch(1)), "GROUP_ID_NOT_FOUND"},
			{consumerHeartbeat("A", toGroup("none"), atEpoch(leaveEpoch)), "GROUP_ID_NOT_FOUND"},
		}),
		"the previous epoch after a lost response": slices.Concat(oneConsumer, []step{
			{consumerJoin("B"), "B: epoch 2 []"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A", owning("t-0 t-1")), "A: epoch 3 [t-0 t-1]"},
			{consumerHeartbeat("A", atEpoch(2), owning("t-0 t-1 t-2")), "FENCED_MEMBER_EPOCH"},
			{consumerHeartbeat("A", atEpoch(2)), "FENCED_MEMBER_EPOCH"},
			{consumerHeartbeat("A", atEpoch(2), owning("t-0")), "A: epoch 3"},
		}),
		"a new subscription or assignor starts an epoch": slices.Concat(oneConsumer, []step{
			sleep(assignmentInterval),
			{consumerHeartbeat("A", subscribedTo("u", "t", "t")), "A: epoch 3 [t-0 t-1 t-2 u-0 u-1]"},
			{consumerHeartbeat("A", subscribedTo("t", "u")), "A: epoch 3"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A", preferring("range")), "A: epoch 4"},
			{describeConsumer("g"), "Stable 4 4 range A(4, t-0 t-1 t-2 u-0 u-1)"},
		}),
		"unsubscribed topics are revoked at once": {
			{consumerJoin("A", subscribedTo("t", "u")), "A: epoch 2 [t-0 t-1 t-2 u-0 u-1]"},
			{consumerHeartbeat("A", subscribedTo("u")), "A: epoch 2 [u-0 u-1]"},
			{describeConsumer("g"), "Assigning 3 2 uniform A(2, t-0 t-1 t-2 u-0 u-1)"},
			{consumerHeartbeat("A", owning("u-0 u-1")), "A: epoch 2"},
			{describeConsumer("g"), "Assigning 3 2 uniform A(2, u-0 u-1)"},
		},
		"created, extended and deleted topics start epochs": slices.Concat(oneConsumer, []step{
			sleep(assignmentInterval),
			changeTopics(2, "t", 4, "x", 1),
			{consumerHeartbeat("A"), "A: epoch 3 [t-0 t-1 t-2 t-3]"},
			sleep(assignmentInterval),
			changeTopics(3, "x", 1),
			{consumerHeartbeat("A"), "A: epoch 3 []"},
			{consumerHeartbeat("A", owning("")), "A: epoch 4"},
			changeTopics(1, "t", 4),
			{consumerHeartbeat("A"), "A: epoch 4"}, // an older snapshot
		}),
		"a regular expression has an effect from the next heartbeat on": {
			{consumerJoin("A", subscribedTo(), withRegex("[tu]")), "A: epoch 1 []"},
			{consumerHeartbeat("A"), "A: epoch 2 [t-0 t-1 t-2 u-0 u-1]"},
			{consumerJoin("B", subscribedTo(), withRegex("[tu]")), "B: epoch 2 []"},
			sleep(assignmentInterval),
			{consumerHeartbeat("B"), "B: epoch 3"},
			{consumerHeartbeat("A", withRegex("(")), "INVALID_REGULAR_EXPRESSION"},
			{consumerJoin("C", subscribedTo(), withRegex("t.")), "C: epoch 3 []"},
		},
		"a regular expression finds later topics": {
			{consumerJoin("A", subscribedTo(), withRegex("x.*")), "A: epoch 1 []"},
			changeTopics(2, "xy", 1, "yx", 1),
			{consumerHeartbeat("A"), "A: epoch 2 [x-0]"},
		},
		"an empty subscription": {
			{consumerJoin("A", subscribedTo([]string{}...)), "A: epoch 1 []"},
		},
		"a regular expression for a subscribed topic starts an epoch": slices.Concat(oneConsumer, []step{
			{consumerJoin("B", subscribedTo(), withRegex("t")), "B: epoch 2 []"},
			sleep(assignmentInterval),
			{describeConsumer("g"), "Assigning 3 2 uniform A(2, t-0 t-1 t-2) B(2, )"},
		}),
		"a member that joins again can become static": slices.Concat(oneConsumer, []step{
			{consumerJoin("A", asInstance("i")), "A: epoch 2 [t-0 t-1 t-2]"},
			{consumerHeartbeat("A", asInstance("i")), "A: epoch 2"},
		}),
		"a topic that does not exist": {
			{consumerJoin("A", subscribedTo("none")), "A: epoch 2 []"},
			{describeConsumer("g"), "Stable 2 2 uniform A(2, )"},
		},
		"the coordinator chooses the id in version 0": {
			{consumerJoin("A", withoutMemberID), "1: epoch 2 [t-0 t-1 t-2]"},
		},
		"invalid requests": {
			{consumerJoin("A", toGroup("")), "INVALID_REQUEST"},
			{consumerJoin("A", asInstance("")), "INVALID_REQUEST"},
			{consumerJoin("A", func(r *ConsumerHeartbeatRequest) { r.RackID = new(string) }), "INVALID_REQUEST"},
			{consumerJoin("A", asMember("")), "INVALID_REQUEST"},
			{consumerJoin("A", withRevokeTimeout(-1)), "INVALID_REQUEST"},
			{consumerJoin("A", owning("t-0")), "INVALID_REQUEST"},
			{consumerJoin("A", func(r *ConsumerHeartbeatRequest) { r.Owned = nil }), "INVALID_REQUEST"},
			{consumerJoin("A", withoutSubscription), "INVALID_REQUEST"},
			{consumerHeartbeat("A", atEpoch(leaveStaticEpoch)), "INVALID_REQUEST"},
			{consumerHeartbeat("A", atEpoch(-3)), "INVALID_REQUEST"},
			{consumerJoin("A", preferring("nonsense")), "UNSUPPORTED_ASSIGNOR"},
			{describeConsumer("g"), "none"},
		},
	}.run(t)
}

func TestConsumerStaticMember(t *testing.T) {
	static := []step{{consumerJoin("A", asInstance("i")), "A: epoch 2 [t-0 t-1 t-2]"}}
	cases{
		"another member takes over after it left temporarily": slices.Concat(static, []step{
			{consumerJoin("B", asInstance("i")), "UNRELEASED_INSTANCE_ID"},
			{consumerHeartbeat("A", asInstance("i"), atEpoch(leaveStaticEpoch)), "A: epoch -2, left"},
			{describeConsumer("g"), "Reconciling 2 2 uniform A(-2, t-0 t-1 t-2)"},
			{consumerJoin("B", asInstance("i")), "B: epoch 2 [t-0 t-1 t-2]"},
			{consumerHeartbeat("A", asInstance("i"), atEpoch(2)), "FENCED_INSTANCE_ID"},
			{consumerHeartbeat("B", asInstance("k")), "UNKNOWN_MEMBER_ID"},
			{consumerHeartbeat("B", asInstance("i"), atEpoch(leaveEpoch)), "B: epoch -1, left"},
		}),
		"it is removed if it does not come back": slices.Concat(static, []step{
			{consumerHeartbeat("A", asInstance("i"), atEpoch(leaveStaticEpoch)), "A: epoch -2, left"},
			sleep(consumerSessionTimeout),
			{describeConsumer("g"), "Empty 3 3 uniform"},
		}),
	}.run(t)
}

func TestConsumerGroupOffsets(t *testing.T) {
	cases{
		"commits and deletions": slices.Concat(oneConsumer, []step{
			{commitWithEpoch("A", 2), "ok"},
			{commitWithEpoch("A", 1), "STALE_MEMBER_EPOCH"},
			{commit("A", "t-0=1"), "UNSUPPORTED_VERSION"},
			{commit("", "t-0=1"), "UNKNOWN_MEMBER_ID"},
			{deleteOffsets("g", "t-0", "u-0"), "GROUP_SUBSCRIBED_TO_TOPIC ok"},
			{deleteGroup("g"), "NON_EMPTY_GROUP"},
			{consumerHeartbeat("A", atEpoch(leaveEpoch)), "A: epoch -1, left"},
			{commit("", "t-0=4"), "ok"},
			{committed("g"), "t-0=4"},
			{deleteGroup("g"), "ok"},
		}),
		"fetching with a member or an epoch": slices.Concat(oneConsumer, []step{
			{checkFetch("A", 2), "ok"},
			{checkFetch("A", 1), "STALE_MEMBER_EPOCH"},
			{checkFetch("ghost", 2), "UNKNOWN_MEMBER_ID"},
			{checkFetch("", noGeneration), "ok"},
			{checkFetch("", 2), "UNKNOWN_MEMBER_ID"},
		}),
	}.run(t)
}

func commitWithEpoch(name string, epoch int32) func(*harness) string {
	return func(h *harness) string {
		r := h.ref(name)
		r.Generation = epoch
		return errorNames(h.Commit(CommitRequest{MemberRef: r, Offsets: parseOffsets("t-0=1"), HasEpochs: true}))
	}
}

// checkFetch fetches offsets as a member, or without one if the id is "".
func checkFetch(memberID string, epoch int32) func(*harness) string {
	return func(h *harness) string {
		if memberID == "" {
			return errorName(h.CheckFetch("g", nil, epoch))
		}
		return errorName(h.CheckFetch("g", &memberID, epoch))
	}
}

func TestCommitWithEarlierEpoch(t *testing.T) {
	in := func(epoch int32) func(*MemberRef) { return func(r *MemberRef) { r.Generation = epoch } }
	plain := func(name string, epoch int32, offsets ...string) func(*harness) string {
		return func(h *harness) string {
			r := h.ref(name)
			r.Generation = epoch
			return errorNames(h.Commit(CommitRequest{MemberRef: r, Offsets: parseOffsets(offsets...), HasEpochs: true}))
		}
	}
	revoking := slices.Concat(oneConsumer, []step{
		{consumerJoin("B"), "B: epoch 2 []"},
		sleep(assignmentInterval),
		{consumerHeartbeat("A"), "A: epoch 2 [t-0 t-1]"},
	})
	revoked := append(slices.Clone(revoking), step{consumerHeartbeat("A", owning("t-0 t-1")), "A: epoch 3"})
	cases{
		"partitions that the member has kept": slices.Concat(revoked, []step{
			{plain("A", 2, "t-0=1", "t-1=1"), "ok ok"},
			{txnCommitAs(7, "A", in(2), "t-0=2"), "ok"},
			{plain("A", 1, "t-0=3"), "STALE_MEMBER_EPOCH"},
			{plain("A", 4, "t-0=3"), "STALE_MEMBER_EPOCH"},
		}),
		"a revoked partition rejects the whole request": slices.Concat(revoked, []step{
			{plain("A", 2, "t-0=1", "t-2=1"), "STALE_MEMBER_EPOCH"},
			{txnCommitAs(7, "A", in(2), "t-2=1"), "ILLEGAL_GENERATION"},
			{committed("g"), ""},
		}),
		"a partition that has left and come back": slices.Concat(revoked, []step{
			{consumerHeartbeat("B", atEpoch(leaveEpoch)), "B: epoch -1, left"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A"), "A: epoch 4 [t-0 t-1 t-2]"},
			{plain("A", 3, "t-2=1"), "STALE_MEMBER_EPOCH"},
			{plain("A", 2, "t-0=1"), "ok"},
		}),
	}.run(t)
}
