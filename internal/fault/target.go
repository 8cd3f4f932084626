package fault

import (
	"math"
	"reflect"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// unknown stands for a number that a target does not have.
const unknown = math.MinInt64

const acksAll = "all"

var acksWords = map[int16]string{0: "0", 1: "1", wire.AcksAll: acksAll}

// A target is the smallest part of a request that a rule can match: a batch of a
// Produce request, a partition or topic of another request, or a whole request that
// names neither.
type target struct {
	node          int64 // id of the broker
	client        string
	group         string // "" for none
	txn           string // a transactional id, "" for none
	topic         string // "" if unknown
	partition     int64  // or unknown
	producer      int64  // -1 for no producer id, or unknown
	attempt       int64  // or unknown
	batch         string // batchNew or batchRetry, "" if unknown
	acks          string // of a Produce, as a rule spells it
	firstSequence int64  // or unknown
	records       int32  // at least 1
	offsets       Range  // of the batch, or First == unknown. For a Fetch, the offset to read from.
	isFirstStored bool   // the broker has just stored the batch, and no earlier attempt. It is set only for the action Nack

	tag producer.Tag // of the broker
}

// appendTargets appends the targets of a request, at least one, in the order of its body.
func appendTargets(to []target, req *wire.Request, tag producer.Tag) []target {
	start := len(to)
	request := target{
		node: int64(req.Node()), client: req.Client, partition: unknown, producer: unknown, attempt: unknown,
		firstSequence: unknown, records: 1, offsets: Range{unknown, unknown}, tag: tag,
	}
	if produce, ok := req.Body.(*kmsg.ProduceRequest); ok {
		request.acks = acksWords[produce.Acks]
		if produce.TransactionID != nil {
			request.txn = *produce.TransactionID
		}
		for i := range req.Batches {
			to = append(to, request)
			to[len(to)-1].setBatch(&req.Batches[i])
		}
	} else {
		request.producer = producerOf(req.Body)
		eachID(req.Body, func(group, txn string, part any) {
			request.group, request.txn = group, txn
			to = appendPartitions(to, request, part)
		})
	}
	if len(to) == start {
		to = append(to, request)
	}
	return to
}

// appendPartitions appends a target for each partition in a part of a request. If there are no partitions, it appends
// one target for the whole part.
func appendPartitions(to []target, request target, part any) []target {
	start := len(to)
	for tp := range wire.Partitions(part) {
		t := request
		t.topic = tp.Topic
		if tp.Partition >= 0 {
			t.partition = int64(tp.Partition)
		}
		to = append(to, t)
	}
	if len(to) == start {
		to = append(to, request)
	}
	return to
}

func (t *target) setBatch(b *wire.Batch) {
	t.topic, t.partition = b.Topic, int64(b.Partition)
	if b.Attempt > 0 {
		t.attempt = int64(b.Attempt)
	}
	t.batch = batchNew
	if b.RepeatsRecords || b.Attempt > 1 && !b.WasAcknowledged {
		t.batch = batchRetry
	}
	if b.Err != nil {
		return
	}
	t.producer = b.Header.ProducerID
	t.records = max(1, b.Header.NumRecords) // the header may hold any number
	if t.producer >= 0 && b.Header.FirstSequence >= 0 {
		t.firstSequence = int64(b.Header.FirstSequence)
	}
}

// hasProducer reports whether a range has the target's producer. A rule may have the short ids of events, or the whole ids of clients.
func (t *target) hasProducer(r Range) bool {
	if r.First >= int64(t.tag) {
		return r.contains(t.producer)
	}
	return r.contains(t.tag.Short(t.producer))
}

// producerOf returns the producer id of a request, or unknown if its API has none.
func producerOf(body kmsg.Request) int64 {
	if index := producerFields[body.Key()]; index != nil {
		return reflect.ValueOf(body).Elem().FieldByIndex(index).Int()
	}
	return unknown
}

// producerFields holds producerField for each served API that has one.
var producerFields = func() map[int16][]int {
	fields := make(map[int16][]int)
	for _, api := range wire.APIs() {
		if index := producerField(api.Key); index != nil {
			fields[api.Key] = index
		}
	}
	return fields
}()

// setOffsets sets the offsets of all targets of a request. Those of a Produce request
// are known only from the broker's response.
func setOffsets(targets []target, req *wire.Request, resp kmsg.Response) {
	switch body := req.Body.(type) {
	case *kmsg.ProduceRequest:
		if resp, ok := resp.(*kmsg.ProduceResponse); ok {
			setAppendedOffsets(targets, resp)
		}
	case *kmsg.FetchRequest:
		i := 0 // targets are in the order of the body
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				targets[i].offsets = Range{p.FetchOffset, p.FetchOffset}
				i++
			}
		}
	}
}

