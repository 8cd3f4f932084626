package wire

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An API is one Kafka API that is served, with its range of versions.
type API struct {
	Key  int16
	Name string // as on Kafka's protocol page
	Min  int16  // lowest served version
	Max  int16  // highest served version
}

// apis is the table of the served APIs and versions. release.go has how those of Kafka 3.9 differ.
var apis = []API{
	{Key: int16(kmsg.Produce), Min: 3, Max: 13},
	{Key: int16(kmsg.Fetch), Min: 4, Max: 18},
	{Key: int16(kmsg.ListOffsets), Min: 1, Max: 11},
	{Key: int16(kmsg.Metadata), Min: 0, Max: 13},
	{Key: int16(kmsg.OffsetCommit), Min: 2, Max: 10},
	{Key: int16(kmsg.OffsetFetch), Min: 1, Max: 10},
	{Key: int16(kmsg.FindCoordinator), Min: 0, Max: 6},
	{Key: int16(kmsg.JoinGroup), Min: 0, Max: 9},
	{Key: int16(kmsg.Heartbeat), Min: 0, Max: 4},
	{Key: int16(kmsg.LeaveGroup), Min: 0, Max: 5},
	{Key: int16(kmsg.SyncGroup), Min: 0, Max: 5},
	{Key: int16(kmsg.DescribeGroups), Min: 0, Max: 6},
	{Key: int16(kmsg.ListGroups), Min: 0, Max: 5},
	{Key: int16(kmsg.SASLHandshake), Min: 0, Max: 1},
	{Key: int16(kmsg.ApiVersions), Min: 0, Max: 5},
	{Key: int16(kmsg.CreateTopics), Min: 2, Max: 7},
	{Key: int16(kmsg.DeleteTopics), Min: 1, Max: 6},
	{Key: int16(kmsg.DeleteRecords), Min: 0, Max: 2},
	{Key: int16(kmsg.InitProducerID), Min: 0, Max: 5},
	{Key: int16(kmsg.OffsetForLeaderEpoch), Min: 2, Max: 4},
	{Key: int16(kmsg.AddPartitionsToTxn), Min: 0, Max: 5},
	{Key: int16(kmsg.AddOffsetsToTxn), Min: 0, Max: 4},
	{Key: int16(kmsg.EndTxn), Min: 0, Max: 5},
	{Key: int16(kmsg.TxnOffsetCommit), Min: 0, Max: 6},
	{Key: int16(kmsg.DescribeACLs), Min: 1, Max: 3},
	{Key: int16(kmsg.CreateACLs), Min: 1, Max: 3},
	{Key: int16(kmsg.DeleteACLs), Min: 1, Max: 3},
	{Key: int16(kmsg.DescribeConfigs), Min: 1, Max: 4},
	{Key: int16(kmsg.AlterConfigs), Min: 0, Max: 2},
	{Key: int16(kmsg.DescribeLogDirs), Min: 1, Max: 5},
	{Key: int16(kmsg.SASLAuthenticate), Min: 0, Max: 2},
	{Key: int16(kmsg.CreatePartitions), Min: 0, Max: 3},
	{Key: int16(kmsg.CreateDelegationToken), Min: 1, Max: 3},
	{Key: int16(kmsg.RenewDelegationToken), Min: 1, Max: 2},
	{Key: int16(kmsg.ExpireDelegationToken), Min: 1, Max: 2},
	{Key: int16(kmsg.DescribeDelegationToken), Min: 1, Max: 3},
	{Key: int16(kmsg.DeleteGroups), Min: 0, Max: 3},
	{Key: int16(kmsg.ElectLeaders), Min: 0, Max: 2},
	{Key: int16(kmsg.IncrementalAlterConfigs), Min: 0, Max: 1},
	{Key: int16(kmsg.AlterPartitionAssignments), Min: 0, Max: 1},
	{Key: int16(kmsg.ListPartitionReassignments), Min: 0, Max: 0},
	{Key: int16(kmsg.OffsetDelete), Min: 0, Max: 0},
	{Key: int16(kmsg.DescribeClientQuotas), Min: 0, Max: 1},
	{Key: int16(kmsg.AlterClientQuotas), Min: 0, Max: 1},
	{Key: int16(kmsg.DescribeUserSCRAMCredentials), Min: 0, Max: 0},
	{Key: int16(kmsg.AlterUserSCRAMCredentials), Min: 0, Max: 0},
	{Key: int16(kmsg.DescribeQuorum), Min: 0, Max: 2},
	{Key: int16(kmsg.DescribeCluster), Min: 0, Max: 2},
	{Key: int16(kmsg.DescribeProducers), Min: 0, Max: 0},
	{Key: int16(kmsg.DescribeTransactions), Min: 0, Max: 0},
	{Key: int16(kmsg.ListTransactions), Min: 0, Max: 2},
	{Key: int16(kmsg.ConsumerGroupHeartbeat), Min: 0, Max: 1},
	{Key: int16(kmsg.ConsumerGroupDescribe), Min: 0, Max: 1},
	{Key: int16(kmsg.ListConfigResources), Min: 0, Max: 1},
	{Key: int16(kmsg.DescribeTopicPartitions), Min: 0, Max: 0},
	{Key: int16(kmsg.ShareGroupHeartbeat), Min: 1, Max: 1},
	{Key: int16(kmsg.ShareGroupDescribe), Min: 1, Max: 1},
	{Key: int16(kmsg.ShareFetch), Min: 1, Max: 2},
	{Key: int16(kmsg.ShareAcknowledge), Min: 1, Max: 2},
	{Key: int16(kmsg.StreamsGroupHeartbeat), Min: 0, Max: 1},
	{Key: int16(kmsg.StreamsGroupDescribe), Min: 0, Max: 1},
	{Key: int16(kmsg.DescribeShareGroupOffsets), Min: 0, Max: 1},
	{Key: int16(kmsg.AlterShareGroupOffsets), Min: 0, Max: 0},
	{Key: int16(kmsg.DeleteShareGroupOffsets), Min: 0, Max: 0},
}

