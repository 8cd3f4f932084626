package readback

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Record is a stored record.
type Record struct {
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Timestamp time.Time `json:"time"`
	Key       Bytes     `json:"key"`   // nil for a null key
	Value     Bytes     `json:"value"` // nil for a null value
	Headers   []Header  `json:"headers,omitempty"`
}

// String returns the record in one line, such as: partition 0 offset 12 key o-1: an order.
func (r Record) String() string {
	line := fmt.Sprintf("partition %d offset %d", r.Partition, r.Offset)
	if r.Key != nil {
		line += " key " + r.Key.readable()
	}
	for _, h := range r.Headers {
		line += " " + text.Printable(h.Key) + "=" + h.Value.readable()
	}
	return line + ": " + r.Value.readable()
}

// A Header is a header of a record.
type Header struct {
	Key   string `json:"key"`
	Value Bytes  `json:"value"` // nil for a null value
}

// Bytes are a part of a record. In JSON they are a string, or {"base64": "..."} if they are not UTF-8.
type Bytes []byte

// readable returns text as it is, and other bytes in quotes.
func (b Bytes) readable() string {
	switch {
	case b == nil:
		return "null"
	case !utf8.Valid(b) || bytes.ContainsFunc(b, func(r rune) bool { return !strconv.IsPrint(r) }):
		return strconv.Quote(string(b))
	}
	return string(b)
}

type binary struct {
	Base64 []byte `json:"base64"`
}

// MarshalJSON implements json.Marshaler.
func (b Bytes) MarshalJSON() ([]byte, error) {
	switch {
	case b == nil:
		return []byte("null"), nil
	case utf8.Valid(b):
		return json.Marshal(string(b))
	}
	return json.Marshal(binary{b})
}

// UnmarshalJSON implements json.Unmarshaler.
func (b *Bytes) UnmarshalJSON(text []byte) error {
	var s *string
	if err := json.Unmarshal(text, &s); err == nil {
		if *b = nil; s != nil {
			*b = Bytes(*s)
		}
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	var v binary
	if err := d.Decode(&v); err != nil || v.Base64 == nil {
		return fmt.Errorf(`unexpected %s: want a string, null or {"base64": "..."}`, text)
	}
	*b = v.Base64
	return nil
}

// Records calls yield for each record of the topic, sorted by partition and offset. The record is valid
// until yield returns. An error of yield ends the reading.
func (t *Topic) Records(ctx context.Context, yield func(*Record) error) error {
	return t.Each(ctx, func(partition int32, _ *kmsg.RecordBatch, r *recordbatch.Record) error {
		record := newRecord(partition, r)
		return yield(&record)
	})
}

// newRecord returns a record that shares its bytes with r.
func newRecord(partition int32, r *recordbatch.Record) Record {
	record := Record{Partition: partition, Offset: r.Offset, Timestamp: time.UnixMilli(r.Timestamp), Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, Header{h.Key, h.Value})
	}
	return record
}

// ownBytes replaces the bytes of the record with copies.
func (r *Record) ownBytes() {
	r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
	for i := range r.Headers {
		r.Headers[i].Value = bytes.Clone(r.Headers[i].Value)
	}
}
