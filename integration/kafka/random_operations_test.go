package kafka

import (
	"fmt"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// An operation is one request of a random sequence.
type operation struct {
	words   string
	request func(s *scriptState) kmsg.Request
}

// generatedProducers are the producers of a random sequence.
var generatedProducers = []string{"a", "b", "c"}

// A generator generates requests that make sense after the previous ones, such as retries.
// It does not know how the brokers responded.
type generator struct {
	*rapid.T
	partitionRange
	sent map[string][]sent // by partition and producer
	size map[int32]int64   // records sent to a partition
}

// A sent describes a valid batch that was sent.
type sent struct {
	epoch int16
	first int32
	n     int
}

// next returns the sequence after a batch. After 2147483647 comes 0.
func (b sent) next() int32 { return int32((int64(b.first) + int64(b.n)) & math.MaxInt32) }

// generateOperations returns a random sequence of up to mostOperations.
func generateOperations(rt *rapid.T, at partitionRange) (ops []operation) {
	d := &generator{T: rt, partitionRange: at, sent: map[string][]sent{}, size: map[int32]int64{}}
	n := rapid.IntRange(1, mostOperations).Draw(rt, "operations")
	for range n {
		partition := at.from + rapid.Int32Range(0, partitionsPerCheck-1).Draw(rt, "partition")
		ops = append(ops, d.generate(partition))
	}
	return ops
}

// generators are the kinds of operations. Those with a higher weight are more frequent.
var generators = []struct {
	weight int
	draw   func(d *generator, partition int32) operation
}{
	{45, (*generator).nextBatch},
	{20, (*generator).replay},
	{4, (*generator).replayOther},
	{6, (*generator).nearbySequence},
	{5, (*generator).newEpoch},
	{4, (*generator).oldEpoch},
	{9, (*generator).malformed},
	{4, (*generator).nonidempotent},
	{3, (*generator).trim},
}

// weighted has the index of each generator as often as its weight. They are mixed, because
// rapid prefers early entries.
var weighted = func() (all []int) {
	total := 0
	for _, m := range generators {
		total += m.weight
	}
	due := make([]int, len(generators))
	for range total {
		for i, m := range generators {
			due[i] += m.weight
		}
		most := slices.Index(due, slices.Max(due))
		due[most] -= total
		all = append(all, most)
	}
	return all
}()

func (d *generator) generate(partition int32) operation {
	return generators[rapid.SampledFrom(weighted).Draw(d.T, "move")].draw(d, partition)
}

func (d *generator) producer() string {
	return rapid.SampledFrom(generatedProducers).Draw(d.T, "producer")
}

// newest returns the last batch of a producer in a partition. The first sequence is
// sometimes close to the maximum.
func (d *generator) newest(partition int32, producer string) sent {
	all := d.sent[key(partition, producer)]
	if len(all) == 0 {
		return sent{first: rapid.SampledFrom([]int32{0, 0, 0, 0, 7, math.MaxInt32 - 2, math.MaxInt32 - 9}).Draw(d.T, "first sequence")}
	}
	return all[len(all)-1]
}

func key(partition int32, producer string) string { return fmt.Sprint(partition, producer) }

// send returns an operation with a valid batch.
func (d *generator) send(partition int32, producer string, s sent) operation {
	d.sent[key(partition, producer)] = append(d.sent[key(partition, producer)], s)
	d.size[partition] += int64(s.n)
	return d.operation(partition, d.maybeCompressed(by(producer, s.first, s.n).withEpoch(s.epoch)))
}

func (d *generator) maybeCompressed(b batch) batch {
	c := rapid.SampledFrom([]fixture.Codec{{}, {}, {}, {}, gzipCodec, snappyCodec, lz4Codec, zstdCodec}).Draw(d.T, "codec")
	if c.Compress == nil {
		return b
	}
	return b.withCodec(c)
}

func (d *generator) operation(partition int32, batches ...batch) operation {
	p := produceStep{version: usualVersion, acks: -1, deliveries: []delivery{toPartition(partitionName{d.topic, partition}, batches...)}}
	return operation{p.step().name, p.request}
}

func (d *generator) records() int { return rapid.IntRange(1, 4).Draw(d.T, "records") }

// nextBatch continues a producer's sequence.
func (d *generator) nextBatch(partition int32) operation {
	who := d.producer()
	before := d.newest(partition, who)
	return d.send(partition, who, sent{before.epoch, before.next(), d.records()})
}

// replay repeats one of the last batches. Some are too old for the broker to recognize.
func (d *generator) replay(partition int32) operation {
	who := d.producer()
	all := d.sent[key(partition, who)]
	if len(all) == 0 {
		return d.nextBatch(partition)
	}
	const back = 7
	b := all[len(all)-1-rapid.IntRange(0, min(len(all)-1, back)).Draw(d.T, "batches back")]
	return d.operation(partition, by(who, b.first, b.n).withEpoch(b.epoch))
}

// replayOther repeats the last batch with other records.
func (d *generator) replayOther(partition int32) operation {
	who := d.producer()
	b := d.newest(partition, who)
	return d.operation(partition, d.maybeCompressed(by(who, b.first, max(b.n, 1)).withEpoch(b.epoch).withValue("other records")))
}

// nearbySequence returns a batch with a gap, or one that overlaps previous batches.
func (d *generator) nearbySequence(partition int32) operation {
	who := d.producer()
	b := d.newest(partition, who)
	first := int32((int64(b.first) + int64(rapid.IntRange(-5, 9).Draw(d.T, "away"))) & math.MaxInt32)
	return d.operation(partition, by(who, first, d.records()).withEpoch(b.epoch))
}

// newEpoch returns a batch of a newer epoch, which mostly starts at sequence 0.
func (d *generator) newEpoch(partition int32) operation {
	who := d.producer()
	b := d.newest(partition, who)
	s := sent{b.epoch + rapid.Int16Range(1, 2).Draw(d.T, "epochs"), rapid.SampledFrom([]int32{0, 0, 0, b.next(), 3}).Draw(d.T, "sequence"), d.records()}
	if s.first == 0 {
		return d.send(partition, who, s)
	}
	return d.operation(partition, by(who, s.first, s.n).withEpoch(s.epoch))
}

// oldEpoch returns a batch of an older epoch.
func (d *generator) oldEpoch(partition int32) operation {
	who := d.producer()
	b := d.newest(partition, who)
	return d.operation(partition, by(who, b.next(), d.records()).withEpoch(max(b.epoch-1, 0)))
}

func (d *generator) nonidempotent(partition int32) operation {
	n := d.records()
	d.size[partition] += int64(n)
	return d.operation(partition, d.maybeCompressed(nonidempotent(n)))
}

// trim deletes records, sometimes more than there are.
func (d *generator) trim(partition int32) operation {
	offset := rapid.Int64Range(-1, d.size[partition]+1).Draw(d.T, "offset")
	st := func(*scriptState) kmsg.Request {
		return trimOf(2, trimmed{fmt.Sprintf("%s-%d", d.topic, partition), offset})
	}
	return operation{fmt.Sprintf("DeleteRecords %s-%d up to %d", d.topic, partition, offset), st}
}

// malformations make a batch invalid in ways that both brokers reject with the same code.
var malformations = []func(b batch) batch{
	func(b batch) batch { return b.corrupted("checksum wrong", flipBit(crcAt)) },
	func(b batch) batch { return b.corrupted("magic 9", setByte(magicAt, 9)) },
	func(b batch) batch { return b.corrupted("length 4", setLength(4)) },
	func(b batch) batch { return b.corrupted("cut by 3", cutBy(3)) },
	func(b batch) batch { return b.corrupted("length more by 1000", changeLength(1000)) },
	func(b batch) batch { return b.withHeader("header has 9 records", numRecords(9)) },
	func(b batch) batch { return b.withHeader("delta 9", lastDelta(9)) },
	func(b batch) batch { return b.withHeader("base offset 5", firstOffset(5)) },
	func(b batch) batch { return b.withHeader("control", attributes(0x20)) },
	func(b batch) batch {
		return b.withHeader("sequence -3", func(h *kmsg.RecordBatch) { h.FirstSequence = -3 })
	},
}

// malformed returns an invalid batch with the next sequence, or two batches in one record
// set.
func (d *generator) malformed(partition int32) operation {
	who := d.producer()
	before := d.newest(partition, who)
	b := by(who, before.next(), d.records()).withEpoch(before.epoch)
	kind := rapid.IntRange(0, len(malformations)).Draw(d.T, "kind")
	if kind == len(malformations) {
		return d.operation(partition, b, nonidempotent(1))
	}
	return d.operation(partition, malformations[kind](b))
}

// inspect returns operations that read the start and end of the logs and their producers.
func (g partitionRange) inspect() (ops []operation) {
	for i := range int32(partitionsPerCheck) {
		at := fmt.Sprintf("%s-%d", g.topic, g.from+i)
		ops = append(ops,
			operation{"start of " + at, func(s *scriptState) kmsg.Request { return listing(s, 7, []offsetQuery{atSpecialTime(at, -2)}) }},
			operation{"end of " + at, func(s *scriptState) kmsg.Request { return listing(s, 7, []offsetQuery{atSpecialTime(at, -1)}) }},
			operation{"producers of " + at, func(*scriptState) kmsg.Request { return producersOf(at) }})
	}
	return ops
}
