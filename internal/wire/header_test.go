package wire

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCorrelationID(t *testing.T) {
	c := newTestServer(t, respondEmpty).connect()
	for _, id := range []int32{0, 1, -1, math.MaxInt32, math.MinInt32, 1, 1} {
		req := kmsg.NewPtrMetadataRequest()
		c.request(req, 12, id)
		c.receive(req.ResponseKind(), 12, id)
	}
}

func TestResponseHeader(t *testing.T) {
	eachServedVersion(t, func(t *testing.T, api API, v int16) {
		c := newTestServer(t, respondEmpty).connect()
		req := kmsg.RequestForKey(api.Key)
		c.request(req, v, 0x01020304)

		want := []byte{1, 2, 3, 4}
		// Clients send ApiVersions before they know the broker. They decode the response before
		// they know its version, so its header always has the oldest format.
		if v >= flexibleFrom[api.Key] && api.Name != "ApiVersions" {
			want = append(want, 0) // no tagged fields
		}
		resp := req.ResponseKind()
		want = resp.AppendTo(want)
		if got := c.read(); !bytes.Equal(got, want) {
			t.Errorf("got %x, want %x", got, want)
		}
	})
}

func TestClientID(t *testing.T) {
	id := func(s string) []byte { return append([]byte{byte(len(s) >> 8), byte(len(s))}, s...) }
	tests := []struct {
		name string
		id   []byte // as in the header
		want string
	}{
		{"null", []byte{0xff, 0xff}, ""},
		{"another negative length", []byte{0x80, 0}, ""},
		{"empty", id(""), ""},
		{"text", id("app"), "app"},
		{"any bytes", id("\xff\x00"), "\xff\x00"},
		{"longest", id(strings.Repeat("a", MaxClientID)), strings.Repeat("a", MaxClientID)},
		{"one byte too long", id(strings.Repeat("a", MaxClientID+1)), strings.Repeat("a", MaxClientID)},
		{"too long, with runes of two bytes", id(strings.Repeat("ä", MaxClientID)), strings.Repeat("ä", MaxClientID/2)},
		{"cut off within a rune", id("a" + strings.Repeat("ä", MaxClientID)), "a" + strings.Repeat("ä", MaxClientID/2-1)},
		{"32767 bytes", id(strings.Repeat("x", 1<<15-1)), strings.Repeat("x", MaxClientID)},
	}
	for _, tt := range tests {
		for _, v := range []int16{1, 12} { // without and with tagged fields in the header
			t.Run(fmt.Sprintf("%s, Metadata version %d", tt.name, v), func(t *testing.T) {
				var got []string
				s := newTestServer(t, func(ctx context.Context, req *Request) Reply {
					got = append(got, req.Client)
					return respondEmpty(ctx, req)
				})
				c := s.connect()
				req := kmsg.NewPtrMetadataRequest()
				req.SetVersion(v)
				header := append([]byte{0, 3, 0, byte(v), 0, 0, 0, 5}, tt.id...)
				if v >= 9 {
					header = append(header, 0) // no tagged fields
				}
				c.send(rawFrame(header, req.AppendTo(nil)))
				c.receive(req.ResponseKind(), v, 5)
				if diff := cmp.Diff([]string{tt.want}, got); diff != "" {
					t.Errorf("client ids (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestTaggedFieldsInHeader(t *testing.T) {
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		if body := req.Body.(*kmsg.MetadataRequest); !body.AllowAutoTopicCreation || body.Topics != nil {
			t.Errorf("the body was decoded as %+v", body)
		}
		return replyWith(req.Body.ResponseKind())
	})
	c := s.connect()
	req := kmsg.NewPtrMetadataRequest()
	req.SetVersion(12)
	req.AllowAutoTopicCreation = true
	tags := []byte{2, 7, 3, 'a', 'b', 'c', 9, 0}
	c.send(rawFrame(rawHeader(3, 12, 8), tags, req.AppendTo(nil)))
	c.receive(req.ResponseKind(), 12, 8)
}

// KIP-511: the response to an unknown version has version 0, which every client can read, and
// lists only ApiVersions. With a full list kgo would stay with version 0, and most clients
// give up if the connection is closed.
func TestUnsupportedApiVersions(t *testing.T) {
	tests := []struct {
		version int16
		body    []byte // after the client id
	}{
		{6, []byte{0, 4, 'k', 'g', 'o', 2, '1', 0, 0}},
		{6, nil},
		{99, nil},
		{99, []byte("an unknown format")},
		{math.MaxInt16, nil},
		{-1, nil},
		{math.MinInt16, []byte{0}},
	}
	for _, tt := range tests {
		t.Run(fmt.Sprintf("version %d with %d bytes", tt.version, len(tt.body)), func(t *testing.T) {
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				if req.Body.GetVersion() == tt.version {
					t.Errorf("the handler got %+v", req.Body)
				}
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(rawFrame(rawHeader(18, tt.version, 3), tt.body))
			got := kmsg.NewPtrApiVersionsResponse()
			c.receive(got, 0, 3)
			want := kmsg.NewPtrApiVersionsResponse()
			want.ErrorCode = kerr.UnsupportedVersion.Code
			want.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: 18, MinVersion: 0, MaxVersion: 5}}
			if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(kmsg.Tags{}), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("response (-want +got):\n%s", diff)
			}

			// The client tries again on the same connection.
			c.request(kmsg.NewPtrApiVersionsRequest(), 5, 4)
			c.receive(kmsg.NewPtrApiVersionsResponse(), 5, 4)
		})
	}
}

// For every API but ApiVersions, Kafka closes the connection. Produce 0 to 2 are advertised
// only because librdkafka does not compress otherwise.
func TestUnsupportedVersion(t *testing.T) {
	type test struct {
		key, version int16
		want         CloseReason
		detail       string // its beginning; TestUnserved has the remedies
	}
	tests := []test{
		{0, 0, ReasonUnknownVersion, "Produce v0 is not served (record formats before Kafka 0.11 "},
		{0, 1, ReasonUnknownVersion, "Produce v1 is not served (record formats before Kafka 0.11 "},
		{0, 2, ReasonUnknownVersion, "Produce v2 is not served (record formats before Kafka 0.11 "},
		{999, 0, ReasonUnknownAPI, "API key 999 is not served"},
		{-1, 0, ReasonUnknownAPI, "API key -1 is not served"},
		{80, 1, ReasonUnknownAPI, "AddRaftVoter is not served"},
		{7, 0, ReasonUnknownAPI, "ControlledShutdown is not served"},
	}
	for _, w := range wantAPIs {
		if w.name == "ApiVersions" {
			continue
		}
		for _, v := range []int16{w.max + 1, w.min - 1, -1, math.MaxInt16, math.MinInt16} {
			tests = append(tests, test{w.key, v, ReasonUnknownVersion, fmt.Sprintf("%s v%d is not served (", w.name, v)})
		}
	}
	for _, tt := range tests {
		t.Run(fmt.Sprintf("API key %d version %d", tt.key, tt.version), func(t *testing.T) {
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				t.Errorf("the handler got %+v", req.Body)
				return replyWith(req.Body.ResponseKind())
			})
			c := s.connect()
			c.send(rawFrame(rawHeader(tt.key, tt.version, 3), make([]byte, 40)))
			c.wantEOF()
			if got := s.closeEntry().ContextMap(); got["reason"] != tt.want.String() || !strings.HasPrefix(got["detail"].(string), tt.detail) {
				t.Errorf("logged %v, want reason %q and detail %q", got, tt.want, tt.detail)
			}
		})
	}
}
