package group

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// parseOffsets parses offsets such as "t-0=5", offset 5 of partition 0 of topic t.
func parseOffsets(offsets ...string) (all []PartitionOffset) {
	for _, s := range offsets {
		partition, offset, _ := strings.Cut(s, "=")
		n, _ := strconv.ParseInt(offset, 10, 64)
		all = append(all, PartitionOffset{parsePartition(partition), CommittedOffset{Offset: n, LeaderEpoch: -1}})
	}
	return all
}

func parsePartition(s string) Partition {
	topic, number, _ := strings.Cut(s, "-")
	n, _ := strconv.Atoi(number)
	return Partition{topic, int32(n)}
}

// commit sends OffsetCommit as a member, or without one if the name is "".
func commit(name string, offsets ...string) func(*harness) string {
	return commitAs(name, unchanged, offsets...)
}

func commitAs(name string, change func(r *MemberRef), offsets ...string) func(*harness) string {
	return func(h *harness) string {
		r := MemberRef{Group: "g", Generation: noGeneration}
		if name != "" {
			r = h.ref(name)
		}
		change(&r)
		return errorNames(h.Commit(CommitRequest{MemberRef: r, Offsets: parseOffsets(offsets...)}))
	}
}

// committed returns everything that a group committed.
func committed(id string) func(*harness) string {
	return func(h *harness) string {
		var all []string
		for _, o := range h.Offsets(id) {
			all = append(all, fmt.Sprintf("%s-%d=%d", o.Topic, o.Number, o.Offset))
		}
		return strings.Join(all, " ")
	}
}

func deleteGroup(id string) func(*harness) string {
	return func(h *harness) string { return errorName(h.Delete(id)) }
}

func deleteTopic(name string) step {
	return step{do: func(h *harness) string { h.DeleteTopic(name); return "" }}
}

func deleteOffsets(id string, partitions ...string) func(*harness) string {
	return func(h *harness) string {
		var all []Partition
		for _, p := range partitions {
			all = append(all, parsePartition(p))
		}
		return errorNames(h.DeleteOffsets(id, all))
	}
}

func TestOffsets(t *testing.T) {
	cases{
		"a commit creates the group": {
			{commit("", "t-1=7", "t-0=5", "s-0=-1"), "ok ok ok"},
			{committed("g"), "s-0=-1 t-0=5 t-1=7"},
			{describeClassic("g"), `Empty "" ""`},
			{commit("", "t-0=4"), "ok"},
			{committed("g"), "s-0=-1 t-0=4 t-1=7"},
			{committed("none"), ""},
		},
		"clients without a generation can commit to an empty group": {
			{commitAs("", func(r *MemberRef) { r.MemberID = "ghost" }, "t-0=1"), "ok"},
			{commitAs("", func(r *MemberRef) { r.InstanceID = &r.Group }, "t-0=2"), "ok"},
			{commitAs("", func(r *MemberRef) { r.Generation = 3 }, "t-0=3"), "UNKNOWN_MEMBER_ID"},
			{committed("g"), "t-0=2"},
		},
		"a member of an unknown group cannot commit": {
			{commitAs("", func(r *MemberRef) { r.Generation = 0 }, "t-0=1"), "GROUP_ID_NOT_FOUND"},
			{describeClassic("g"), `Dead "" ""`},
		},
		"only members can commit to a group with members": slices.Concat(oneMember, []step{
			{commit("", "t-0=1"), "UNKNOWN_MEMBER_ID"},
			{commitAs("A", func(r *MemberRef) { r.Generation = noGeneration }, "t-0=1"), "ILLEGAL_GENERATION"},
			{commitAs("A", func(r *MemberRef) { r.Generation = 2 }, "t-0=1"), "ILLEGAL_GENERATION"},
			{commitAs("A", func(r *MemberRef) { r.MemberID = "ghost" }, "t-0=1"), "UNKNOWN_MEMBER_ID"},
			{commit("A", "t-0=1"), "ok"},
			{committed("g"), "t-0=1"},
		}),
		"they are deleted with the group, not with its members": slices.Concat(oneMember, []step{
			{commit("A", "t-0=1"), "ok"},
			{deleteGroup("g"), "NON_EMPTY_GROUP"},
			{leave("A"), "ok"},
			{committed("g"), "t-0=1"},
			{deleteGroup("g"), "ok"},
			{committed("g"), ""},
			{deleteGroup("g"), "GROUP_ID_NOT_FOUND"},
		}),
		"offsets of subscribed topics cannot be deleted": {
			{join("A", withProtocols("range:"+subscriptionTo("t", "u"))), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{syncGroup("A"), `consumer range ""`},
			{commit("A", "t-0=1", "s-0=2"), "ok ok"},
			{deleteOffsets("g", "t-0", "s-0", "u-3", "s-9"), "GROUP_SUBSCRIBED_TO_TOPIC ok GROUP_SUBSCRIBED_TO_TOPIC ok"},
			{committed("g"), "t-0=1"},
			{leave("A"), "ok"},
			{deleteOffsets("g", "t-0"), "ok"},
			{committed("g"), ""},
		},
		"an unknown metadata format may mean any topic": {
			{join("A", withProtocols("range:junk")), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{syncGroup("A"), `consumer range ""`},
			{deleteOffsets("g", "t-0"), "GROUP_SUBSCRIBED_TO_TOPIC"},
		},
		"members of another protocol type keep all offsets": {
			{join("A", withProtocolType("connect")), "A-1: generation 1, connect range, leader A-1, members A-1"},
			{deleteOffsets("g", "t-0"), "NON_EMPTY_GROUP"},
			{leave("A"), "ok"},
			{deleteOffsets("g", "t-0"), "ok"},
			{deleteOffsets("none", "t-0"), "GROUP_ID_NOT_FOUND"},
			{deleteOffsets("", "t-0"), "INVALID_GROUP_ID"},
		},
		"deleting the topic": {
			{commit("", "t-0=1", "t-1=1", "s-0=2"), "ok ok ok"},
			deleteTopic("t"),
			{committed("g"), "s-0=2"},
		},
	}.run(t)
}

func TestOffsetMetadata(t *testing.T) {
	for _, tt := range []struct{ name, metadata, want string }{
		{"none", "", "ok"},
		{"longest", strings.Repeat("m", maxMetadata), "ok"},
		{"too long", strings.Repeat("m", maxMetadata+1), "OFFSET_METADATA_TOO_LARGE"},
		{"longest, two bytes per character", strings.Repeat("ж", maxMetadata), "ok"},
		{"longest, two UTF-16 units per character", strings.Repeat("🦀", maxMetadata/2), "ok"},
		{"too long, two UTF-16 units per character", strings.Repeat("🦀", maxMetadata/2+1), "OFFSET_METADATA_TOO_LARGE"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := newHarness(t)
			o := PartitionOffset{Partition{"t", 0}, CommittedOffset{Offset: 1, LeaderEpoch: 4, Metadata: tt.metadata}}
			if got := errorNames(h.Commit(CommitRequest{MemberRef: MemberRef{Group: "g", Generation: noGeneration}, Offsets: []PartitionOffset{o}})); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			if got, ok := h.Offset("g", o.Partition); ok != (tt.want == "ok") || ok && got != o.CommittedOffset {
				t.Errorf("stored %+v, %v", got, ok)
			}
			h.checkUsage()
		})
	}
}
