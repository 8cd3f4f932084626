package broker

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Produce, versions 3 to 13. Versions 0 to 2 are advertised because librdkafka looks for
// them, and rejected.
//
// Behavior:
//   - Each partition is handled on its own. Its records have to be one valid batch that
//     the topic's configs allow; then the producer's sequence numbers are checked.
//   - A waiting Fetch is woken after the whole request, as in Kafka, and not after each partition.
//   - A rejected batch changes nothing. Its result has base offset -1 and, from version 8
//     on, a message; records that the topic's configs do not allow are listed.
//   - A broker that does not lead a partition returns NOT_LEADER_OR_FOLLOWER and, from version 10 on,
//     the leader with its address.
//   - acks=all needs min.insync.replicas living replicas. For other acks see min_in_sync.go.
//   - The first batch of a transaction in a partition gets NOT_ENOUGH_REPLICAS while its coordinator is down.
//   - With acks=0 there is no response, and a rejected batch closes the connection.
//   - A transactional batch in a request without a transactional id fails the whole request.
//   - These topic configs apply: max.message.bytes, message.timestamp.type,
//     message.timestamp.before.max.ms and .after.max.ms, cleanup.policy=compact (records need
//     keys), compression.type and its levels. For retention see retention.go.
//
// Differences from Apache Kafka:
//   - A null record set is INVALID_RECORD; Kafka fails.
//   - A wrong offset delta in a record is INVALID_RECORD. Kafka stores such a batch, and
//     consumers then see two records with one offset.
//   - Records that cannot be parsed are INVALID_RECORD, and a batch shorter than its header is
//     CORRUPT_MESSAGE; Kafka fails with UNKNOWN_SERVER_ERROR.
//   - Compressed data with trailing bytes or a wrong lz4 checksum is rejected, because
//     only Java consumers can read it.
//   - Records are decompressed up to recordbatch.MaxDecompressed bytes.
//   - The maximum timestamp of a batch is computed from its records, also if the producer set
//     the LogAppendTime attribute.
//   - An unknown producer has to start at sequence 0, unless Options.UnknownProducer says
//     otherwise. Kafka demands that only in a transaction, from version 12 on.
//   - A partition that is listed twice gets two results. Kafka drops the first entry without
//     a result, so the client takes records for acknowledged that were never stored.

func (b *Broker) produce(req *wire.Request, r *kmsg.ProduceRequest) wire.Reply {
	if r.TransactionID == nil && recordbatch.AnyTransactional(r) {
		resp := wire.ErrorResponse(r, kerr.TransactionalIDAuthorizationFailed.Code, "a batch is part of a transaction, and the request has no transactional id")
		return produceReply(r, resp, true)
	}
	resp, next, partitions := req.NewProduceResponse(), 0, 0
	accepted := make([]*partition, 0, 16) // on the stack
	for i := range r.Topics {
		if len(r.Topics[i].Partitions) == 0 {
			continue // Kafka leaves it out of the response, too
		}
		accepted = b.produceTopic(req, r, &r.Topics[i], resp.Topics[next].Partitions, accepted)
		next++
		partitions += len(r.Topics[i].Partitions)
	}
	for _, p := range accepted {
		p.wake()
	}
	failed := len(accepted) < partitions
	if failed {
		b.NameLeaders(req, resp)
	}
	if req.Unreplicated {
		return unreplicatedReply(r, resp)
	}
	return produceReply(r, resp, failed)
}

// errUnreplicated is the result of a batch that is lost with its leader, see wire.Request.Unreplicated. The batch is never appended,
// because no consumer can read what the followers do not have.
var errUnreplicated = errorf(kerr.NotLeaderForPartition, "the leader crashed before a follower had the batch")

// unreplicatedReply acknowledges the batches that are lost, unless the client waits for the followers or for nothing.
func unreplicatedReply(r *kmsg.ProduceRequest, result *kmsg.ProduceResponse) wire.Reply {
	response := *result
	response.Topics, response.Brokers = slices.Clone(result.Topics), nil
	for i := range response.Topics {
		partitions := slices.Clone(result.Topics[i].Partitions)
		for j := range partitions {
			if p := &partitions[j]; p.ErrorCode == errUnreplicated.code && p.BaseOffset >= 0 {
				p.ErrorCode, p.ErrorMessage, result.Topics[i].Partitions[j].BaseOffset = 0, nil, -1
			}
			partitions[j].CurrentLeader.Default()
		}
		response.Topics[i].Partitions = partitions
	}
	if r.Acks != 1 {
		return wire.Reply{Result: result, Action: wire.NoResponse}
	}
	return wire.Reply{Result: result, Response: &response}
}

// NameLeaders adds the leaders of the partitions that the client has to send elsewhere (KIP-951).
func (b *Broker) NameLeaders(req *wire.Request, resp *kmsg.ProduceResponse) {
	endpoints := leaderEndpoints{conn: req.Conn, rack: b.rack}
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			result := &t.Partitions[j]
			if !namesLeader(result.ErrorCode) {
				continue
			}
			topic, _ := b.findTopic(t.Topic, t.TopicID, resp.Version >= 13)
			if p := topic.partition(result.Partition); p != nil {
				lead := p.lead.Load()
				result.CurrentLeader.LeaderID, result.CurrentLeader.LeaderEpoch = lead.Leader, lead.Epoch
				endpoints.add(lead.Leader)
			}
		}
	}
	resp.Brokers = endpoints.produce()
}

