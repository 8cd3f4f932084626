package verdict

import (
	"fmt"
	"hash/maphash"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Response is what a client learned about a delivery.
type Response uint8

const (
	// Success means that the client got a response that reports success.
	Success Response = iota
	// Failure means that the client got an error.
	Failure
	// Closed means that the connection was closed instead of a response.
	Closed
	// Dropped means that no response came, and that the connection stayed open.
	Dropped
	// NotRequested means that the client asked for no response (acks=0).
	NotRequested
)

// A Delivery is one record batch in one Produce request, with its result.
type Delivery struct {
	Topic      string
	Partition  int32
	Client     string // client id
	Connection int64

	ProducerID int64 // -1 for none
	Epoch      int16
	Sequence   int32 // of the first record

	Arrived   time.Time // when the request could first be read: the client had sent it by then
	GiveUp    time.Time // from when on the client may have given up waiting, see Patience
	Responded time.Time // when the response was written, or would have been

	Offset   int64 // of the first record, -1 if the batch is not stored
	Response Response
	Code     int16  // Kafka's error code if Response is Failure, or that of the others if OthersFailed
	Rule     string // fault rules that fired on it, or that dropped or delayed its connection

	// RetryOfAborted means that the broker took the batch for a retry of a batch in an aborted transaction.
	RetryOfAborted bool

	// RetryConfirmed means that the client has got a success for a later retry of the batch.
	RetryConfirmed bool

	// OthersFailed means that another batch in the same request or an earlier one failed. Some clients then report the error
	// for all batches in flight, and the application sends them again.
	OthersFailed bool

	// OthersRule is the fault rule that made the other batch fail.
	OthersRule string

	// ConfirmsEarlier means that the client takes a success for this batch as one for earlier batches of the same epoch, too.
	ConfirmsEarlier bool
}

// A Record is what is remembered of a record: 24 bytes and its label.
type Record struct {
	hash      uint64 // of key, value and headers
	timestamp int64
	label     uint32 // position in Records.labels
	replaced  bool   // another record is stored under its sequence number
}

// Records are the hashed records of one batch.
type Records struct {
	list   []Record
	labels []byte // for each record a length, a prefix (see labelKey) and the text
}

// labelBytes is how much of a key or value is remembered to name a record.
const labelBytes = 40

// Prefixes of a label.
const (
	labelText = iota // it is the text as it is
	labelKey
	labelValue
)

var seed = maphash.MakeSeed()

// HashRecords reads and hashes the records of a batch. Two records are equal if they have the same identity,
// or without one the same key, value and headers. It fails if the records cannot be read.
func (id Identity) HashRecords(raw []byte, count int32) (Records, error) {
	all := Records{list: make([]Record, 0, min(max(count, 0), 10_000))}
	err := recordbatch.Scan(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
		all.list = append(all.list, Record{hash: id.hash(&r), timestamp: r.CreateTime, label: uint32(len(all.labels))})
		all.labels = appendLabel(all.labels, &r)
		return nil
	})
	return all, err
}

// Unreadable stands for the records of a batch that cannot be read.
func Unreadable(b *kmsg.RecordBatch) Records {
	text := fmt.Sprintf("a batch with %s", Plural(int(b.NumRecords), "record", "records"))
	return Records{
		list:   []Record{{hash: mix(uint64(uint32(b.CRC)), uint64(b.ProducerID)), timestamp: b.FirstTimestamp}},
		labels: append([]byte{byte(len(text)), labelText}, text...),
	}
}

func (r *Records) haveKey() bool {
	return slices.ContainsFunc(r.list, func(c Record) bool { return isKeyAt(r.labels, c.label) })
}

// maxAlike is the number of equal records in one batch that are compared with all others, if they were written so fast that
// the application did not give up on any.
const maxAlike = 8

// findAlike returns the hashes that are in the batch more than maxAlike times.
func (r *Records) findAlike() map[uint64]bool {
	if len(r.list) <= maxAlike {
		return nil
	}
	type row struct {
		number int
		latest int64 // timestamp
	}
	all, alike := make(map[uint64]row, len(r.list)), make(map[uint64]bool)
	for i := range r.list {
		c := &r.list[i]
		e, known := all[c.hash]
		if !known || c.timestamp-e.latest < Patience.Milliseconds() {
			e.number++
		}
		e.latest = c.timestamp
		if all[c.hash] = e; e.number > maxAlike {
			alike[c.hash] = true
		}
	}
	return alike
}

