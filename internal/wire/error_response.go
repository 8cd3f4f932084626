package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the shapes of Apache Kafka's error responses. Clients depend on them: one that reads only the partitions of an
// OffsetFetch response misses an error of the group. integration/kafka compares them with recorded responses.

// ErrorResponse returns the response in which Kafka fails everything in a request with this error. The error decides whether the
// response as a whole has the code, or each of its entries. message is set beside each code; "" leaves the messages null.
func ErrorResponse(req kmsg.Request, code int16, message string) kmsg.Response {
	if IsTopicError(req, code) || isEntryError(req, code) {
		return TopicErrorResponse(req, code, message)
	}
	resp := errorFiller{code, message, levelOfFailure(req, code)}.response(req)
	adjustFailure(req, resp)
	return resp
}

// TopicErrorResponse returns a response in which each topic or partition of the request has the error, and nothing else has.
func TopicErrorResponse(req kmsg.Request, code int16, message string) kmsg.Response {
	resp := errorFiller{code, message, innerLevel}.response(req)
	if offsets, ok := resp.(*kmsg.DescribeShareGroupOffsetsResponse); ok {
		for _, g := range offsets.Groups {
			for _, t := range g.Topics {
				for i := range t.Partitions {
					t.Partitions[i].StartOffset, t.Partitions[i].LeaderEpoch = -1, 0
				}
			}
		}
	}
	return resp
}

// topicErrors are about one topic or partition in every API.
var topicErrors = codesOfErrors(
	kerr.TopicAuthorizationFailed, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID, kerr.InvalidTopicException,
	kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.ReplicaNotAvailable, kerr.ListenerNotFound, kerr.KafkaStorageError,
	kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.OffsetOutOfRange, kerr.OffsetNotAvailable, kerr.OffsetMovedToTieredStorage,
	kerr.CorruptMessage, kerr.UnsupportedCompressionType, kerr.UnstableOffsetCommit, kerr.GroupSubscribedToTopic,
	kerr.ElectionNotNeeded, kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable,
	kerr.InvalidReplicaAssignment, kerr.InvalidReplicationFactor, kerr.NoReassignmentInProgress,
)

// groupErrors are about a group or its coordinator.
var groupErrors = codesOfErrors(
	kerr.GroupAuthorizationFailed, kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
	kerr.GroupIDNotFound, kerr.InvalidGroupID, kerr.NonEmptyGroup, kerr.UnknownMemberID, kerr.StaleMemberEpoch,
)

var fetchSessionErrors = codesOfErrors(kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError)

func codesOfErrors(all ...*kerr.Error) (codes []int16) {
	for _, err := range all {
		codes = append(codes, err.Code)
	}
	return codes
}

// IsTopicError reports whether Kafka returns an error for the topics or partitions that a request names, and not for the request.
func IsTopicError(req kmsg.Request, code int16) bool {
	if !slices.Contains(topicErrors, code) || !HasTopics(req.Key()) {
		return false
	}
	for range Partitions(req) {
		return !asksForAllOffsets(req)
	}
	return false
}

// asksForAllOffsets reports whether a group in a request has no list of topics.
func asksForAllOffsets(req kmsg.Request) bool {
	switch r := req.(type) {
	case *kmsg.OffsetFetchRequest:
		return slices.ContainsFunc(r.Groups, func(g kmsg.OffsetFetchRequestGroup) bool { return len(g.Topics) == 0 })
	case *kmsg.DescribeShareGroupOffsetsRequest:
		return slices.ContainsFunc(r.Groups, func(g kmsg.DescribeShareGroupOffsetsRequestGroup) bool { return len(g.Topics) == 0 })
	}
	return false
}

// IsNeverTopicError reports whether Kafka returns an error of an API only for a whole request or group.
func IsNeverTopicError(api, code int16) bool {
	switch kmsg.Key(api) {
	case kmsg.Fetch:
		return slices.Contains(fetchSessionErrors, code)
	case kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.DescribeShareGroupOffsets, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets:
		return slices.Contains(groupErrors, code)
	}
	return false
}

// isEntryError reports whether Kafka returns an error for the members, users, directories or transactions of a request.
func isEntryError(req kmsg.Request, code int16) bool {
	switch r := req.(type) {
	case *kmsg.LeaveGroupRequest:
		return len(r.Members) > 0 && (code == kerr.UnknownMemberID.Code || code == kerr.FencedInstanceID.Code)
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		return len(r.Users) > 0 && (code == kerr.ResourceNotFound.Code || code == kerr.DuplicateResource.Code)
	case *kmsg.DescribeLogDirsRequest:
		return code == kerr.KafkaStorageError.Code
	case *kmsg.AddPartitionsToTxnRequest:
		return code != kerr.ClusterAuthorizationFailed.Code && code != kerr.UnknownServerError.Code
	}
	return false
}

// levelOfFailure returns where the response to a request that fails as a whole has the error. In old versions and in batches,
// the code at the top is not sent.
func levelOfFailure(req kmsg.Request, code int16) errorLevel {
	version := req.GetVersion()
	switch kmsg.Key(req.Key()) {
	case kmsg.Metadata, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments, kmsg.DescribeUserSCRAMCredentials:
		return everyLevel
	case kmsg.Fetch:
		isSessionError := version >= 7 && slices.Contains(fetchSessionErrors, code)
		return everyLevelIf(version < 13 && !isSessionError)
	case kmsg.OffsetFetch:
		return everyLevelIf(version < 2 || version >= 8)
	case kmsg.FindCoordinator:
		return everyLevelIf(version >= 4)
	case kmsg.AddPartitionsToTxn:
		return everyLevelIf(version < 4)
	}
	return outerLevel
}

func everyLevelIf(condition bool) errorLevel {
	if condition {
		return everyLevel
	}
	return outerLevel
}

// adjustFailure changes the fields in which the response of one API differs from the general pattern.
func adjustFailure(req kmsg.Request, resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.OffsetFetchResponse:
		for i := range resp.Groups {
			resp.Groups[i].Topics = nil
		}
	case *kmsg.DescribeTransactionsResponse:
		for i := range resp.TransactionStates {
			resp.TransactionStates[i].ProducerID, resp.TransactionStates[i].ProducerEpoch = 0, 0
		}
	case *kmsg.DescribeUserSCRAMCredentialsResponse:
		for i := range resp.Results {
			resp.Results[i].User = ""
		}
	case *kmsg.CreateDelegationTokenResponse:
		resp.PrincipalType, resp.PrincipalName = "User", AnonymousUser
		resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName = "User", AnonymousUser
		resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = -1, -1, -1
	case *kmsg.AlterClientQuotasResponse:
		for i, entry := range req.(*kmsg.AlterClientQuotasRequest).Entries {
			for _, part := range entry.Entity {
				resp.Entries[i].Entity = append(resp.Entries[i].Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
			}
		}
	case *kmsg.ListPartitionReassignmentsResponse:
		for _, asked := range req.(*kmsg.ListPartitionReassignmentsRequest).Topics {
			topic := kmsg.ListPartitionReassignmentsResponseTopic{Topic: asked.Topic}
			for _, number := range asked.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{Partition: number})
			}
			resp.Topics = append(resp.Topics, topic)
		}
	}
}
