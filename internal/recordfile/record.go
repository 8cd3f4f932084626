package recordfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
)

// fields are those of a whole record. A missing field is nil.
type fields struct {
	Partition *int32          `json:"partition"`
	Offset    *int64          `json:"offset"`
	Time      json.RawMessage `json:"time"`
	Key       json.RawMessage `json:"key"`
	Value     json.RawMessage `json:"value"`
	Headers   json.RawMessage `json:"headers"`

	// Only kcat prints these.
	Payload       json.RawMessage `json:"payload"`
	Millis        *int64          `json:"ts"`
	TimeType      json.RawMessage `json:"tstype"`
	Topic         json.RawMessage `json:"topic"`
	Broker        json.RawMessage `json:"broker"`
	KeyError      json.RawMessage `json:"key_error"`
	PayloadError  json.RawMessage `json:"payload_error"`
	KeySchemaID   json.RawMessage `json:"key_schema_id"`
	ValueSchemaID json.RawMessage `json:"value_schema_id"`
}

// isPrinted reports whether f has all fields that Fencepost or kcat always prints, apart from the key.
func (f *fields) isPrinted() bool {
	return f.Partition != nil && f.Offset != nil && (f.Time != nil && f.Value != nil || f.Millis != nil && f.Payload != nil)
}

// A shape says how much an entry looks like a whole record.
type shape int

const (
	other          shape = iota
	shortRecord          // has a value, and only fields of a record
	printedRecord        // has all fields of a record, and no others
	recordWithMore       // has all fields of a record, and others
)

func shapeOf(entry string) shape {
	f, err := decodeFields(entry)
	switch {
	case err == nil && f.isPrinted():
		return printedRecord
	case err == nil && (f.Value != nil || f.Payload != nil):
		return shortRecord
	case f.isPrinted():
		return recordWithMore
	}
	return other
}

// mayBePrinted saves the decoding of most values.
func mayBePrinted(entry string) bool { return strings.Contains(entry, `"offset"`) }

// decodeFields returns the known fields even if there is an error about another one.
func decodeFields(entry string) (*fields, error) {
	f := new(fields)
	d := json.NewDecoder(strings.NewReader(entry))
	d.DisallowUnknownFields()
	err := d.Decode(f)
	wrongType := (*json.UnmarshalTypeError)(nil)
	switch {
	case err == nil && isBlank(entry[d.InputOffset():]):
		return f, nil
	case err == nil:
		return f, errors.New("there is more text after the record")
	case errors.As(err, &wrongType) && wrongType.Field == "":
		return f, fmt.Errorf("unexpected %s: want a JSON object", wrongType.Value)
	case errors.As(err, &wrongType):
		return f, fmt.Errorf("unexpected %s in %q: want a whole number", wrongType.Value, wrongType.Field)
	case strings.HasPrefix(err.Error(), "json: unknown field"):
		return f, fmt.Errorf("%s: want key, value, headers, partition or time", strings.TrimPrefix(err.Error(), "json: "))
	}
	return f, fmt.Errorf("invalid JSON: %w", err)
}

func (e entry) record() (readback.Record, error) {
	f, err := decodeFields(e.text)
	if err != nil {
		return readback.Record{}, err
	}
	return f.record(e.text)
}

func (f *fields) record(entry string) (r readback.Record, err error) {
	value := f.Value
	switch {
	case f.Value != nil && f.Payload != nil:
		return r, errors.New(`both "value" and "payload": want one of them`)
	case f.KeyError != nil || f.PayloadError != nil:
		return r, errors.New("kcat could not decode this record: print the topic without -s")
	case f.KeySchemaID != nil || f.ValueSchemaID != nil:
		return r, errors.New("kcat has turned this record from Avro into JSON: print the topic without -s, to keep its bytes")
	case f.Payload != nil:
		value = f.Payload
	}
	// kcat prints binary values as they are. In other input, such bytes mean a wrong encoding.
	if f.Payload == nil || !f.isPrinted() {
		if err := text.Check(entry); err != nil {
			return r, err
		}
	}
	if r.Partition = AnyPartition; f.Partition != nil && *f.Partition >= 0 {
		r.Partition = *f.Partition
	}
	var errs [4]error
	r.Timestamp, errs[0] = f.timestamp()
	r.Key, errs[1] = decodeBytes(f.Key)
	r.Value, errs[2] = decodeBytes(value)
	r.Headers, errs[3] = decodeHeaders(f.Headers)
	for i, name := range [...]string{"time", "key", "value", "headers"} {
		if errs[i] != nil {
			return r, fmt.Errorf("invalid %s: %w", name, errs[i])
		}
	}
	return r, nil
}

func (f *fields) timestamp() (t time.Time, err error) {
	switch {
	case !isNull(f.Time):
		return parseTime(f.Time)
	case f.Millis != nil && *f.Millis >= 0: // kcat prints -1 for none
		if t = time.UnixMilli(*f.Millis); t.Year() > 9999 {
			return t, errors.New("want milliseconds since 1970")
		}
	}
	return t, nil
}

// parseTime parses RFC 3339, also as Python, Java and SQL write it. Without a zone a time is ambiguous.
func parseTime(raw json.RawMessage) (t time.Time, err error) {
	s := strings.Replace(strings.Trim(string(raw), `"`), " ", "T", 1)
	for _, zone := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err = time.Parse("2006-01-02T15:04:05"+zone, s); err == nil {
			return t, nil
		}
	}
	return t, errors.New(`want a time with its zone, such as "2026-01-02T03:04:05Z"`)
}

var errHeaders = errors.New(`want {"id": "1"} or [{"key": "id", "value": "1"}]`)

// decodeHeaders accepts a list of objects, an object, and kcat's list of names and values.
func decodeHeaders(raw json.RawMessage) (headers []readback.Header, err error) {
	if isNull(raw) {
		return nil, nil
	}
	parts, ok := partsOf(raw)
	if !ok {
		return nil, errHeaders
	}
	if len(parts) > 0 && parts[0][0] != '"' {
		if parts, ok = namesAndValues(parts); !ok {
			return nil, errHeaders
		}
	}
	for ; len(parts) > 0; parts = parts[2:] {
		if len(parts) == 1 || parts[0][0] != '"' {
			return nil, errHeaders
		}
		name, err := unquote(parts[0])
		if err != nil {
			return nil, err
		}
		value, err := decodeBytes(parts[1])
		if err != nil {
			return nil, err
		}
		headers = append(headers, readback.Header{Key: string(name), Value: value})
	}
	return headers, nil
}

// namesAndValues turns objects with a key and a value into a list in which the two alternate.
func namesAndValues(objects []json.RawMessage) (parts []json.RawMessage, ok bool) {
	for _, object := range objects {
		var h struct{ Key, Value, StringValue json.RawMessage }
		d := json.NewDecoder(strings.NewReader(string(object)))
		d.DisallowUnknownFields()
		if d.Decode(&h) != nil {
			return nil, false
		}
		if h.Value == nil {
			h.Value = h.StringValue // as Control Center names it
		}
		if isNull(h.Key) {
			h.Key = json.RawMessage(`""`)
		}
		parts = append(parts, h.Key, h.Value)
	}
	return parts, true
}
