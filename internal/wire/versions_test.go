package wire

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wantAPIs lists the APIs that the README promises, in the order of their keys.
var wantAPIs = []struct {
	key      int16
	name     string
	snake    string
	min, max int16
}{
	{0, "Produce", "produce", 3, 13},
	{1, "Fetch", "fetch", 4, 18},
	{2, "ListOffsets", "list_offsets", 1, 11},
	{3, "Metadata", "metadata", 0, 13},
	{8, "OffsetCommit", "offset_commit", 2, 10},
	{9, "OffsetFetch", "offset_fetch", 1, 10},
	{10, "FindCoordinator", "find_coordinator", 0, 6},
	{11, "JoinGroup", "join_group", 0, 9},
	{12, "Heartbeat", "heartbeat", 0, 4},
	{13, "LeaveGroup", "leave_group", 0, 5},
	{14, "SyncGroup", "sync_group", 0, 5},
	{15, "DescribeGroups", "describe_groups", 0, 6},
	{16, "ListGroups", "list_groups", 0, 5},
	{17, "SaslHandshake", "sasl_handshake", 0, 1},
	{18, "ApiVersions", "api_versions", 0, 5},
	{19, "CreateTopics", "create_topics", 2, 7},
	{20, "DeleteTopics", "delete_topics", 1, 6},
	{21, "DeleteRecords", "delete_records", 0, 2},
	{22, "InitProducerId", "init_producer_id", 0, 5},
	{23, "OffsetForLeaderEpoch", "offset_for_leader_epoch", 2, 4},
	{24, "AddPartitionsToTxn", "add_partitions_to_txn", 0, 5},
	{25, "AddOffsetsToTxn", "add_offsets_to_txn", 0, 4},
	{26, "EndTxn", "end_txn", 0, 5},
	{28, "TxnOffsetCommit", "txn_offset_commit", 0, 6},
	{29, "DescribeAcls", "describe_acls", 1, 3},
	{30, "CreateAcls", "create_acls", 1, 3},
	{31, "DeleteAcls", "delete_acls", 1, 3},
	{32, "DescribeConfigs", "describe_configs", 1, 4},
	{33, "AlterConfigs", "alter_configs", 0, 2},
	{35, "DescribeLogDirs", "describe_log_dirs", 1, 5},
	{36, "SaslAuthenticate", "sasl_authenticate", 0, 2},
	{37, "CreatePartitions", "create_partitions", 0, 3},
	{38, "CreateDelegationToken", "create_delegation_token", 1, 3},
	{39, "RenewDelegationToken", "renew_delegation_token", 1, 2},
	{40, "ExpireDelegationToken", "expire_delegation_token", 1, 2},
	{41, "DescribeDelegationToken", "describe_delegation_token", 1, 3},
	{42, "DeleteGroups", "delete_groups", 0, 3},
	{43, "ElectLeaders", "elect_leaders", 0, 2},
	{44, "IncrementalAlterConfigs", "incremental_alter_configs", 0, 1},
	{45, "AlterPartitionReassignments", "alter_partition_reassignments", 0, 1},
	{46, "ListPartitionReassignments", "list_partition_reassignments", 0, 0},
	{47, "OffsetDelete", "offset_delete", 0, 0},
	{48, "DescribeClientQuotas", "describe_client_quotas", 0, 1},
	{49, "AlterClientQuotas", "alter_client_quotas", 0, 1},
	{50, "DescribeUserScramCredentials", "describe_user_scram_credentials", 0, 0},
	{51, "AlterUserScramCredentials", "alter_user_scram_credentials", 0, 0},
	{55, "DescribeQuorum", "describe_quorum", 0, 2},
	{60, "DescribeCluster", "describe_cluster", 0, 2},
	{61, "DescribeProducers", "describe_producers", 0, 0},
	{65, "DescribeTransactions", "describe_transactions", 0, 0},
	{66, "ListTransactions", "list_transactions", 0, 2},
	{68, "ConsumerGroupHeartbeat", "consumer_group_heartbeat", 0, 1},
	{69, "ConsumerGroupDescribe", "consumer_group_describe", 0, 1},
	{74, "ListConfigResources", "list_config_resources", 0, 1},
	{75, "DescribeTopicPartitions", "describe_topic_partitions", 0, 0},
	{76, "ShareGroupHeartbeat", "share_group_heartbeat", 1, 1},
	{77, "ShareGroupDescribe", "share_group_describe", 1, 1},
	{78, "ShareFetch", "share_fetch", 1, 2},
	{79, "ShareAcknowledge", "share_acknowledge", 1, 2},
	{88, "StreamsGroupHeartbeat", "streams_group_heartbeat", 0, 1},
	{89, "StreamsGroupDescribe", "streams_group_describe", 0, 1},
	{90, "DescribeShareGroupOffsets", "describe_share_group_offsets", 0, 1},
	{91, "AlterShareGroupOffsets", "alter_share_group_offsets", 0, 0},
	{92, "DeleteShareGroupOffsets", "delete_share_group_offsets", 0, 0},
}

func TestAPIs(t *testing.T) {
	var want []API
	var wantEntries []kmsg.ApiVersionsResponseApiKey
	for _, w := range wantAPIs {
		want = append(want, API{Key: w.key, Name: w.name, Min: w.min, Max: w.max})
		wantEntries = append(wantEntries, kmsg.ApiVersionsResponseApiKey{ApiKey: w.key, MinVersion: w.min, MaxVersion: w.max})
	}
	wantEntries[0].MinVersion = 0 // Produce, for librdkafka
	if diff := cmp.Diff(want, APIs()); diff != "" {
		t.Errorf("APIs() (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(wantEntries, Kafka44.APIVersions(), cmpopts.IgnoreUnexported(kmsg.Tags{})); diff != "" {
		t.Errorf("APIVersions() (-want +got):\n%s", diff)
	}
	for _, api := range APIs() {
		if latest := kmsg.RequestForKey(api.Key).MaxVersion(); api.Max > latest {
			t.Errorf("%s is served up to version %d, but kmsg has only %d", api.Name, api.Max, latest)
		}
	}
	APIs()[0].Max = 99
	if got, _ := Lookup(0); got.Max != 13 {
		t.Error("a caller of APIs can change the table")
	}
}

func TestLookup(t *testing.T) {
	served := map[int16]bool{}
	for _, w := range wantAPIs {
		served[w.key] = true
	}
	for key := int16(-2); key < 120; key++ {
		if api, ok := Lookup(key); ok != served[key] || ok && api.Key != key {
			t.Errorf("Lookup(%d) = %+v, %v", key, api, ok)
		}
	}
}

func TestLookupName(t *testing.T) {
	for _, w := range wantAPIs {
		for _, name := range []string{w.name, w.snake, strings.ToUpper(w.snake), strings.ToLower(w.name), protocolName(kmsg.NameForKey(w.key))} {
			if api, ok := LookupName(name); !ok || api.Key != w.key {
				t.Errorf("LookupName(%q) = %+v, %v; want key %d", name, api, ok, w.key)
			}
		}
		if api, _ := Lookup(w.key); api.SnakeName() != w.snake {
			t.Errorf("SnakeName of %s is %q, want %q", w.name, api.SnakeName(), w.snake)
		}
	}
	for _, name := range []string{"", "_", "produc", "produces", "init producer id", "JoinGroups", "0"} {
		if api, ok := LookupName(name); ok {
			t.Errorf("LookupName(%q) found %s", name, api.Name)
		}
	}
}
