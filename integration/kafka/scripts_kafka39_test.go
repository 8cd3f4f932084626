package kafka

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// compareWithKafka39 compares --kafka-version 3.9 with that release. With FENCEPOST_KAFKA_39 it asks a live one, too, as in
//
//	KAFKA_VERSION=3.9.2 integration/kafka/start-kafka .cache/kafka-data 19192 1 \
//		env FENCEPOST_KAFKA_39=127.0.0.1:19192 go test ./integration/kafka -run TestResponses/3.9 -record
func compareWithKafka39(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.KafkaVersion("3.9"))
	c := &comparison{kafka: os.Getenv("FENCEPOST_KAFKA_39"), policies: map[bool]string{false: b.Addr()}}
	if c.kafka != "" {
		awaitAllCoordinators(t, c.kafka)
	}
	c.compareFile(t, "../kafka-3.9.2/old_versions", kafka39Scripts)
}

// kafka39Scripts use the request versions that Kafka 4 has removed.
var kafka39Scripts = []script{
	{name: "3.9: versions", steps: []step{
		apiVersions(0, "", ""), apiVersions(3, "name", "1.0"), apiVersions(4, "name", "1.0"), apiVersions(5, "name", "1.0"),
		rawRequest("Produce v12", 0, 12, kmsg.StringPtr("x"), 0), rawRequest("EndTxn v5", 26, 5, kmsg.StringPtr("x"), 0),
		rawRequest("StreamsGroupHeartbeat v0", 88, 0, kmsg.StringPtr("x"), 0),
	}},
	{name: "3.9: topics", steps: []step{
		create(0, spec("a", 2), spec("b", 1, "cleanup.policy=compact")), awaitLeaders("a", 2), awaitLeaders("b", 1), metadata(1, "a", "b"),
		create(0, spec("a", 1)), create(0, spec("c", 0)), create(0, spec("c", 1).replicas(2)), create(0, spec("c", 1, "nosuch=1")),
		create(1, spec("c", -1).replicas(-1)), awaitLeaders("c", 1), create(1, spec("a", 1)), create(1, spec("d", 0)), create(1, spec("d", 1), spec("d", 1)),
		validate(1, spec("e", 1)), deleteTopics(0, "a", "e"), deleteTopics(0, "b", "b"),
	}},
	{name: "3.9: offsets of a log", steps: []step{
		topic("t", 2), sendVersion(11, to("t-0", nonidempotent(3))), sendVersion(3, to("t-0", nonidempotent(2))),
		oldOffsets(1, atSpecialTime("t-0", -1)), oldOffsets(5, atSpecialTime("t-0", -1)), oldOffsets(0, atSpecialTime("t-0", -1)), oldOffsets(5, atSpecialTime("t-0", -2)),
		oldOffsets(5, atSpecialTime("t-1", -1)), oldOffsets(5, atSpecialTime("t-1", -2)), oldOffsets(1, atSpecialTime("t-2", -1), atSpecialTime("nosuch-0", -1)),
		oldOffsets(5, atTime("t-0", 0)), oldOffsets(5, atTime("t-0", 2*baseAge.Milliseconds())), oldOffsets(5, atTime("t-1", 2*baseAge.Milliseconds())),
		oldOffsets(1, atSpecialTime("t-0", -3)), oldOffsets(1, atSpecialTime("t-0", -1), atSpecialTime("t-0", -2)),
		trim("t-0", 3), oldOffsets(5, atSpecialTime("t-0", -1)), oldOffsets(5, atSpecialTime("t-0", -2)),
		epochEnd(0, "t-0", 0, -1), epochEnd(1, "t-0", 0, -1), epochEnd(1, "t-0", 1, -1), epochEnd(0, "nosuch-0", 0, -1),
	}},
	{name: "3.9: offsets of a group", steps: slices.Concat([]step{
		awaitCoordinator(0, "g"), topic("t", 2), commit(0, "g", "", offset("t-0", 1), offset("nosuch-0", 1)), committed(0, "g", []string{"t-0", "nosuch-0"}),
		commit(1, "g", "", offsetWithMetadata("t-0", 2, "m"), offset("t-2", 2)), committed(1, "g", []string{"t-0", "t-1"}), committed(0, "g", []string{"t-0"}),
	}, setUp(stable("h", "a")...), []step{
		commit(1, "h", "a", offset("t-1", 3)), commit(1, "h", "a", inEpoch(7), offset("t-1", 4)), commit(1, "h", "", offset("t-1", 5)), committed(1, "h", []string{"t-1"}),
	})},
	{name: "3.9: configs and admin", steps: slices.Concat([]step{
		topic("t", 1, "retention.ms=1000000000"), describeConfigs(0, ofTopic, "t", "retention.ms", "cleanup.policy", "max.message.bytes"),
		describeConfigs(0, ofTopic, "nosuch"), describeConfigs(0, ofBroker, "1", "node.id", "auto.create.topics.enable"),
		logDirs(0, "t-0"),
	}, acls(0), tokens(0))},
	{name: "3.9: old record formats", steps: []step{
		topic("t", 1), fetchVersion(3, nil, from("t-0", 0)), sendVersion(2, bytesTo("t-0", "a message of format 1", messageV1())),
	}},
}

// oldOffsets sends ListOffsets v0, which asks for up to n offsets.
func oldOffsets(n int32, partitions ...offsetQuery) step {
	return listOffsetsAs(0, fmt.Sprint("up to ", n), func(r *kmsg.ListOffsetsRequest) {
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				r.Topics[i].Partitions[j].MaxNumOffsets = n
			}
		}
	}, partitions...)
}

// messageV1 returns a message set as Kafka 0.10 has it.
func messageV1() []byte {
	const sizeEnd, checksumEnd = 12, 16
	m := kmsg.MessageV1{Magic: 1, Timestamp: -1, Value: []byte("v")}
	raw := m.AppendTo(nil)
	m.MessageSize, m.CRC = int32(len(raw)-sizeEnd), int32(crc32.ChecksumIEEE(raw[checksumEnd:]))
	return m.AppendTo(nil)
}
