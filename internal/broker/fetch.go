package broker

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Fetch, versions 4 to 18 (topic ids from 13).
//
// Behavior:
//   - The first batch of the response is complete even if it exceeds the limits. Later
//     batches are cut at the limits, but a partition's first batch is never cut.
//   - If there are fewer than MinBytes, the request waits for more, at most MaxWaitMillis.
//     An error in a partition or a deleted topic ends the wait. An unknown partition
//     does not, unless all are unknown.
//   - With read_committed, records from the last stable offset on are not visible.
//   - The response lists known partitions first and unknown ones after them, each in
//     the order of the request. If a partition is named twice, the last entry counts.
//   - From version 11 on a follower serves consumers, too, as in Kafka.
//   - If a client has fetched past the end of the log (version 12 on), it gets the
//     diverging epoch and its end offset.
//
// Package fetchsession implements fetch sessions. It sends only requests that name all of
// their partitions.
//
// Differences from Apache Kafka:
//   - In a topic with retention a response contains at most 1 MiB from several log
//     segments, whereas Kafka's ends with the segment. In this case neither broker waits
//     for MinBytes.
//   - An unknown isolation level is INVALID_REQUEST, not UNKNOWN_SERVER_ERROR.

// maxFetchBytes is the most bytes of records in a response: the default of Kafka's
// fetch.max.bytes. That config can only lower it.
const maxFetchBytes = 55 << 20

func (b *Broker) fetch(ctx context.Context, req *wire.Request, r *kmsg.FetchRequest) kmsg.Response {
	if invalidIsolation(r.IsolationLevel) {
		return wire.ErrorResponse(r, kerr.InvalidRequest.Code, "")
	}
	f := b.read(nodeOf(req), r)
	if f.complete() {
		return f.response(req)
	}
	req.Conn.Flush()
	polled := *b.polled.Load()
	timer := time.NewTimer(time.Duration(r.MaxWaitMillis) * time.Millisecond)
	defer timer.Stop()
	appended := make(chan struct{}, 1)
	waitOn := f.partitions()
	for _, p := range waitOn {
		p.addWaiter(appended)
		defer p.removeWaiter(appended)
	}
	for {
		// Read again after registering, because records may have been appended in between.
		f = b.read(nodeOf(req), r)
		// The partitions differ if a topic was deleted, and then nothing would end the wait.
		if f.complete() || !slices.Equal(f.partitions(), waitOn) {
			return f.response(req)
		}
		select {
		case <-appended:
		case <-polled:
			if polled = *b.polled.Load(); req.Conn.HasClosed() {
				return f.response(req)
			}
		case <-timer.C:
			return f.response(req)
		case <-ctx.Done():
			return f.response(req)
		}
	}
}

// PollClients ends the wait for records of the clients that have closed their connections.
func (b *Broker) PollClients() { close(*b.polled.Swap(new(make(chan struct{})))) }

// complete reports whether the response can be sent without waiting for more records.
func (f *fetchRead) complete() bool {
	noneKnown := len(f.records) == 0 // no partition that could get more records
	return f.failed || f.full || max(f.bytes, f.available) >= f.minBytes() || noneKnown || f.request.MaxWaitMillis <= 0
}

// minBytes is how many bytes end the wait: never more than the response can hold, as in
// Kafka's KafkaApis.handleFetchRequest.
func (f *fetchRead) minBytes() int { return min(int(f.request.MinBytes), f.maxBytes()) }

// maxBytes is the most bytes of records in the response.
func (f *fetchRead) maxBytes() int { return min(int(f.request.MaxBytes), f.brokerMax) }

// partitions returns the partitions that are read.
func (f *fetchRead) partitions() []*partition {
	all := make([]*partition, len(f.records))
	for i := range all {
		all[i] = f.targets[i].partition
	}
	return all
}
