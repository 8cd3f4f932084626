package broker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsJoinRequest has a topology with one store that reads orders.
func streamsJoinRequest(member, process string) *kmsg.StreamsGroupHeartbeatRequest {
	return &kmsg.StreamsGroupHeartbeatRequest{
		Version: 1, Group: "g", MemberID: member, ProcessID: &process, RebalanceTimeoutMillis: 30_000,
		ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"orders"}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: "g-changelog"}}},
		}},
	}
}

// settle sends heartbeats as members do that take and revoke tasks at once, and returns their tasks. It fails the test if
// two members have a task at the same time that only one may have.
func (c *client) settle(members ...*kmsg.StreamsGroupHeartbeatRequest) string {
	partitions := func(tasks []kmsg.TaskIDs) []int32 {
		return append(tasks[:len(tasks):len(tasks)], kmsg.TaskIDs{})[0].Partitions
	}
	for range 5 {
		for _, m := range members {
			resp := c.do(m).(*kmsg.StreamsGroupHeartbeatResponse)
			wantCode(c.t, resp.ErrorCode, "NONE")
			if m.MemberEpoch, m.Topology = resp.MemberEpoch, nil; resp.ActiveTasks != nil {
				m.ActiveTasks, m.StandbyTasks = resp.ActiveTasks, resp.StandbyTasks
			}
			owners := map[string]int{}
			for _, m := range members {
				for _, n := range partitions(m.ActiveTasks) {
					owners[fmt.Sprint("active ", n)]++
					owners[fmt.Sprint(*m.ProcessID, n)]++
				}
				for _, n := range partitions(m.StandbyTasks) {
					owners[fmt.Sprint(*m.ProcessID, n)]++
				}
			}
			for what, n := range owners {
				want(c.t, "owners of "+what, n, 1)
			}
		}
	}
	var texts []string
	for _, m := range members {
		texts = append(texts, fmt.Sprint(m.MemberID, partitions(m.ActiveTasks), partitions(m.StandbyTasks)))
	}
	return strings.Join(texts, ", ")
}

func TestStreamsAssignment(t *testing.T) {
	b := startBroker(t, Options{})
	b.mustCreateTopic("orders", 6, nil)
	c := b.connect()
	for _, setting := range []string{"streams.num.standby.replicas=1", "streams.assignment.interval.ms=0"} {
		c.do(incrementalAlterConfigsRequest(1, config.Resource{Type: kmsg.ConfigResourceTypeGroupConfig, Name: "g"}, "set", setting))
	}
	x, y, z := streamsJoinRequest("x", "one"), streamsJoinRequest("y", "one"), streamsJoinRequest("z", "two")
	want(t, "one member", c.settle(x), "x[0 1 2 3 4 5] []")
	want(t, "one process has no standby tasks", c.settle(x, y), "x[0 1 2] [], y[3 4 5] []")
	want(t, "two processes", c.settle(x, y, z), "x[0 1] [2], y[3 4] [5], z[2 5] [0 1 3 4]")
	z.MemberEpoch = -1
	c.do(z)
	want(t, "standby tasks become active", c.settle(x, y), "x[0 1 2] [], y[3 4 5] []")
	if err := b.Rebalance("g"); err != nil {
		t.Fatal(err)
	}
	want(t, "after a forced rebalance", c.settle(x, y), "x[0 1 2] [], y[3 4 5] []")
}

func TestStreamsTopologyErrors(t *testing.T) {
	type subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
	for text, change := range map[string]func(*subtopology){
		"Creation failed: g-changelog (the replication factor is 3": func(s *subtopology) { s.StateChangelogTopics[0].ReplicationFactor = 3 },
		"not valid topic names": func(s *subtopology) { s.SourceTopics[0] = "a b" },
		"more than 100000 tasks": func(s *subtopology) {
			s.RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: "r", NumPartitions: 1 << 30}}
		},
		"more than 2000 subtopologies and topics": func(s *subtopology) { s.SourceTopics = strings.Fields(strings.Repeat("t ", 2000)) },
		"a topic that it does not have": func(s *subtopology) {
			s.CopartitionGroups = []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{{SourceTopics: []int16{1}}}
		},
	} {
		t.Run(text, func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			req := streamsJoinRequest("a", "p")
			change(&req.Topology.Subtopologies[0])
			resp := c.do(req).(*kmsg.StreamsGroupHeartbeatResponse)
			if got := fmt.Sprint(stringOrNull(resp.ErrorMessage), resp.Status); !strings.Contains(got, text) {
				t.Errorf("got %s", got)
			}
		})
	}
}
