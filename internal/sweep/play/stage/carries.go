package stage

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// This file finds the input records that a request is about.

// The words of the input are looked for in so many records of a batch, which may have so many bytes without its compression.
const (
	maxCarriers     = 1000
	maxCarrierBytes = 16 << 20
)

var errEnough = errors.New("enough records")

// eachRecord visits the first records of a batch as people read them.
func (s *Stage) eachRecord(b *wire.Batch, visit func(compare.Record)) {
	registry, _ := s.Kafka.Registry()
	seen := 0
	recordbatch.Scan(b.Raw, maxCarrierBytes, func(r recordbatch.Record) error { // the broker rejects a batch that cannot be read
		record := compare.Record{Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, readback.Header{Key: h.Key, Value: h.Value})
		}
		visit(registry.DecodeRecord(b.Topic, record))
		if seen++; seen == maxCarriers {
			return errEnough
		}
		return nil
	})
}

// noteBatch is for trace.WatchBatches.
func (s *Stage) noteBatch(b *wire.Batch) {
	if s.noted.Load() >= spec.MaxNotedRecords {
		return
	}
	s.eachRecord(b, func(record compare.Record) {
		s.noted.Add(1)
		s.config.NoteRecords([]compare.Record{record})
	})
}

// batchCarries is for trace.KeepActs.
func (s *Stage) batchCarries(b *wire.Batch) (c trace.Carries) {
	s.eachRecord(b, func(record compare.Record) {
		c.Add(s.carries(&record))
		c.OfInput = s.filter.isOfInput(&record) || c.OfInput
	})
	if c.OfInput {
		s.filter.noteBatch()
	}
	return c
}

// hits returns a function that reports whether a request is one of the target, and is about the record of a point. That record must be written, or the next of its partition.
func (s *Stage) hits(at trial.Point) func(*wire.Request) bool {
	var record trace.Location
	if at.Of.IsSet() {
		record = s.Input.Locations()[at.Of.Index()]
	}
	partition, offset, target := record.Partition, record.Offset, s.Target.Number
	if offset < 0 {
		offset = s.Input.Ends()[partition]
	}
	isPast := func(c wire.Commit) bool { return trace.Partition(c.TopicPartition) == partition && c.Offset > offset }
	hasRecord := func(b wire.Batch) bool { return slices.Contains(s.batchCarries(&b).Inputs, at.Of.Index()) }
	return func(req *wire.Request) bool {
		if at.OfSecond {
			return s.Kafka.numberOf(req.Conn) == trace.SecondInstance
		}
		if at.SeveralBatches && len(req.Batches) < 2 {
			return false
		}
		if len(s.copies) > 1 && s.Kafka.numberOf(req.Conn) != target {
			return false
		}
		return !at.Of.IsSet() || slices.ContainsFunc(wire.Commits(req.Body, nil, nil), isPast) || slices.ContainsFunc(req.Batches, hasRecord)
	}
}

// idFinder returns dependency.Run.HasID.
func (s *Stage) idFinder() func(call []byte) bool {
	x := s.config.Units
	if x == nil {
		return nil
	}
	return func(call []byte) bool {
		record := &compare.Record{Value: call}
		inputs, _ := x.Carried(record)
		return len(inputs) > 0 || len(x.Shared(record)) > 0
	}
}

// valuesCarry is for dependency.Run.Carries.
func (s *Stage) valuesCarry(values [][]byte) dependency.Carries {
	return dependency.Carries(s.carries(recordOf(values)))
}

// carries returns the input records that a record or the values of a call are about. None is of a file that is still closed.
// One of an earlier file keeps its acts, because a relay, a batch or a retry may handle it late.
func (s *Stage) carries(r *compare.Record) (c trace.Carries) {
	x := s.config.Input.Index
	c.Inputs, c.Numbers = x.Carried(r)
	c.Shared = x.Shared(r)
	if open := s.Input.openRecords(); len(c.Inputs) > 0 && slices.Max(c.Inputs) >= open {
		c.ByWords = c.Inputs
		c.Inputs, c.Numbers = x.AmongFirst(open, c.Inputs, c.Numbers)
	}
	return c
}

func recordOf(values [][]byte) *compare.Record {
	var record compare.Record
	for _, v := range values {
		record.Headers = append(record.Headers, readback.Header{Value: v})
	}
	return &record
}