// baseOffsets returns the offset of each batch that was appended. For a duplicate,
// the broker returns the offset of the first copy.
func baseOffsets(resp *kmsg.ProduceResponse) map[wire.TopicPartition]int64 {
	offsets := make(map[wire.TopicPartition]int64)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			if p := &t.Partitions[j]; p.ErrorCode == 0 && p.BaseOffset >= 0 {
				offsets[wire.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.BaseOffset
			}
		}
	}
	return offsets
}

// setAppendedOffsets sets the offsets of each batch that was appended.
func setAppendedOffsets(targets []target, resp *kmsg.ProduceResponse) {
	offsets := baseOffsets(resp)
	for i := range targets {
		t := &targets[i]
		if base, ok := offsets[t.topicPartition()]; ok {
			t.offsets = Range{base, base + int64(t.records) - 1}
		}
	}
}

// topicPartition returns the target's partition, -1 if unknown.
func (t *target) topicPartition() wire.TopicPartition {
	return wire.TopicPartition{Topic: t.topic, Partition: int32(max(-1, t.partition))}
}

// hasSequence reports whether a batch holds any sequence number in r. Either the batch
// begins in r, or it holds the first number of r. Sequence numbers may wrap around.
func (t *target) hasSequence(r Range) bool {
	return r.contains(t.firstSequence) || producer.InRange(int32(t.firstSequence), t.records, int32(r.First))
}

// sequences returns the sequence numbers of a batch, only up to the highest possible
// one if they wrap around.
func (t *target) sequences() Range {
	if t.firstSequence == unknown {
		return Range{unknown, unknown}
	}
	last := int64(producer.LastSequence(int32(t.firstSequence), t.records))
	if last < t.firstSequence {
		last = math.MaxInt32
	}
	return Range{t.firstSequence, last}
}

// eachID calls f for each consumer group and transactional id in a request, with the part of the
// request that belongs to it. Most requests have one of them, or none.
func eachID(body kmsg.Request, f func(group, txn string, part any)) {
	groups := func(ids []string) {
		for _, id := range ids {
			f(id, "", body)
		}
	}
	txns := func(ids []string) {
		for _, id := range ids {
			f("", id, body)
		}
	}
	switch r := body.(type) {
	case *kmsg.FindCoordinatorRequest:
		ids := r.CoordinatorKeys
		if r.Version < 4 {
			ids = []string{r.CoordinatorKey}
		}
		if r.CoordinatorType == transactionCoordinator {
			txns(ids)
		} else {
			groups(ids)
		}
	case *kmsg.DescribeGroupsRequest:
		groups(r.Groups)
	case *kmsg.DeleteGroupsRequest:
		groups(r.Groups)
	case *kmsg.ConsumerGroupDescribeRequest:
		groups(r.Groups)
	case *kmsg.StreamsGroupDescribeRequest:
		groups(r.Groups)
	case *kmsg.ShareGroupDescribeRequest:
		groups(r.GroupIDs)
	case *kmsg.DescribeShareGroupOffsetsRequest:
		for i := range r.Groups {
			f(r.Groups[i].GroupID, "", &r.Groups[i])
		}
	case *kmsg.DescribeTransactionsRequest:
		txns(r.TransactionalIDs)
	case *kmsg.OffsetFetchRequest:
		if r.Version < 8 {
			f(r.Group, "", r)
		}
		for i := range r.Groups {
			f(r.Groups[i].Group, "", &r.Groups[i])
		}
	case *kmsg.AddPartitionsToTxnRequest:
		if r.Version < 4 {
			f("", r.TransactionalID, r)
		}
		for i := range r.Transactions {
			f("", r.Transactions[i].TransactionalID, &r.Transactions[i])
		}
	default:
		f(stringField(body, "Group")+stringField(body, "GroupID"), stringField(body, "TransactionalID"), body)
	}
}

// transactionCoordinator is the coordinator type of transactional ids in FindCoordinator.
const transactionCoordinator = 1

// stringField returns a field of a request, or "" if it has none.
func stringField(body kmsg.Request, name string) string {
	f := reflect.ValueOf(body).Elem().FieldByName(name)
	if f.Kind() == reflect.Pointer {
		f = f.Elem()
	}
	if f.Kind() != reflect.String {
		return ""
	}
	return f.String()
}
