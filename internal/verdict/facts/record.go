package facts

import (
	"fmt"
	"hash/maphash"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
)

// A Record is what is kept of a record: 48 bytes, and up to 42 for its name.
type Record struct {
	Hash       uint64 // of its identity, or else of key, value and headers
	Key        uint64 // hash of the key, 0 for none
	Time       int64  // the producer's timestamp, in ms since 1970
	Identified bool   // Hash is that of an identity
	Removed    bool   // it stands for records that the log no longer had when they were needed
	label      string // a prefix, see labelKey, and the first bytes of the text
}

// labelBytes is how much of a key or value is kept to name a record.
const labelBytes = 40

// Prefixes of a label.
const (
	labelText = iota // it is the text as it is
	labelKey
	labelValue
)

var seed = maphash.MakeSeed()

// ReadRecords reads and hashes the records of a batch. It fails if they cannot be read.
func ReadRecords(raw []byte, count int32, id identity.Identity) ([]Record, error) {
	all := make([]Record, 0, min(max(count, 0), 10_000))
	var labels strings.Builder
	ends := make([]int, 0, cap(all))
	err := recordbatch.Scan(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
		record := Record{Time: r.CreateTime}
		if found, ok := id.Of(r.Key, r.Value, r.Headers); ok {
			record.Hash, record.Identified = HashBytes(found), true
		} else {
			record.Hash = HashContent(&r)
		}
		prefix, text := byte(labelValue), r.Value
		if len(r.Key) > 0 {
			prefix, text, record.Key = labelKey, r.Key, HashBytes(r.Key)
		} else if r.Value == nil {
			prefix = labelText
		}
		labels.WriteByte(prefix)
		labels.Write(text[:min(len(text), labelBytes+1)]) // one more shows that the text goes on
		all, ends = append(all, record), append(ends, labels.Len())
		return nil
	})
	start := 0
	for i, end := range ends {
		all[i].label, start = labels.String()[start:end], end
	}
	return all, err
}

// Unreadable returns one record that stands for a batch that cannot be read. Batches with the same two numbers are equal.
func Unreadable(count int32, a, b uint64, timestamp int64) Record {
	text := fmt.Sprintf("a batch with %d records", count)
	if count == 1 {
		text = "a batch with 1 record"
	}
	return Record{Hash: mix(a, b), Time: timestamp, label: string(rune(labelText)) + text}
}

// Name names the record by its key, or else by its value: key "o-41". It is empty if the record has neither.
func (r *Record) Name() string {
	if r.label == "" {
		return ""
	}
	switch text := r.label[1:]; r.label[0] {
	case labelKey:
		return "key " + Quote([]byte(text))
	case labelValue:
		return "value " + Quote([]byte(text))
	default:
		return text
	}
}

// Quote quotes the beginning of a key or value.
func Quote(b []byte) string {
	if len(b) <= labelBytes {
		return strconv.Quote(string(b))
	}
	cut := labelBytes
	for cut > labelBytes-utf8.UTFMax && !utf8.RuneStart(b[cut]) {
		cut--
	}
	return strconv.Quote(string(b[:cut])) + "…"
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

// HashContent hashes key, value and headers, without those for tracing.
func HashContent(r *recordbatch.Record) uint64 {
	h := mix(HashBytes(r.Key), HashBytes(r.Value))
	for i := range r.Headers {
		if !isTracing(r.Headers[i].Key) {
			h = mix(h, mix(maphash.String(seed, r.Headers[i].Key), HashBytes(r.Headers[i].Value)))
		}
	}
	return h
}

// HashBytes hashes a part of a record. A null one differs from an empty one.
func HashBytes(b []byte) uint64 {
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
