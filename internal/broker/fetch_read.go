package broker

import (
	"github.com/fencepostmq/fencepost/internal/log"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxRetained limits zero-copy responses. They are written from the log's memory, which the
// log cannot free before the client has read them. That memory may be at most this many
// times the size of the records.
const maxRetained = 2

// A fetchRead is one pass over the partitions of a Fetch.
type fetchRead struct {
	node      int32 // that the client asked
	request   *kmsg.FetchRequest
	brokerMax int                                // the broker's fetch.max.bytes
	targets   []fetchTarget                      // known partitions first
	responses []kmsg.FetchResponseTopicPartition // one for each target
	records   []log.Chunks                       // one for each known partition
	left      int                                // bytes that fit into the response
	bytes     int                                // of the records read so far
	available int                                // bytes that could be read, up to the limit of each partition
	failed    bool                               // an error ends the wait
	full      bool                               // there are more records than one response can hold
	leaders   leaderEndpoints                    // of partitions that the client has to read elsewhere
}

// read reads all partitions of a request once.
func (b *Broker) read(node int32, r *kmsg.FetchRequest) *fetchRead {
	f := &fetchRead{node: node, request: r, brokerMax: b.fetchBytes, targets: b.fetchTargets(r), leaders: leaderEndpoints{rack: b.rack}}
	f.responses = make([]kmsg.FetchResponseTopicPartition, len(f.targets))
	f.records = make([]log.Chunks, 0, len(f.targets))
	f.left = f.maxBytes()
	for i := range f.targets {
		t, resp := &f.targets[i], &f.responses[i]
		resp.Default()
		resp.Partition = t.request.Partition
		resp.HighWatermark, resp.LastStableOffset, resp.LogStartOffset = -1, -1, -1
		resp.RecordBatches = []byte{} // clients do not expect null
		if t.partition == nil {
			resp.ErrorCode = t.err.Code
			continue
		}
		f.records = append(f.records, log.Chunks{})
		if err := f.readPartition(t, resp); err != nil {
			resp.ErrorCode = err.Code
			f.failed = true
			if lead := t.partition.lead.Load(); r.Version >= 16 && namesLeader(err.Code) {
				resp.CurrentLeader.LeaderID, resp.CurrentLeader.LeaderEpoch = lead.Leader, lead.FirstEpoch()
				f.leaders.add(lead.Leader)
			}
		}
		f.left = max(0, f.left) // as in Kafka, a negative limit applies to the first partition only
	}
	return f
}

// readPartition reads a known partition.
func (f *fetchRead) readPartition(t *fetchTarget, resp *kmsg.FetchResponseTopicPartition) *kerr.Error {
	if t.err != nil {
		return t.err
	}
	if err := f.checkReader(t); err != nil {
		return err
	}
	maxBytes := int(t.request.PartitionMaxBytes)
	limit := min(maxBytes, f.left)
	v := t.partition.read(f.node, t.request.FetchOffset, limit, f.request.IsolationLevel)
	epoch, epochEnd, known := v.epochs.End(t.request.LastFetchedEpoch, v.start, v.end)
	switch last := t.request.LastFetchedEpoch; {
	case v.err == errDeleted && f.request.Version >= 13:
		return kerr.UnknownTopicID
	case v.err == errDeleted:
		return kerr.UnknownTopicOrPartition
	case last >= 0 && known && (epoch < last || t.request.FetchOffset > epochEnd):
		resp.DivergingEpoch.Epoch, resp.DivergingEpoch.EndOffset = epoch, epochEnd
		f.failed = true
	case v.err != nil, last >= 0 && !known:
		return kerr.OffsetOutOfRange
	case len(v.records.First) > 0 && limit < 0:
		return kerr.UnknownServerError // as in Kafka
	default:
		resp.AbortedTransactions = v.aborted
		f.failed = f.failed || v.beyondStable // as in Kafka, which takes it for a log that was truncated
		if !f.add(v.records, maxBytes, limit) && v.aborted != nil {
			resp.AbortedTransactions = v.aborted[:0:0] // they are sent with the records
		}
	}
	resp.HighWatermark, resp.LastStableOffset, resp.LogStartOffset = v.high, v.stable, v.start
	return nil
}

// consumersFollowSince is the first version in which consumers can read from followers (KIP-392).
const consumersFollowSince = 11

// checkReader checks the reader's leader epoch and whether the broker has the partition. It rejects
// brokers, because replicas need not fetch.
func (f *fetchRead) checkReader(t *fetchTarget) *kerr.Error {
	replica := f.request.ReplicaID // -1 and below for a consumer
	if f.request.Version >= 15 {
		replica = f.request.ReplicaState.ID
	}
	epoch, lead := t.request.CurrentLeaderEpoch, t.partition.lead.Load()
	switch {
	case !t.partition.hasReplica(f.node):
		return kerr.NotLeaderForPartition
	case epoch > lead.Epoch, replica >= 0 && epoch >= 0:
		return kerr.UnknownLeaderEpoch
	case epoch >= 0 && epoch < lead.FirstEpoch():
		return kerr.FencedLeaderEpoch
	case replica >= 0:
		return kerr.NotLeaderForPartition
	case f.request.Version < consumersFollowSince:
		return t.partition.checkLeader(f.node)
	}
	return nil
}

// add adds the records of the partition that was read last to the response. It returns false if they do
// not fit. maxBytes is the partition's own limit, and limit also counts what is left of the
// response.
func (f *fetchRead) add(records log.Chunks, maxBytes, limit int) bool {
	f.available += min(records.Size(), maxBytes)
	if f.bytes > 0 && len(records.First) > limit { // only the first batch of a response may exceed the limit
		f.full = f.full || limit < maxBytes
		return false
	}
	f.records[len(f.records)-1] = records
	f.full = f.full || records.More
	f.bytes += records.Size()
	f.left -= records.Size()
	return true
}

// response returns the response with the records that were read. Partitions that follow each
// other share the entry of their topic.
func (f *fetchRead) response(req *wire.Request) *kmsg.FetchResponse {
	resp := f.request.ResponseKind().(*kmsg.FetchResponse)
	resp.Topics = make([]kmsg.FetchResponseTopic, 0, len(f.request.Topics))
	f.leaders.conn = req.Conn
	resp.Brokers = f.leaders.fetch()
	for i := range f.records {
		f.responses[i].RecordBatches = recordBytes(req, &f.records[i])
	}
	for start := 0; start < len(f.targets); {
		topic, end := f.targets[start].topic, start+1
		for end < len(f.targets) && sameTopic(f.targets[end].topic, topic) {
			end++
		}
		resp.Topics = append(resp.Topics, kmsg.FetchResponseTopic{
			Topic: topic.Topic, TopicID: topic.TopicID, Partitions: f.responses[start:end:end],
		})
		start = end
	}
	return resp
}

// recordBytes returns the records for a response. It copies them only if they are in several
// segments and the connection cannot write them from the log's memory. A reader in this process
// gets the records of the first segment and continues after them.
func recordBytes(req *wire.Request, records *log.Chunks) []byte {
	switch {
	case len(records.First) == 0:
		return []byte{}
	case req.Mode == wire.Internal, records.Size() >= records.RetainedBytes/maxRetained && req.Conn.AttachRecords(records.First, records.Rest):
		return records.First
	}
	return records.Bytes()
}

func sameTopic(a, b *kmsg.FetchRequestTopic) bool {
	return a == b || a.Topic == b.Topic && a.TopicID == b.TopicID
}
