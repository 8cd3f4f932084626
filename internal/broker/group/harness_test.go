package group

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// cases are test cases by name. Each is a sequence of steps, such as
//
//	{join("A"), "waits"},
//	{heartbeat("B"), "REBALANCE_IN_PROGRESS"},
//
// Most steps send a request to group "g" as a client, here A or B. Member ids are the
// client's name and a running number: A-1. Steps without a response, such as
// sleep(time.Minute), have no braces.
type cases map[string][]step

// A step does something and compares the response, as a string, with what it wants.
type step struct {
	do   func(h *harness) string
	want string
}

// name returns the name of the function that returned s.do, such as join.
func (s step) name() string {
	closure := runtime.FuncForPC(reflect.ValueOf(s.do).Pointer()).Name() // ends with join.func1
	parts := strings.Split(closure, ".")
	return parts[len(parts)-2]
}

func (all cases) run(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newHarness(t).run(all[name]...) })
		})
	}
}

// A harness is a coordinator with its clients.
type harness struct {
	*Coordinator
	t       testing.TB
	clients map[string]*client
	topics  *Topics
}

// A client remembers what the coordinator returned to it last.
type client struct {
	id         string
	instanceID *string
	generation int32
	joined     <-chan JoinResponse
	synced     <-chan SyncResponse
}

func newHarness(t testing.TB) *harness {
	n := 0
	return &harness{New(func() string { n++; return strconv.Itoa(n) }), t, map[string]*client{}, newTopics(1, "t", 3, "u", 2)}
}

func (h *harness) run(steps ...step) {
	h.t.Helper()
	h.runSteps(steps...)
	h.checkUsage()
}

func (h *harness) runSteps(steps ...step) {
	h.t.Helper()
	for i, s := range steps {
		got := s.do(h)
		synctest.Wait()
		if got != s.want {
			h.t.Errorf("step %d of %d, %s: got %q, want %q", i+1, len(steps), s.name(), got, s.want)
		}
	}
}

// checkUsage compares the coordinator's counters and indexes with what it stores.
func (h *harness) checkUsage() {
	h.mu.Lock()
	defer h.mu.Unlock()
	var bytes int64
	offsets := 0
	byTopic, byProducer := lists.Index[string, *group]{}, lists.Index[int64, *group]{}
	for id, g := range h.groups {
		bytes += int64(overhead + len(id))
		if g.consumer != nil {
			for _, m := range g.consumer.members {
				bytes += m.size()
			}
		} else {
			bytes += int64(overhead * len(g.classic.pendingIDs))
			for _, m := range g.classic.members {
				bytes += m.size()
			}
		}
		for topic, partitions := range g.offsets {
			for _, o := range partitions {
				bytes += o.size(topic)
				byTopic.Add(topic, g)
				offsets++
			}
		}
		for producerID, pending := range g.pending {
			byProducer.Add(producerID, g)
			for p, o := range pending {
				bytes += o.size(p.Topic)
				byTopic.Add(p.Topic, g)
				offsets++
			}
		}
	}
	if bytes != h.bytes || offsets != h.offsets {
		h.t.Errorf("the coordinator counts %d bytes and %d offsets, and stores %d and %d", h.bytes, h.offsets, bytes, offsets)
	}
	if !reflect.DeepEqual(h.byTopic, byTopic) || !reflect.DeepEqual(h.byProducer, byProducer) {
		h.t.Errorf("the indexes are %v and %v, want %v and %v", h.byTopic, h.byProducer, byTopic, byProducer)
	}
}

func (h *harness) client(name string) *client {
	if h.clients[name] == nil {
		h.clients[name] = &client{generation: noGeneration}
	}
	return h.clients[name]
}

// ref returns how a client names itself in requests.
func (h *harness) ref(name string) MemberRef {
	c := h.client(name)
	return MemberRef{Group: "g", MemberID: c.id, InstanceID: c.instanceID, Generation: c.generation}
}

// unchanged is a change of a request that changes nothing.
func unchanged(*MemberRef) {}

// sleep lets time pass.
func sleep(d time.Duration) step {
	return step{do: func(*harness) string { time.Sleep(d); return "" }}
}

// errorName returns Kafka's name of an error, "ok" for nil, and "too many ..." for
// limits that Kafka does not have.
func errorName(err error) string {
	kafka := (*kerr.Error)(nil)
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, kerr.PolicyViolation):
		limit, _, _ := strings.Cut(err.Error(), ":")
		return limit
	case errors.As(err, &kafka):
		return kafka.Message
	}
	return err.Error()
}

// errorNames formats the result of a request that has an error for each entry.
func errorNames(results []error, err error) string {
	if err != nil {
		return errorName(err)
	}
	names := make([]string, len(results))
	for i, err := range results {
		names[i] = errorName(err)
	}
	return strings.Join(names, " ")
}

type joinOption func(j *JoinRequest)

// withProtocols offers protocols, each with its metadata after a colon.
func withProtocols(protocols ...string) joinOption {
	return func(j *JoinRequest) {
		j.Protocols = nil
		for _, p := range protocols {
			name, metadata, _ := strings.Cut(p, ":")
			j.Protocols = append(j.Protocols, Protocol{name, []byte(metadata)})
		}
	}
}

