package journal

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// An Event is one delivery of a batch, or a request of another API on which a
// fault rule fired.
type Event struct {
	Number     uint64    `json:"number"` // counts from 1
	Time       time.Time `json:"time"`   // when the request ended, with or without a response
	Kind       Kind      `json:"kind"`
	API        string    `json:"api"`        // such as InitProducerId
	Node       int32     `json:"node"`       // the id of the broker that the client asked
	Connection int64     `json:"connection"` // counts from 1
	Client     string    `json:"client"`     // the client id, "" for none

	// The batch. For other APIs these fields are empty or -1. A batch without a producer id
	// has the producer, epoch and sequences -1.
	Topic         string `json:"topic,omitempty"`
	Partition     int32  `json:"partition"`
	ProducerID    int64  `json:"producer_id"`
	Epoch         int16  `json:"epoch"`
	FirstSequence int32  `json:"first_sequence"`
	LastSequence  int32  `json:"last_sequence"`
	Records       int32  `json:"records"` // according to its header; 0 if that cannot be read
	CRC           uint32 `json:"crc"`     // the checksum of the batch; without a producer id, a retry has the same
	Attempt       int    `json:"attempt"` // 1 the first time that the batch arrived

	Result   Result         `json:"result"`
	Response ClientResponse `json:"response"`
	Rules    []string       `json:"rules,omitempty"` // the fault rules that fired, in canonical form

	// Missed is the number of events before this one that a subscriber missed.
	Missed uint64 `json:"missed,omitempty"`
}

// A Kind is what an event is about.
type Kind string

const (
	// KindBatch is the delivery of a batch in a Produce request.
	KindBatch Kind = "batch"
	// KindRequest is a request of another API on which a fault rule fired.
	KindRequest Kind = "request"
	// KindReset is a reset of the journal. Only Subscribe has such events, and they have no other field.
	KindReset Kind = "reset"
)

// An Outcome is what the broker did with a batch or a request.
type Outcome string

const (
	// NotReceived means that a fault rule dropped or rejected it before the broker.
	NotReceived Outcome = "not_received"
	// Unknown means that a real cluster got the batch and did not respond, and that its log could not be read.
	Unknown Outcome = "unknown"
	// Accepted means that the batch was appended.
	Accepted Outcome = "accepted"
	// Duplicate means that the broker recognized a retry. It appended nothing and returned
	// the base offset of the first copy.
	Duplicate Outcome = "duplicate"
	// OutOfOrder is OUT_OF_ORDER_SEQUENCE_NUMBER.
	OutOfOrder Outcome = "out_of_order"
	// Fenced is INVALID_PRODUCER_EPOCH.
	Fenced Outcome = "fenced"
	// Rejected is any other error.
	Rejected Outcome = "rejected"
	// Processed means that the broker handled a request of another API.
	Processed Outcome = "processed"
)

// Stored reports whether the batch is in the log.
func (o Outcome) Stored() bool { return o == Accepted || o == Duplicate }

// IsRejection reports whether the broker has returned an error for the batch.
func IsRejection(o Outcome) bool { return o == OutOfOrder || o == Fenced || o == Rejected }

// A Result is what the broker did.
type Result struct {
	Outcome    Outcome `json:"outcome"`
	BaseOffset int64   `json:"base_offset"` // -1 unless accepted or a duplicate
	// Reason is why the batch was not accepted: the error message of the response, or the
	// name of the error.
	Reason string `json:"reason,omitempty"`
}

// A ResponseStatus is whether the client got a response.
type ResponseStatus string

const (
	// Returned means that the response was sent.
	Returned ResponseStatus = "returned"
	// Closed means that the connection was closed first, by a fault rule, the broker or the
	// client.
	Closed ResponseStatus = "connection_closed"
	// Dropped means that the response was dropped, and the connection stayed open.
	Dropped ResponseStatus = "dropped"
	// NotRequested means that the client asked for no response (acks=0).
	NotRequested ResponseStatus = "not_requested"
)

// A ClientResponse is the response that the client got.
type ClientResponse struct {
	Status     ResponseStatus `json:"status"`
	Code       int16          `json:"code"`            // Kafka's error code, 0 unless Returned
	Error      string         `json:"error,omitempty"` // the name of the error, NONE for 0, "" unless Returned
	BaseOffset int64          `json:"base_offset"`     // -1 unless a response has one
}

// Confirmed reports whether the response was a success.
func (r *ClientResponse) Confirmed() bool { return r.Status == Returned && r.Code == 0 }

// Lost reports whether the client waited for a response that never came.
func (r *ClientResponse) Lost() bool { return r.Status == Closed || r.Status == Dropped }

// succeeded reports whether the client got the response that it asked for, and no error.
func (r *ClientResponse) succeeded() bool { return r.Confirmed() || r.Status == NotRequested }

// IsRoutine reports whether an event is of a batch that was stored and acknowledged at its first delivery, without a fault.
func IsRoutine(e *Event) bool {
	return e.Result.Outcome == Accepted && e.Attempt <= 1 && e.Response.succeeded() && len(e.Rules) == 0
}

// begin makes e an event of a request, without a batch.
func (e *Event) begin(kind Kind, req *wire.Request, api string, responded time.Time) {
	*e = Event{}
	e.Kind, e.Time, e.API, e.Node, e.Connection, e.Client = kind, responded, api, req.Node(), req.Conn.ID, req.Client
	e.Partition, e.ProducerID, e.Epoch, e.FirstSequence, e.LastSequence = -1, -1, -1, -1, -1
	e.Result.BaseOffset, e.Response.BaseOffset = -1, -1
}

func (e *Event) setBatch(b *wire.Batch) {
	e.Topic, e.Partition, e.Attempt = b.Topic, b.Partition, b.Attempt
	if b.Err != nil {
		return
	}
	h := &b.Header
	e.Records, e.CRC = h.NumRecords, uint32(h.CRC)
	if h.ProducerID >= 0 {
		e.ProducerID, e.Epoch = h.ProducerID, h.ProducerEpoch
		e.FirstSequence, e.LastSequence = h.FirstSequence, lastSequence(h.FirstSequence, h.NumRecords)
	}
}

// lastSequence returns the sequence of the last record. A malformed batch may have no records.
func lastSequence(first, records int32) int32 { return producer.LastSequence(first, max(records, 1)) }
