package broker

import (
	"context"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file notices a client that has outlived a restart of the process: it uses an id of a cluster, a topic or a producer that
// this broker has not given out. Many such clients fail every record, and say little.

// An idWarning is the subject of a log line. All unknown topic ids of a client share one, which has only the client.
type idWarning struct {
	client       string
	producer     int64
	deletedTopic [16]byte
}

// NoticeUnknownIDs returns a handler that logs unknown ids, and reserves the producer ids among them. It belongs before
// any handler that may stop a request, because the client keeps its ids in any case.
func (b *Broker) NoticeUnknownIDs(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		b.noticeUnknownIDs(req)
		return next.Handle(ctx, req)
	})
}

func (b *Broker) noticeUnknownIDs(req *wire.Request) {
	switch r := req.Body.(type) {
	case *kmsg.ApiVersionsRequest:
		if r.ClusterID != nil && *r.ClusterID != b.clusterID {
			// franz-go shows only this id. It then finds new topic ids in Metadata, and fails each record without sending it.
			b.warnOfTopicIDs(req, "has an unknown cluster id and unknown topic ids")
		}
	case *kmsg.ProduceRequest:
		b.noticeProduce(req, r)
	case *kmsg.FetchRequest:
		var unknown [][16]byte
		for i := range r.Topics {
			if t := &r.Topics[i]; t.Topic == "" && r.Version >= 13 { // package wire has named the known ones
				unknown = append(unknown, t.TopicID)
			}
		}
		b.noticeTopicIDs(req, unknown)
	case *kmsg.ShareFetchRequest:
		var all [][16]byte
		for i := range r.Topics {
			all = append(all, r.Topics[i].TopicID)
		}
		b.noticeTopicIDs(req, all)
	case *kmsg.InitProducerIDRequest:
		b.noticeProducerID(req, r.ProducerID, r.TransactionalID != nil)
	case *kmsg.AddPartitionsToTxnRequest:
		b.noticeProducerID(req, r.ProducerID, true)
	case *kmsg.AddOffsetsToTxnRequest:
		b.noticeProducerID(req, r.ProducerID, true)
	case *kmsg.TxnOffsetCommitRequest:
		b.noticeProducerID(req, r.ProducerID, true)
	case *kmsg.EndTxnRequest:
		b.noticeProducerID(req, r.ProducerID, true)
	}
}

func (b *Broker) noticeProduce(req *wire.Request, r *kmsg.ProduceRequest) {
	var unknown [][16]byte
	for i := range r.Topics {
		if t := &r.Topics[i]; t.Topic == "" && r.Version >= 13 {
			unknown = append(unknown, t.TopicID)
			b.noticeReplacedTopic(req, t.TopicID)
		}
	}
	hasUnknownTopic := b.noticeTopicIDs(req, unknown)
	for i := range req.Batches {
		batch := &req.Batches[i]
		switch {
		case batch.Err != nil:
		case hasUnknownTopic: // the client has its line, and --unknown-producer would not help it
			b.producerIDs.reserve(batch.Header.ProducerID)
		default:
			b.noticeProducerID(req, batch.Header.ProducerID, recordbatch.IsTransactional(batch.Header.Attributes))
		}
	}
}

// noticeTopicIDs reports whether there is an id that no topic has had since the start.
func (b *Broker) noticeTopicIDs(req *wire.Request, ids [][16]byte) bool {
	isUnknown := func(id [16]byte) bool { return b.TopicName(id) == "" && b.deletedTopicName(id) == "" }
	if !slices.ContainsFunc(ids, isUnknown) {
		return false
	}
	b.warnOfTopicIDs(req, "uses an unknown topic id")
	return true
}

func (b *Broker) warnOfTopicIDs(req *wire.Request, what string) {
	if b.idWarnings.add(idWarning{client: req.Client}) {
		b.options.Log.Warn(b.describeClient(req) + " " + what + ", probably from before a restart of the broker: restart the client, " +
			"because some fail with UNKNOWN_TOPIC_ID or skip records. To add a topic without a restart, use fencepost topics create" + b.dataAdvice())
	}
}

// noticeReplacedTopic logs a producer that still has the old id of a topic. It is no warning, because the reset between two tests may replace a topic.
func (b *Broker) noticeReplacedTopic(req *wire.Request, id [16]byte) {
	name := b.deletedTopicName(id)
	if b.topicByName(name) == nil {
		return
	}
	if b.idWarnings.add(idWarning{client: req.Client, deletedTopic: id}) {
		b.options.Log.Info(fmt.Sprintf("%s uses the id that the topic %s had before it was deleted: restart the client if its records go on failing", b.describeClient(req), name))
	}
}

func (b *Broker) deletedTopicName(id [16]byte) string {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.topicIDs.deleted[id]
}

func (b *Broker) noticeProducerID(req *wire.Request, id int64, isTransactional bool) {
	if !b.producerIDs.reserve(id) {
		return
	}
	if !b.idWarnings.add(idWarning{client: req.Client, producer: id}) {
		return
	}
	advice := "restart the client, or start the broker with --unknown-producer accept"
	if isTransactional {
		advice = "restart the client; --unknown-producer accept does not bring back its transaction"
	} else if b.UnknownProducer() == producer.Accept {
		advice = "--unknown-producer accept lets it go on, but its earlier records are gone"
	}
	b.options.Log.Warn(fmt.Sprintf("client %q uses the unknown producer id %d, probably from before a restart of the broker: %s", req.Client, id, advice+b.dataAdvice()))
}

// dataAdvice ends a line about an unknown id.
func (b *Broker) dataAdvice() string {
	if b.saver.store != nil {
		return ". " + b.saver.store.Path() + " does not have that id: did the earlier broker have the same --data?"
	}
	return ". With --data DIR, clients go on after a restart"
}

// describeClient names the client of a request, with the producer id of its first batch.
func (b *Broker) describeClient(req *wire.Request) string {
	if len(req.Batches) == 0 || req.Batches[0].Err != nil || req.Batches[0].Header.ProducerID < 0 {
		return fmt.Sprintf("client %q", req.Client)
	}
	return fmt.Sprintf("client %q (producer %d)", req.Client, b.ProducerTag().Short(req.Batches[0].Header.ProducerID))
}
