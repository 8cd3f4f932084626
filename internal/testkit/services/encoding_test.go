package services

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An encoding is a binary format. No registry has its schema.
type encoding string

const (
	avro     encoding = "avro"
	protobuf encoding = "protobuf"
)

// A stamp is a last field of a binary output, which differs from run to run.
type stamp string

const (
	timeStamp stamp = "time"
	randomID  stamp = "random-id"
)

// encodeInvoice returns the output record for one invoice.
func (s *service) encodeInvoice(o order) (value []byte, headers []kmsg.Header) {
	switch s.Layout {
	case binaryOutputs:
		m := binaryMessage{encoding: s.Encoding}
		m.putString(o.ID)
		m.putString(o.Customer)
		m.putNumber(int64(o.Cents))
		m.putNumber(int64(o.Attempts))
		s.putStamp(&m, o)
		return m.data, nil
	case idInHeader:
		headers = []kmsg.Header{{Key: s.word("id"), Value: []byte(o.ID)}}
		o.ID = ""
	}
	return s.encode(o), headers
}

func (s *service) putStamp(m *binaryMessage, o order) {
	now := time.Now().UnixMicro()
	r := rand.New(rand.NewPCG(uint64(now), s.world.serial<<32|uint64(o.number())))
	switch s.Stamp {
	case timeStamp:
		m.putNumber(now + r.Int64N(1000)) // without the jitter, two runs would write at the same virtual time
	case randomID:
		m.putString(fmt.Sprintf("%016x", r.Uint64()))
	}
}

// decodeInvoices returns the invoices in an output record.
func (d *design) decodeInvoices(r *kgo.Record) []order {
	if d.Layout == binaryOutputs {
		m := binaryMessage{encoding: d.Encoding, data: r.Value}
		return []order{{ID: m.takeString(), Customer: m.takeString(), Cents: int(m.takeNumber())}}
	}
	if d.Layout == batchedOutputs {
		return d.itemsOf(r)
	}
	o, ok := d.parse(r)
	if !ok {
		return nil
	}
	if d.Layout == idInHeader {
		o.ID = string(r.Headers[0].Value)
	}
	return []order{o}
}

// A binaryMessage is written, or read, one field after the other.
type binaryMessage struct {
	encoding encoding
	data     []byte
	fields   byte // that have been written
}

// The wire types of Protobuf.
const (
	varintType = 0
	stringType = 2
)

func (m *binaryMessage) putNumber(n int64) { m.putVarint(varintType, n) }

func (m *binaryMessage) putString(text string) {
	m.putVarint(stringType, int64(len(text)))
	m.data = append(m.data, text...)
}

// putVarint begins a field. Avro has no tags, and its varints have a sign.
func (m *binaryMessage) putVarint(wireType byte, n int64) {
	m.fields++
	if m.encoding == avro {
		m.data = binary.AppendVarint(m.data, n)
	} else {
		m.data = binary.AppendUvarint(append(m.data, m.fields<<3|wireType), uint64(n))
	}
}

func (m *binaryMessage) takeNumber() int64 {
	if m.encoding == avro {
		n, size := binary.Varint(m.data)
		m.data = m.data[size:]
		return n
	}
	n, size := binary.Uvarint(m.data[1:])
	m.data = m.data[1+size:]
	return int64(n)
}

func (m *binaryMessage) takeString() string {
	size := m.takeNumber()
	text := string(m.data[:size])
	m.data = m.data[size:]
	return text
}