func inGroup(id string) joinOption      { return func(j *JoinRequest) { j.Group = id } }
func withMemberID(id string) joinOption { return func(j *JoinRequest) { j.MemberID = id } }
func withInstance(id string) joinOption { return func(j *JoinRequest) { j.InstanceID = &id } }
func restarted(id string) joinOption {
	return func(j *JoinRequest) { j.InstanceID, j.MemberID = &id, "" }
}
func withProtocolType(t string) joinOption { return func(j *JoinRequest) { j.ProtocolType = t } }
func withSessionTimeout(d time.Duration) joinOption {
	return func(j *JoinRequest) { j.SessionTimeout = d }
}
func withRebalanceTimeout(d time.Duration) joinOption {
	return func(j *JoinRequest) { j.RebalanceTimeout = d }
}
func requireMemberID(j *JoinRequest) { j.RequireMemberID = true }
func supportSkipping(j *JoinRequest) { j.SupportsSkippingAssignment = true }

// join sends JoinGroup. The response is "waits" if there is none yet.
func join(name string, options ...joinOption) func(*harness) string {
	return func(h *harness) string {
		c := h.client(name)
		j := JoinRequest{
			Group: "g", MemberID: c.id, ClientID: name, SessionTimeout: 10 * time.Second, RebalanceTimeout: time.Minute,
			ProtocolType: "consumer", Protocols: []Protocol{{Name: "range"}}, Topics: h.topics,
		}
		for _, option := range options {
			option(&j)
		}
		c.instanceID = j.InstanceID
		c.joined = h.Join(j)
		return receive(name)(h)
	}
}

// receive returns the response to a JoinGroup or SyncGroup that waited.
func receive(name string) func(*harness) string {
	return func(h *harness) string {
		synctest.Wait()
		c := h.client(name)
		select {
		case resp := <-c.joined:
			return c.handleJoin(h.t, resp)
		case resp := <-c.synced:
			if resp.Err != nil {
				return errorName(resp.Err)
			}
			return fmt.Sprintf("%s %s %q", resp.ProtocolType, resp.Protocol, resp.Assignment)
		default:
			return "waits"
		}
	}
}

func (c *client) handleJoin(t testing.TB, resp JoinResponse) string {
	if resp.Err != nil {
		if resp.Err == kerr.MemberIDRequired {
			c.id = resp.MemberID
		}
		if resp.Generation != noGeneration {
			t.Errorf("the error %v has generation %d", resp.Err, resp.Generation)
		}
		if resp.MemberID == "" {
			return errorName(resp.Err)
		}
		return fmt.Sprintf("%s, member id %q", errorName(resp.Err), resp.MemberID)
	}
	c.id, c.generation = resp.MemberID, resp.Generation
	s := fmt.Sprintf("%s: generation %d, %s %s, ", resp.MemberID, resp.Generation, resp.ProtocolType, resp.Protocol)
	if resp.Leader == "" {
		s += "no leader"
	} else {
		s += "leader " + resp.Leader
	}
	if len(resp.Members) > 0 {
		s += ", members"
	}
	for _, m := range resp.Members {
		s += " " + m.MemberID
	}
	if resp.SkipAssignment {
		s += ", skip assignment"
	}
	return s
}

// syncGroup sends SyncGroup. A leader adds assignments: "A=one".
func syncGroup(name string, assignments ...string) func(*harness) string {
	return syncGroupAs(name, func(*SyncRequest) {}, assignments...)
}

func syncGroupAs(name string, change func(r *SyncRequest), assignments ...string) func(*harness) string {
	return func(h *harness) string {
		r := SyncRequest{MemberRef: h.ref(name), Assignments: map[string][]byte{}}
		for _, a := range assignments {
			to, assignment, _ := strings.Cut(a, "=")
			r.Assignments[h.client(to).id] = []byte(assignment)
		}
		change(&r)
		h.client(name).synced = h.Sync(r)
		return receive(name)(h)
	}
}

func heartbeat(name string) func(*harness) string { return heartbeatAs(name, unchanged) }

func heartbeatAs(name string, change func(r *MemberRef)) func(*harness) string {
	return func(h *harness) string {
		r := h.ref(name)
		change(&r)
		return errorName(h.Heartbeat(r))
	}
}

// leave sends LeaveGroup for clients, or for "instance:ID" without a member id.
func leave(names ...string) func(*harness) string {
	return func(h *harness) string {
		var members []LeavingMember
		for _, name := range names {
			if id, ok := strings.CutPrefix(name, "instance:"); ok {
				members = append(members, LeavingMember{InstanceID: &id})
			} else {
				members = append(members, LeavingMember{h.client(name).id, h.client(name).instanceID})
			}
		}
		return errorNames(h.Leave("g", members))
	}
}

// describeClassic returns the state, the protocol, and the metadata and assignment of
// each member.
func describeClassic(id string) func(*harness) string {
	return func(h *harness) string {
		d := h.DescribeClassic(id)
		s := fmt.Sprintf("%s %q %q", d.State, d.ProtocolType, d.Protocol)
		for _, m := range d.Members {
			s += fmt.Sprintf(" %s(%s,%s)", m.MemberID, m.ProtocolMetadata, m.MemberAssignment)
		}
		return s
	}
}

// subscriptionTo returns the metadata of a consumer.
func subscriptionTo(topics ...string) string {
	m := kmsg.ConsumerMemberMetadata{Version: 1, Topics: topics}
	return string(m.AppendTo(nil))
}