func init() {
	for i := range apis {
		apis[i].Name = protocolName(kmsg.NameForKey(apis[i].Key))
	}
}

var protocolWords = strings.NewReplacer("SASL", "Sasl", "SCRAM", "Scram", "ACL", "Acl", "PartitionAssignments", "PartitionReassignments")

// protocolName returns the name on Kafka's protocol page for a name in kmsg, such as
// InitProducerId for InitProducerID.
func protocolName(name string) string {
	name = protocolWords.Replace(name)
	if base, ok := strings.CutSuffix(name, "ID"); ok {
		return base + "Id"
	}
	return name
}

// APIs returns the served APIs in the order of their keys.
func APIs() []API { return slices.Clone(apis) }

// Lookup returns the served API with a key.
func Lookup(key int16) (API, bool) {
	for i := range apis {
		if apis[i].Key == key {
			return apis[i], true
		}
	}
	return API{}, false
}

// LookupKnown is like Lookup, but also returns APIs that are not served here. A gateway passes their requests on.
func LookupKnown(key int16) (API, bool) {
	if api, ok := Lookup(key); ok {
		return api, true
	}
	req := kmsg.RequestForKey(key)
	if req == nil {
		return API{}, false
	}
	return API{Key: key, Name: protocolName(kmsg.NameForKey(key)), Max: req.MaxVersion()}, true
}

// LookupName returns the served API with a name. It ignores case and underscores, so
// init_producer_id and InitProducerId are the same.
func LookupName(name string) (API, bool) {
	want := strings.ToLower(strings.ReplaceAll(name, "_", ""))
	for i := range apis {
		if strings.ToLower(apis[i].Name) == want {
			return apis[i], true
		}
	}
	return API{}, false
}

// SnakeName returns the name in the spelling of fault rules, such as init_producer_id.
func (a API) SnakeName() string {
	var b strings.Builder
	for i, r := range a.Name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToLower(b.String())
}

// unsupportedApiVersions returns the response to an ApiVersions request of a version that
// is not served. As KIP-511 demands, it has version 0 and lists the served versions of
// ApiVersions.
func (r Release) unsupportedApiVersions() kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	api, _ := r.Lookup(int16(kmsg.ApiVersions))
	resp.ApiKeys = append(resp.ApiKeys, r.Entry(api))
	return resp
}
