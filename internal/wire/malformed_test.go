package wire

import (
	"bytes"
	"context"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap/zapcore"
)

// A malformedInput is what a client sends on a new connection, and how that ends.
type malformedInput struct {
	name   string
	bytes  []byte
	closes bool // the client closes the connection afterwards
	want   CloseReason
	detail string // in the log
}

func malformedInputs() []malformedInput {
	length := func(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
	metadata := frameOf(kmsg.NewPtrMetadataRequest(), 9, 1)
	return []malformedInput{
		{"length -1", length(0xffffffff), false, ReasonFrameTooSmall,
			"invalid frame size -1: a request header alone has 10 bytes"},
		{"smallest length", length(1 << 31), false, ReasonFrameTooSmall,
			"invalid frame size -2147483648: a request header alone has 10 bytes"},
		{"length of 2 GB", length(1<<31 - 1), false, ReasonFrameTooLarge,
			"invalid frame size 2147483647: at most 104857600 bytes are allowed"},
		{"length 0", length(0), false, ReasonFrameTooSmall,
			"invalid frame size 0: a request header alone has 10 bytes"},
		{"frame of 9 bytes", rawFrame(make([]byte, 9)), false, ReasonFrameTooSmall,
			"invalid frame size 9: a request header alone has 10 bytes"},
		{"HTTP request", []byte("GET / HTTP/1.1\r\n\r\n"), false, ReasonFrameTooLarge,
			"invalid frame size 1195725856: at most 104857600 bytes are allowed"},
		{"TLS handshake", []byte{0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3}, false, ReasonUnexpectedTLS,
			"its first bytes are a TLS handshake"},
		{"Produce with one byte too many", append(length(MaxFrame+1), 0, 0), false, ReasonFrameTooLarge,
			"invalid frame size 104857601: at most 104857600 bytes are allowed"},
		{"Fetch with one byte too many", append(length(MaxSmallFrame+1), 0, 1), false, ReasonFrameTooLarge,
			"invalid frame size 1048577: at most 1048576 bytes are allowed for API key 1"},
		{"unknown API of 2 MB", append(length(2<<20), 0x7f, 0xff), false, ReasonFrameTooLarge,
			"invalid frame size 2097152: at most 1048576 bytes are allowed for API key 32767"},

		{"client id longer than the frame", rawFrame([]byte{0, 3, 0, 1, 0, 0, 0, 1, 0x7f, 0xff}), false, ReasonBadHeader,
			"the request header of Metadata is truncated"},
		{"no tagged fields in a flexible header", rawFrame(rawHeader(3, 12, 1)), false, ReasonBadHeader,
			"the tagged fields in the request header of Metadata are invalid"},
		{"more tagged fields than bytes", rawFrame(rawHeader(3, 12, 1), []byte{0xff, 0xff, 0xff, 0xff, 0x0f}), false, ReasonBadHeader,
			"the tagged fields in the request header of Metadata are invalid"},
		{"tagged field longer than the frame", rawFrame(rawHeader(3, 12, 1), []byte{1, 0, 0xff, 0xff, 0xff, 0xff, 0x07}), false, ReasonBadHeader,
			"the tagged fields in the request header of Metadata are invalid"},

		{"nothing", nil, true, ReasonClientClosed, "EOF"},
		{"half a length", []byte{0, 0}, true, ReasonReadFailed, "after 2 bytes of a request: EOF"},
		{"only a length", length(100), true, ReasonReadFailed, "after 4 bytes of a request: EOF"},
		{"half a request", metadata[:len(metadata)-5], true, ReasonReadFailed, "after 21 bytes of a request: unexpected EOF"},
	}
}

func TestMalformedInput(t *testing.T) {
	for _, tt := range malformedInputs() {
		t.Run(tt.name, func(t *testing.T) {
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				if req.Conn.ID != 1 {
					t.Errorf("the handler got %+v", req.Body)
				}
				return replyWith(req.Body.ResponseKind())
			})
			other, c := s.connect(), s.connect()
			c.Write(tt.bytes) // the server may close the connection before it has read everything
			if tt.closes {
				c.Close()
			} else {
				c.wantEOF()
			}
			e := s.closeEntry()
			if got := e.ContextMap(); got["reason"] != tt.want.String() || got["detail"] != tt.detail || got["connection"] != int64(2) {
				t.Errorf("logged %v, want connection 2, reason %q, detail %q", got, tt.want, tt.detail)
			}
			level := zapcore.InfoLevel
			if tt.want == ReasonClientClosed {
				level = zapcore.DebugLevel
			}
			if e.Level != level {
				t.Errorf("logged at level %v, want %v", e.Level, level)
			}
			other.request(kmsg.NewPtrMetadataRequest(), 9, 5)
			other.receive(kmsg.NewPtrMetadataResponse(), 9, 5)
		})
	}
}