// Compare marks the records that differ from stored, which the log has under the same sequence numbers. It reports
// whether there are any.
func (r *Records) Compare(stored *Records) (differ bool) {
	for i := range r.list {
		if i >= len(stored.list) || r.list[i].hash != stored.list[i].hash {
			r.list[i].replaced, differ = true, true
		}
	}
	return differ
}

// tracingHeaders are set by tracing libraries each time that a program sends a record, so two copies have different ones:
// W3C Trace Context and Baggage, B3, Jaeger, Datadog, SkyWalking, Elastic and New Relic. A name may end in -.
var tracingHeaders = []string{
	"traceparent", "tracestate", "baggage", "b3", "x-b3-", "uber-trace-id", "x-datadog-", "sw8", "sw8-", "elasticapmtraceparent", "newrelic",
}

func isTracing(header string) bool {
	header = strings.ToLower(header)
	return slices.ContainsFunc(tracingHeaders, func(t string) bool {
		return header == t || strings.HasSuffix(t, "-") && strings.HasPrefix(header, t)
	})
}

// hash hashes the identity, or else key, value and headers, without those for tracing. A null key or value differs from an
// empty one.
func (id Identity) hash(r *recordbatch.Record) uint64 {
	if identity := id.of(r); identity != nil {
		return hashBytes(identity)
	}
	h := mix(hashBytes(r.Key), hashBytes(r.Value))
	for i := range r.Headers {
		if !isTracing(r.Headers[i].Key) {
			h = mix(h, mix(maphash.String(seed, r.Headers[i].Key), hashBytes(r.Headers[i].Value)))
		}
	}
	return h
}

func hashBytes(b []byte) uint64 {
	if b == nil {
		return 1
	}
	return maphash.Bytes(seed, b)
}

// mix combines two hashes; the order matters.
func mix(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, bits.RotateLeft64(b, 32)|1)
	return high ^ low
}

func appendLabel(to []byte, r *recordbatch.Record) []byte {
	prefix, text := byte(labelValue), r.Value
	switch {
	case len(r.Key) > 0:
		prefix, text = labelKey, r.Key
	case r.Value == nil:
		prefix = labelText
	}
	cut := min(len(text), labelBytes+1) // one more shows that the text goes on
	return append(append(to, byte(cut), prefix), text[:cut]...)
}

// name names the record: key "o-41".
func (c *recordCopy) name() string { return labelAt(c.labels, c.label) }

func nameOf(r *recordbatch.Record) string { return labelAt(appendLabel(nil, r), 0) }

func labelAt(labels []byte, at uint32) string {
	n, prefix := int(labels[at]), labels[at+1]
	text := labels[at+2:][:n]
	switch prefix {
	case labelKey:
		return "key " + quote(text)
	case labelValue:
		return "value " + quote(text)
	}
	return string(text)
}

// isKeyAt reports whether the label at a position is a key.
func isKeyAt(labels []byte, at uint32) bool { return labels[at+1] == labelKey }

// hasKey reports whether the record has a key. Those without one are often equal on purpose, so they need more
// evidence to count as copies.
func (c *recordCopy) hasKey() bool { return isKeyAt(c.labels, c.label) }

// quote quotes the beginning of a key or value.
func quote(b []byte) string {
	if len(b) <= labelBytes {
		return strconv.Quote(string(b))
	}
	cut := labelBytes
	for cut > labelBytes-utf8.UTFMax && !utf8.RuneStart(b[cut]) {
		cut--
	}
	return strconv.Quote(string(b[:cut])) + "…"
}

// sameProducer reports whether two batches have the same producer id and epoch.
func (b *batch) sameProducer(other *batch) bool {
	return b.ProducerID >= 0 && b.ProducerID == other.ProducerID && b.Epoch == other.Epoch
}

// sameApplication reports whether two batches may come from one application: they have the same transactional id, or
// client ids that differ only by a number at the end, as in producer-1 and producer-2.
func (b *batch) sameApplication(other *batch) bool {
	const digits = "0123456789"
	return b.Client == other.Client || strings.TrimRight(b.Client, digits) == strings.TrimRight(other.Client, digits) ||
		b.txn != nil && other.txn != nil && b.txn.ID == other.txn.ID
}
