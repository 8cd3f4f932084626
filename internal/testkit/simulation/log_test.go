package simulation

import (
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkLog compares the truth with the log, so that no verdict is judged by mistake. In the
// log, markers tell which transactions were committed.
func (w *world) checkLog() {
	for _, i := range w.truth.intents {
		for _, d := range i.deliveries {
			if d.broken != "" {
				w.problem("broken rule", "%v, but %s", d, d.broken)
			}
		}
	}
	for partition := range w.plan.partitions {
		states, start := w.readLog(partition)
		for at, i := range w.truth.log {
			if at.partition != partition {
				continue
			}
			want := i.storedAt(at).state()
			if state, ok := states[at.offset]; at.offset >= start && (!ok || state != want && want != "open") { // a timeout ends it
				w.problem("the truth is wrong", "%s at offset %d is %q in the log", i.name, at.offset, state)
			}
			delete(states, at.offset)
		}
		if len(states) > 0 {
			w.problem("the truth is wrong", "it does not know %v of partition %d", states, partition)
		}
	}
}

// readLog returns the state of each record by its offset, as position.state has it, and
// the offset of the first record that was not deleted.
func (w *world) readLog(partition int32) (states map[int64]string, start int64) {
	states, open := map[int64]string{}, map[int64][]int64{} // open offsets by producer id
	for next := int64(0); ; {
		read := w.fetch(partition, next)
		if read.ErrorCode == kerr.OffsetOutOfRange.Code {
			next++
			start = next
			continue
		}
		p, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: next}, read, kgo.DefaultDecompressor(), nil)
		if len(p.Records) == 0 {
			return states, start
		}
		for _, r := range p.Records {
			next = r.Offset + 1
			switch {
			case r.Attrs.IsControl():
				for _, offset := range open[r.ProducerID] {
					states[offset] = markerState(r)
				}
				delete(open, r.ProducerID)
			case r.Attrs.IsTransactional():
				states[r.Offset] = "open"
				open[r.ProducerID] = append(open[r.ProducerID], r.Offset)
			default:
				states[r.Offset] = ""
			}
		}
	}
}

func (w *world) fetch(partition int32, offset int64) *kmsg.FetchResponseTopicPartition {
	resp := simtest.Ask(w.Broker, simtest.FetchRequest(simtest.Topic, 1<<20, map[int32]int64{partition: offset}))
	return &resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
}

func markerState(marker *kgo.Record) string {
	var key kmsg.ControlRecordKey
	if key.ReadFrom(marker.Key) == nil && key.Type == kmsg.ControlRecordKeyTypeCommit {
		return "committed"
	}
	return "aborted"
}