func TestTruncatedBody(t *testing.T) {
	eachServedVersion(t, func(t *testing.T, api API, v int16) {
		req := filled(kmsg.RequestForKey(api.Key))
		frame := frameOf(req, v, 1)[lengthBytes:]
		for n := len(frame) - len(req.AppendTo(nil)); n < len(frame); n++ {
			if _, _, f := new(decoder).decode(frame[:n], reserveAll); f == nil || f.reason != ReasonBadBody {
				t.Errorf("%d of %d bytes: %+v, want %v", n, len(frame), f, ReasonBadBody)
			}
		}
	})
}

// A false count in a request must not make the decoder panic. Each position of the body is
// taken for a count.
func TestFalseCounts(t *testing.T) {
	eachServedVersion(t, func(t *testing.T, api API, v int16) {
		whole := frameOf(filled(kmsg.RequestForKey(api.Key)), v, 1)[4:]
		for _, count := range [][]byte{{0x7f, 0xff, 0xff, 0xff}, {0xff, 0xff, 0xff, 0x7f}, {0x80, 0, 0, 0}, {0xff, 0xff, 0xff, 0xff, 0x0f}, {0, 0, 0x7f, 0xff}} {
			for at := 8; at+len(count) <= len(whole); at++ {
				frame := bytes.Clone(whole)
				copy(frame[at:], count)
				if _, req, f := new(decoder).decode(frame, reserveAll); f == nil && req != nil {
					ErrorResponse(req, 1, "message").AppendTo(nil)
				}
			}
		}
	})
}

func TestMalformedProduce(t *testing.T) {
	head := func(version int16) []byte { // everything before the number of topics
		h := rawHeader(0, version, 1)
		if version >= 9 {
			return append(h, 0, 0 /* transactional id */, 0, 1, 0, 0, 0, 9)
		}
		return append(h, 0xff, 0xff, 0, 1, 0, 0, 0, 9)
	}
	const truncated = "the body is truncated, or a length in it is larger than the rest"
	topic := kbin.AppendString(nil, "t")
	tests := []struct {
		name   string
		frame  []byte
		detail string // in the log
	}{
		{"null topics", rawFrame(head(3), []byte{0xff, 0xff, 0xff, 0xff}), "Produce version 3: invalid number of topics -1: want 0 to 10000"},
		{"null compact topics", rawFrame(head(9), []byte{0}), "Produce version 9: invalid number of topics -1: want 0 to 10000"},
		{"more topics than bytes", rawFrame(head(3), []byte{0x7f, 0xff, 0xff, 0xff}, topic), "Produce version 3: " + truncated},
		{"more compact topics than bytes", rawFrame(head(9), []byte{0xff, 0xff, 0xff, 0xff, 0x07}, make([]byte, 20)), "Produce version 9: " + truncated},
		{"too many topics", rawFrame(head(3), []byte{0, 0, 0x27, 0x11}, make([]byte, 10_001)), "Produce version 3: invalid number of topics 10001: want 0 to 10000"},
		{"topic name too long", frameOf(produceTo(strings.Repeat("t", MaxTopicName+1), nil), 3, 1), "Produce version 3: a topic name has 1001 bytes: at most 1000 are allowed"},
		{"compact topic name too long", frameOf(produceTo(strings.Repeat("t", MaxTopicName+1), nil), 9, 1), "Produce version 9: a topic name has 1001 bytes: at most 1000 are allowed"},
		{"null partitions", rawFrame(head(3), []byte{0, 0, 0, 1}, topic, []byte{0xff, 0xff, 0xff, 0xff}), "Produce version 3: a list of partitions is null"},
		{"more partitions than bytes", rawFrame(head(3), []byte{0, 0, 0, 1}, topic, []byte{0x7f, 0xff, 0xff, 0xff}), "Produce version 3: " + truncated},
		{"too many partitions", frameOf(produceToPartitions(MaxPartitions+1), 3, 1), "Produce version 3: more than 100000 partitions"},
		{"more records than bytes", rawFrame(head(3), []byte{0, 0, 0, 1}, topic, []byte{0, 0, 0, 1}, make([]byte, 4), []byte{0x7f, 0, 0, 0}), "Produce version 3: " + truncated},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				t.Errorf("the handler got %+v", req.Body)
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(tt.frame)
			c.wantEOF()
			if got := s.closeEntry().ContextMap(); got["reason"] != ReasonBadBody.String() || got["detail"] != tt.detail {
				t.Errorf("logged %v, want reason %q and detail %q", got, ReasonBadBody, tt.detail)
			}
		})
	}
}