// produceReply sends the response, unless the client asked for none with acks=0.
func produceReply(r *kmsg.ProduceRequest, resp kmsg.Response, failed bool) wire.Reply {
	reply := respond(resp)
	if r.Acks == 0 {
		reply.Response, reply.Action = nil, wire.NoResponse
		if failed {
			reply.Action, reply.Reason = wire.Disconnect, wire.ReasonAcks0Error
		}
	}
	return reply
}

// produceTopic produces to the partitions of one topic, and appends those without an error to accepted.
func (b *Broker) produceTopic(req *wire.Request, r *kmsg.ProduceRequest, t *kmsg.ProduceRequestTopic, results []kmsg.ProduceResponseTopicPartition, accepted []*partition) []*partition {
	topic, notFound := b.findTopic(t.Topic, t.TopicID, r.Version >= 13)
	options := recordbatch.Options{Version: r.Version, Topic: t.Topic}
	if topic != nil {
		s := topic.settings.Load()
		options.MaxBytes, options.Records, options.Compression, options.Now = s.MaxMessageBytes, &s.Records, s.Compression, time.Now().UnixMilli()
	}
	for i := range t.Partitions {
		result := &results[i]
		options.Partition = t.Partitions[i].Partition
		p := topic.partition(options.Partition)
		if err := checkProduce(nodeOf(req), r, topic, p, notFound); err != nil {
			result.ErrorCode, result.ErrorMessage = err.codeAndMessage()
			if err.code == kerr.NotEnoughReplicas.Code {
				result.LogStartOffset, _ = p.offsets()
			}
		} else {
			b.produceBatch(req, r, p, t.Partitions[i].Records, options, result)
		}
		if result.ErrorCode == 0 {
			accepted = append(accepted, p)
		}
	}
	return accepted
}

// checkProduce returns the errors that do not depend on the batch. p is nil if the partition
// does not exist.
func checkProduce(node int32, r *kmsg.ProduceRequest, t *topic, p *partition, topicNotFound *kerr.Error) *apiError {
	switch {
	case t == nil:
		return errorf(topicNotFound, "there is no such topic: create it with CreateTopics, or with Metadata if the broker creates topics automatically")
	case p == nil:
		return errorf(kerr.UnknownTopicOrPartition, "topic %s has partitions 0 to %d", t.name, len(t.allPartitions())-1)
	case r.Acks < -1 || r.Acks > 1:
		return errorf(kerr.InvalidRequiredAcks, "invalid acks %d: want -1 (all), 0 or 1", r.Acks)
	case isInternal(t.name):
		return errorf(kerr.InvalidTopicException, "topic %s is internal: clients cannot write to it", t.name)
	case p.checkLeader(node) != nil:
		return errNotLeader
	}
	lead := p.lead.Load()
	if need := p.minInSync(lead); r.Acks == wire.AcksAll && len(lead.ISR) < need {
		return errorf(kerr.NotEnoughReplicas, "%d of %d replicas are in sync, and min.insync.replicas is %d", len(lead.ISR), len(lead.Replicas), need)
	}
	return nil
}

// produceBatch validates a batch and appends it to a partition.
func (b *Broker) produceBatch(req *wire.Request, r *kmsg.ProduceRequest, p *partition, records []byte, options recordbatch.Options, result *kmsg.ProduceResponseTopicPartition) {
	batch, invalid := req.CheckBatch(records, options) // before any lock, because decompressing takes time
	if r.TransactionID != nil {
		if h, err := recordbatch.ParseHeader(records); err == nil && recordbatch.IsTransactional(h.Attributes) && h.ProducerID >= 0 {
			reachable := func() bool { return b.isReachable(b.coordinatorOf(keyOfTxn(*r.TransactionID))) }
			// The lock is held until the batch is in the log. Otherwise the transaction could
			// end first, and the batch would stay open for ever (KIP-890).
			b.txns.mu.Lock()
			defer b.txns.mu.Unlock()
			by := txn.Producer{ID: h.ProducerID, Epoch: h.ProducerEpoch}
			// As in Kafka, an error of the transaction takes precedence over an invalid batch.
			if err := b.txns.joinTxnLocked(*r.TransactionID, by, txnPartition{p.topic.name, options.Partition, p}, r.Version, reachable); err != nil {
				result.ErrorCode, result.ErrorMessage = err.codeAndMessage()
				return
			}
		}
	}
	if invalid != nil {
		setInvalid(result, invalid)
		if invalid.Parsed {
			result.LogStartOffset, _ = p.offsets()
		}
		return
	}
	p.append(req, batch, result)
}

// setInvalid fills in the result of a batch that is not valid.
func setInvalid(result *kmsg.ProduceResponseTopicPartition, err *recordbatch.Error) {
	result.ErrorCode, result.ErrorMessage = err.Code, &err.Problem
	for _, r := range err.Records {
		result.ErrorRecords = append(result.ErrorRecords, kmsg.ProduceResponseTopicPartitionErrorRecord{
			RelativeOffset: r.Index, ErrorMessage: kmsg.StringPtr(r.Problem),
		})
	}
}
