package broker

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOffsetCommit(t *testing.T) {
	n, c := startWithTopics(t, "there", "also")
	t.Run("unknown partitions do not affect the others", func(t *testing.T) {
		everyVersion(t, kmsg.OffsetCommit, func(t *testing.T, version int16) {
			req := c.offsetCommitRequest(version, "g", "there", 0, 5)
			unknownPartition := c.offsetCommitRequest(version, "g", "there", 9, 5).Topics[0].Partitions[0]
			req.Topics[0].Partitions = append(req.Topics[0].Partitions, unknownPartition)
			unknownTopic := c.offsetCommitRequest(version, "g", "nowhere", 0, 5).Topics[0]
			req.Topics = append(req.Topics, unknownTopic, c.offsetCommitRequest(version, "g", "also", 1, 6).Topics[0])
			code := "UNKNOWN_TOPIC_OR_PARTITION"
			if version >= commitTopicIDsSince {
				code = "UNKNOWN_TOPIC_ID"
			}
			want(t, "codes", offsetCommitCodes(c.do(req)), []string{"NONE", "UNKNOWN_TOPIC_OR_PARTITION", code, "NONE"})
			want(t, "offsets", fetchedOffsets(c.do(c.offsetFetchRequest(9, "g", "there", 0, 9))), []int64{5, -1})
		})
	})
	t.Run("member of an unknown group", func(t *testing.T) {
		everyVersion(t, kmsg.OffsetCommit, func(t *testing.T, version int16) {
			req := c.offsetCommitRequest(version, "none", "there", 0, 5)
			req.Generation, req.MemberID = 3, "ghost"
			code := "ILLEGAL_GENERATION"
			if version >= commitGroupNotFoundSince {
				code = "GROUP_ID_NOT_FOUND"
			}
			want(t, "codes", offsetCommitCodes(c.do(req)), []string{code})
		})
	})
	t.Run("only unknown partitions create no group", func(t *testing.T) {
		groups := len(n.groups.List())
		want(t, "codes", offsetCommitCodes(c.do(c.offsetCommitRequest(9, "new", "nowhere", 0, 5))), []string{"UNKNOWN_TOPIC_OR_PARTITION"})
		want(t, "groups", len(n.groups.List()), groups)
	})
}

func TestOffsetFetch(t *testing.T) {
	_, c := startWithTopics(t, "there", "also")
	c.do(c.offsetCommitRequest(9, "g", "there", 1, 7))
	c.do(c.offsetCommitRequest(9, "g", "also", 0, 6))
	t.Run("all topics", func(t *testing.T) {
		everyVersion(t, kmsg.OffsetFetch, func(t *testing.T, version int16) {
			if version < 2 {
				return // the list of topics cannot be null
			}
			req := c.offsetFetchRequest(version, "g", "there", 0)
			req.Topics, req.Groups[0].Topics = nil, nil
			want(t, "offsets", fetchedOffsets(c.do(req)), []int64{6, 7})

			req.Topics, req.Groups[0].Topics = []kmsg.OffsetFetchRequestTopic{}, []kmsg.OffsetFetchRequestGroupTopic{}
			want(t, "offsets of an empty list", fetchedOffsets(c.do(req)), nil)
		})
	})
	t.Run("unknown groups and topics", func(t *testing.T) {
		everyVersion(t, kmsg.OffsetFetch, func(t *testing.T, version int16) {
			for topic, code := range map[string]string{"there": "NONE", "nowhere": "UNKNOWN_TOPIC_ID"} {
				resp := c.do(c.offsetFetchRequest(version, "none", topic, 0, 9)).(*kmsg.OffsetFetchResponse)
				want(t, "offsets", fetchedOffsets(resp), []int64{-1, -1})
				if version >= offsetFetchTopicIDsSince {
					wantCode(t, resp.Groups[0].Topics[0].Partitions[0].ErrorCode, code)
				}
			}
		})
	})
	t.Run("several groups", func(t *testing.T) {
		req := c.offsetFetchRequest(9, "g", "there", 1)
		req.Groups = append(req.Groups, c.offsetFetchRequest(9, "h", "there", 1).Groups...)
		resp := c.do(req).(*kmsg.OffsetFetchResponse)
		want(t, "groups", []string{resp.Groups[0].Group, resp.Groups[1].Group}, []string{"g", "h"})
		want(t, "offsets", fetchedOffsets(resp), []int64{7, -1})
	})
}

func TestOffsetFetchRequireStable(t *testing.T) {
	n, c := startWithTopics(t, "there")
	n.commitOffset("g", "there", 0, 5)
	for _, partition := range []int32{0, 1} {
		n.groups.CommitTxnOffsets(group.CommitRequest{
			MemberRef: group.MemberRef{Group: "g", Generation: -1},
			Offsets:   []group.PartitionOffset{{Partition: group.Partition{Topic: "there", Number: partition}, CommittedOffset: group.CommittedOffset{Offset: 9}}},
		}, 7)
	}
	for _, requireStable := range []bool{false, true} {
		req := c.offsetFetchRequest(9, "g", "there", 0, 1)
		req.RequireStable = requireStable
		offsets, code := []int64{5, -1}, "NONE"
		if requireStable {
			offsets, code = []int64{-1, -1}, "UNSTABLE_OFFSET_COMMIT"
		}
		resp := c.do(req).(*kmsg.OffsetFetchResponse)
		want(t, "offsets", fetchedOffsets(resp), offsets)
		wantCode(t, resp.Groups[0].Topics[0].Partitions[0].ErrorCode, code)

		req.Groups[0].Topics = nil // all topics: a partition with only pending offsets is omitted
		want(t, "offsets of all topics", fetchedOffsets(c.do(req)), offsets[:1])
	}
}

func TestDeleteTopicsDeletesOffsets(t *testing.T) {
	n, c := startWithTopics(t, "there")
	n.commitOffset("g", "there", 0, 5)
	c.do(deleteTopicsRequest(6, "there"))
	n.mustCreateTopic("there", 2, nil)
	want(t, "offsets", fetchedOffsets(c.do(c.offsetFetchRequest(9, "g", "there", 0))), []int64{-1})
}

func TestOffsetDeleteUnknownGroup(t *testing.T) {
	_, c := startWithTopics(t, "there")
	resp := c.do(offsetDeleteRequest("none", "there", 0)).(*kmsg.OffsetDeleteResponse)
	wantCode(t, resp.ErrorCode, "GROUP_ID_NOT_FOUND")
	want(t, "topics", len(resp.Topics), 0)
}
