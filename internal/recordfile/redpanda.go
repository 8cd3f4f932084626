package recordfile

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// A redpandaMessage is a record as Redpanda Console saves it.
type redpandaMessage struct {
	PartitionID *int32
	Offset      *int64
	Timestamp   *int64
	Key, Value  *redpandaPayload
	Headers     []struct {
		Key   string
		Value *redpandaPayload
	}
}

// A redpandaPayload is a key, a value, or the value of a header.
type redpandaPayload struct {
	Payload       json.RawMessage // as the console shows it
	RawPayload    []byte          // only with "Include raw data"
	Encoding      string
	IsPayloadNull bool
	Size          int // of the original; 0 if the export lacks it
}

const noteOnRedpandaPayloads = `this looks like an export of Redpanda Console, so keys and values are sent inside {"payload": ...}; ` +
	"to send the originals, use --input-format " + formatRedpandaConsole

func decodeRedpanda(entry string) (m redpandaMessage, ok bool) {
	if json.Unmarshal([]byte(entry), &m) != nil {
		return m, false
	}
	return m, m.PartitionID != nil && m.Offset != nil && m.Value != nil
}

func isOfRedpandaConsole(entry string) bool {
	_, ok := decodeRedpanda(entry)
	return ok
}

func (o Options) redpandaRecord(e entry) (r readback.Record, err error) {
	m, ok := decodeRedpanda(e.text)
	if !ok {
		return r, errors.New(`not a message of Redpanda Console: want JSON with the numbers "partitionID", "offset" and "timestamp", and a "value" with a "payload"`)
	}
	if r, err = (&fields{Partition: m.PartitionID, Millis: m.Timestamp}).record(e.text); err != nil {
		return r, err
	}
	if r.Key, err = m.Key.bytes(o.Schemas.Has(o.Topic, true)); err != nil {
		return r, fmt.Errorf("invalid key: %w", err)
	}
	if r.Value, err = m.Value.bytes(o.Schemas.Has(o.Topic, false)); err != nil {
		return r, fmt.Errorf("invalid value: %w", err)
	}
	for _, h := range m.Headers {
		value, err := h.Value.headerBytes()
		if err != nil {
			return r, fmt.Errorf("invalid headers: %w", err)
		}
		r.Headers = append(r.Headers, readback.Header{Key: h.Key, Value: value})
	}
	return r, nil
}

// bytes returns the original bytes. If the user has given a schema, it may return JSON for that to encode.
func (p *redpandaPayload) bytes(hasSchema bool) ([]byte, error) {
	switch {
	case p == nil, p.IsPayloadNull, p.Encoding == "null", p.Encoding == "none":
		return nil, nil
	case len(p.RawPayload) > 0:
		return p.RawPayload, nil
	case p.Payload == nil:
		return nil, errors.New(`no field "payload"`)
	case p.Size > 0 && string(p.Payload) == `""`:
		return nil, errors.New("it was too large for Redpanda Console: export the topic with kcat -J")
	case p.Encoding == "text", p.Encoding == "json", hasSchema:
		return decodeBytes(p.Payload)
	}
	return nil, fmt.Errorf(`the export has it only as decoded from %.40q: save the messages with "Include raw data", or add --schema or --key-schema`, p.Encoding)
}

// headerBytes removes the quotes that the console adds to the text of a header. The size shows if the original had them.
func (p *redpandaPayload) headerBytes() ([]byte, error) {
	value, err := p.bytes(false)
	if len(value) == 0 || len(value) == p.Size {
		return value, err
	}
	if value[0] == '"' && json.Valid(value) {
		return unquote(value)
	}
	return value, nil
}
