package group

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
)

func TestLimits(t *testing.T) {
	tooLarge := withProtocols("range:" + strings.Repeat("m", maxBytes))
	cases{
		"members and pending member ids": {
			{func(h *harness) string {
				for i := range maxMembers - 1 {
					join(strconv.Itoa(i), requireMemberID)(h)
				}
				return join("last", withInstance("i"))(h)
			}, "i-1000: generation 1, consumer range, leader i-1000, members i-1000"},
			{join("A"), "GROUP_MAX_SIZE_REACHED"},
			{join("B", withInstance("k")), "GROUP_MAX_SIZE_REACHED"},
			{join("again", restarted("i")), "waits"},
			{leave("0"), "ok"},
			{join("A", requireMemberID), `MEMBER_ID_REQUIRED, member id "A-1002"`},
		},
		"groups": {
			{func(h *harness) string {
				for i := range maxGroups {
					commitAs("", func(r *MemberRef) { r.Group = strconv.Itoa(i) }, "t-0=1")(h)
				}
				return commit("", "t-0=1")(h)
			}, "too many groups"},
			{join("A"), "too many groups"},
			{deleteGroup("0"), "ok"},
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
		},
		"bytes of metadata": {
			{join("A", tooLarge), "too many bytes"},
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{join("A", tooLarge), `too many bytes, member id "A-1"`},
		},
		"bytes of assignments": {
			{join("A"), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{syncGroup("A", "A="+strings.Repeat("a", maxBytes)), "too many bytes"},
			{syncGroup("A", "A=all"), `consumer range "all"`},
		},
	}.run(t)
}

func TestOffsetLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		h.offsets = maxOffsets - 1
		h.runSteps(
			step{commit("", "t-0=1", "t-1=1"), "ok too many committed offsets"},
			step{commit("", "t-0=2"), "ok"},
			step{deleteOffsets("g", "t-0"), "ok"},
			step{commit("", "t-1=1"), "ok"},
		)
	})
}

func TestConsumerGroupLimits(t *testing.T) {
	cases{
		"members": {
			{func(h *harness) string {
				for i := range maxMembers {
					consumerJoin(strconv.Itoa(i))(h)
				}
				return consumerJoin("A")(h)
			}, "GROUP_MAX_SIZE_REACHED"},
			{consumerJoin("7"), "7: epoch 2 []"}, // it is a member already
		},
		"bytes of a subscription": {
			{consumerJoin("A", subscribedTo(strings.Repeat("n", maxBytes))), "too many bytes"},
		},
		"regular expressions": {
			{func(h *harness) string {
				for i := range maxRegexes {
					consumerJoin(strconv.Itoa(i), subscribedTo(), withRegex(strconv.Itoa(i)))(h)
				}
				return consumerJoin("A", subscribedTo(), withRegex("a"))(h)
			}, "too many regular expressions"},
			{consumerJoin("A", withRegex(strings.Repeat("a", maxRegexLength+1))), "INVALID_REGULAR_EXPRESSION"},
		},
	}.run(t)
}
