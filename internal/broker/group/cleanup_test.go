package group

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func listGroups(h *harness) string {
	var ids []string
	for _, g := range h.List() {
		ids = append(ids, g.ID)
	}
	return strings.Join(ids, " ")
}

// fillWithEmptyGroups creates maxGroups groups, each with a member that leaves without a commit.
func fillWithEmptyGroups(h *harness) string {
	for i := range maxGroups {
		id := strconv.Itoa(i)
		join(id, inGroup(id))(h)
		h.Leave(id, []LeavingMember{{MemberID: h.client(id).id}})
	}
	return strconv.Itoa(len(h.List()))
}

func TestCleanup(t *testing.T) {
	cases{
		"an empty group without offsets": slices.Concat(oneMember, []step{
			{leave("A"), "ok"},
			sleep(cleanupInterval - time.Second),
			{listGroups, "g"},
			sleep(time.Second),
			{listGroups, ""},
		}),
		"a group of the consumer protocol whose member has timed out": {
			{func(h *harness) string { consumerJoin("A")(h); return listGroups(h) }, "g"},
			sleep(cleanupInterval),
			{listGroups, ""},
		},
		"a member keeps it": {
			{join("A", withSessionTimeout(maxSessionTimeout)), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{syncGroup("A"), `consumer range ""`},
			sleep(cleanupInterval),
			{heartbeat("A"), "ok"},
		},
		"a client that is joining keeps it": {
			{join("A", requireMemberID, withSessionTimeout(maxSessionTimeout)), `MEMBER_ID_REQUIRED, member id "A-1"`},
			sleep(cleanupInterval),
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
		},
		"an offset keeps it": {
			{commit("", "t-0=1"), "ok"},
			sleep(cleanupInterval),
			{committed("g"), "t-0=1"},
			{deleteOffsets("g", "t-0"), "ok"},
			sleep(cleanupInterval),
			{listGroups, ""},
		},
		"an offset in an open transaction keeps it": {
			{txnCommit(7, "", "t-0=5"), "ok"},
			sleep(cleanupInterval),
			endTxn(7, true),
			{committed("g"), "t-0=5"},
		},
		"a share group stays": {
			{func(h *harness) string { return errorName(h.CheckEmptyShare("s", true)) }, "ok"},
			sleep(cleanupInterval),
			{listGroups, "s"},
		},
		"a new group does not wait for the cleanup": {
			{fillWithEmptyGroups, "10000"},
			{commit("", "t-0=1"), "ok"},
			{listGroups, "g"},
		},
	}.run(t)
}
