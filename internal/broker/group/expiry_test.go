package group

import (
	"math"
	"slices"
	"testing"
	"time"
)

func commitFor(millis int64, name string, offsets ...string) func(*harness) string {
	return func(h *harness) string {
		r := MemberRef{Group: "g", Generation: noGeneration}
		if name != "" {
			r = h.ref(name)
		}
		return errorNames(h.Commit(CommitRequest{MemberRef: r, Offsets: parseOffsets(offsets...), RetentionMillis: &millis}))
	}
}

func expireOffsets(h *harness) string {
	h.ExpireOffsets()
	return committed("g")(h)
}

func TestExpiry(t *testing.T) {
	cases{
		"when the last member leaves": slices.Concat(oneMember, []step{
			{commitFor(0, "A", "t-0=1"), "ok"},
			{commit("A", "t-1=2"), "ok"},
			{expireOffsets, "t-0=1 t-1=2"},
			{leave("A"), "ok"},
			{committed("g"), "t-1=2"},
		}),
		"not before its time": slices.Concat(oneMember, []step{
			{commitFor(time.Minute.Milliseconds(), "A", "t-0=1"), "ok"},
			{leave("A"), "ok"},
			sleep(time.Minute - time.Millisecond),
			{expireOffsets, "t-0=1"},
			sleep(time.Millisecond),
			{expireOffsets, ""},
		}),
		"when the first member joins": slices.Concat([]step{
			{commitFor(time.Second.Milliseconds(), "", "t-0=1"), "ok"},
			sleep(time.Second),
		}, oneMember, []step{{committed("g"), ""}}),
		"at the cleanup, if the group never had members": {
			{commitFor(0, "", "t-0=1"), "ok"},
			{committed("g"), "t-0=1"},
			sleep(cleanupInterval),
			{listGroups, ""},
		},
		"a later commit replaces the time": {
			{commitFor(0, "", "t-0=1"), "ok"},
			{commit("", "t-0=2"), "ok"},
			{expireOffsets, "t-0=2"},
		},
		"the longest time": {
			{commitFor(math.MaxInt64, "", "t-0=1"), "ok"},
			{expireOffsets, "t-0=1"},
		},
		"an open transaction keeps it": {
			{commitFor(0, "", "t-0=1"), "ok"},
			{txnCommit(7, "", "t-0=5"), "ok"},
			{expireOffsets, "t-0=1"},
			endTxn(7, true),
			{expireOffsets, "t-0=5"},
		},
	}.run(t)
}
