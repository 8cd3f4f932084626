package group

import (
	"slices"
	"strconv"
	"testing"
)

// txnCommit sends TxnOffsetCommit as a member, or without one if the name is "".
func txnCommit(producerID int64, name string, offsets ...string) func(*harness) string {
	return txnCommitAs(producerID, name, unchanged, offsets...)
}

func txnCommitAs(producerID int64, name string, change func(r *MemberRef), offsets ...string) func(*harness) string {
	return func(h *harness) string {
		r := MemberRef{Group: "g", Generation: noGeneration}
		if name != "" {
			r = h.ref(name)
		}
		change(&r)
		return errorNames(h.CommitTxnOffsets(CommitRequest{MemberRef: r, Offsets: parseOffsets(offsets...)}, producerID))
	}
}

func endTxn(producerID int64, commit bool) step {
	return step{do: func(h *harness) string { h.EndTxnOffsets(producerID, commit); return "" }}
}

func isUnstable(partition string) func(*harness) string {
	return func(h *harness) string { return strconv.FormatBool(h.Unstable("g", parsePartition(partition))) }
}

func TestTxnOffsets(t *testing.T) {
	cases{
		"commit": {
			{commit("", "t-0=1"), "ok"},
			{txnCommit(7, "", "t-0=5", "t-1=6"), "ok ok"},
			{txnCommit(7, "", "t-0=8"), "ok"},
			{committed("g"), "t-0=1"},
			{isUnstable("t-0"), "true"},
			{isUnstable("t-2"), "false"},
			endTxn(8, true),
			{isUnstable("t-1"), "true"},
			endTxn(7, true),
			{committed("g"), "t-0=8 t-1=6"},
			{isUnstable("t-0"), "false"},
		},
		"abort": {
			{txnCommit(7, "", "t-0=5"), "ok"},
			endTxn(7, false),
			{committed("g"), ""},
			endTxn(7, true),
			{committed("g"), ""},
		},
		"a later OffsetCommit stays in effect": {
			{txnCommit(7, "", "t-0=5", "t-1=5"), "ok ok"},
			{commit("", "t-0=9"), "ok"},
			{isUnstable("t-0"), "true"},
			endTxn(7, true),
			{committed("g"), "t-0=9 t-1=5"},
		},
		"deleting the offset, the topic or the group": {
			{txnCommit(7, "", "t-0=5", "s-0=5", "u-0=5"), "ok ok ok"},
			{deleteOffsets("g", "t-0"), "ok"},
			deleteTopic("s"),
			{isUnstable("u-0"), "true"},
			{deleteGroup("g"), "ok"},
			endTxn(7, true),
			{committed("g"), ""},
		},
		"who can commit to a classic group": slices.Concat(oneMember, []step{
			{txnCommit(7, "A", "t-0=5"), "ok"},
			{txnCommit(7, "", "t-0=5"), "ok"},
			{txnCommitAs(7, "A", func(r *MemberRef) { r.Generation = 7 }, "t-0=5"), "ILLEGAL_GENERATION"},
			{txnCommitAs(7, "A", func(r *MemberRef) { r.MemberID = "ghost" }, "t-0=5"), "UNKNOWN_MEMBER_ID"},
			{txnCommitAs(7, "A", func(r *MemberRef) { r.Group = "none" }, "t-0=5"), "ILLEGAL_GENERATION"},
		}),
		"who can commit to a consumer group": slices.Concat(oneConsumer, []step{
			{txnCommit(7, "A", "t-0=5"), "ok"},
			{txnCommitAs(7, "A", func(r *MemberRef) { r.Generation = 7 }, "t-0=5"), "ILLEGAL_GENERATION"},
			{txnCommitAs(7, "ghost", func(r *MemberRef) { r.MemberID = "ghost" }, "t-0=5"), "UNKNOWN_MEMBER_ID"},
			{txnCommit(7, "", "t-0=5"), "ok"},
		}),
	}.run(t)
}
