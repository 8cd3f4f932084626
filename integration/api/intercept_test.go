package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// An intercepted broker has the topic orders with two partitions.
type intercepted struct {
	*kafkatest.Broker
	t    *testing.T
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// inEachMode runs a test with sockets, in virtual time, and in front of another broker.
func inEachMode(t *testing.T, name string, test func(t *testing.T, b intercepted)) {
	topic, dial := kafkatest.Topic("orders", 2), new(net.Dialer).DialContext
	t.Run(name+"/sockets", func(t *testing.T) { test(t, intercepted{runUnchecked(t, topic), t, dial}) })
	t.Run(name+"/virtual time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			b := runUnchecked(t, topic, kafkatest.InMemory())
			test(t, intercepted{b, t, b.Dial})
		})
	})
	t.Run(name+"/gateway", func(t *testing.T) {
		cluster := kafkatest.RunT(t, topic)
		test(t, intercepted{runUnchecked(t, fencepost.Upstream(cluster.Addr())), t, dial})
	})
}

// client returns a client that writes to partition 0.
func (b intercepted) client(options ...kgo.Opt) *kgo.Client {
	return newClient(b.t, b.Broker, append(options, kgo.Dialer(b.dial), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
}

func (b intercepted) wantStored(want int) {
	b.t.Helper()
	if records, err := b.Records("orders"); len(records) != want {
		b.t.Errorf("%d records are stored (%v), want %d", len(records), err, want)
	}
}

// on intercepts only the requests of one type.
func on[R kmsg.Request](b intercepted, f func(context.Context, *kafkatest.Call, R) (kmsg.Response, error)) (remove func()) {
	return b.Intercept(func(ctx context.Context, call *kafkatest.Call) (kmsg.Response, error) {
		if req, ok := call.Request.(R); ok {
			return f(ctx, call, req)
		}
		return call.Next()
	})
}

// onProduce intercepts the first Produce request.
func (b intercepted) onProduce(f func(*kafkatest.Call) (kmsg.Response, error)) {
	var seen atomic.Bool
	on(b, func(_ context.Context, call *kafkatest.Call, _ *kmsg.ProduceRequest) (kmsg.Response, error) {
		if seen.Swap(true) {
			return call.Next()
		}
		return f(call)
	})
}

func passOn(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) { return call.Next() }

// A rawClient sends requests as they are, and never retries.
type rawClient struct {
	net.Conn
	t *testing.T
}

func (b intercepted) connect() rawClient {
	c, err := b.dial(b.t.Context(), "tcp", b.Addr())
	noError(b.t, err)
	b.t.Cleanup(func() { c.Close() })
	return rawClient{c, b.t}
}

func (c rawClient) send(requests ...kmsg.Request) {
	c.t.Helper()
	var frames []byte
	for _, req := range requests {
		frames = append(frames, kmsg.NewRequestFormatter(kmsg.FormatterClientID("raw")).AppendRequest(nil, req, int32(req.Key()))...)
	}
	_, err := c.Write(frames)
	noError(c.t, err)
}

// receive fails the test unless the next response is for the API of req.
func (c rawClient) receive(req kmsg.Request) kmsg.Response {
	c.t.Helper()
	frame, err := readFrame(c)
	resp := req.ResponseKind()
	noError(c.t, err, wire.DecodeResponse(frame, int32(req.Key()), resp))
	return resp
}

func (c rawClient) ask(req kmsg.Request) kmsg.Response {
	c.t.Helper()
	c.send(req)
	return c.receive(req)
}

func (c rawClient) wantClosed() {
	c.t.Helper()
	if rest, _ := io.ReadAll(c); len(rest) > 0 {
		c.t.Errorf("got %d bytes, want a closed connection", len(rest))
	}
}

func (c rawClient) topicID() [16]byte {
	return c.ask(&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}).(*kmsg.MetadataResponse).Topics[0].TopicID
}

func rawProduce(acks int16, records []kmsg.Record) *kmsg.ProduceRequest {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: fixture.NewBatch(records)}}
	return &kmsg.ProduceRequest{Version: 9, Acks: acks, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: partitions}}}
}

// produceResult returns a response for partition 0, without a version or an id.
func produceResult(code int16) *kmsg.ProduceResponse {
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code}}}}}
}

func TestIntercept(t *testing.T) {
	inEachMode(t, "a function that only watches changes nothing", func(t *testing.T, b intercepted) {
		var calls atomic.Int32
		remove := on(b, func(_ context.Context, call *kafkatest.Call, _ *kmsg.ProduceRequest) (kmsg.Response, error) {
			if calls.Add(1); call.Node != 1 || call.Client != "shop" {
				t.Errorf("got broker %d and client %q, want 1 and shop", call.Node, call.Client)
			}
			return call.Next()
		})
		cl := b.client(kgo.ClientID("shop"))
		produce(t, cl, 0, 3)
		remove()
		remove()
		produce(t, cl, 3, 5)
		if calls.Load() != 3 {
			t.Errorf("got %d calls, want the 3 before remove", calls.Load())
		}
		b.CheckExactlyOnce(t, "orders")
	})
	inEachMode(t, "the first function is outermost", func(t *testing.T, b intercepted) {
		steps, refused := make(chan string, 4), errors.New("refused")
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			steps <- "first"
			call.Request.(*kmsg.ProduceRequest).Topics[0].Topic = "changed"
			_, err := call.Next()
			steps <- fmt.Sprint("first got ", err)
			return produceResult(kerr.InvalidRecord.Code), nil
		})
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			steps <- "second got " + call.Request.(*kmsg.ProduceRequest).Topics[0].Topic
			return nil, refused
		})
		code := wire.FirstError(b.connect().ask(rawProduce(-1, fixture.Values("a"))))
		if got := []string{<-steps, <-steps, <-steps}; !slices.Equal(got, []string{"first", "second got orders", "first got refused"}) || code != kerr.InvalidRecord.Code {
			t.Errorf("got the steps %q and error code %d", got, code)
		}
	})
	inEachMode(t, "an error closes the connection", func(t *testing.T, b intercepted) {
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, _ := call.Next()
			return resp, errors.New("lost")
		})
		produce(t, b.client(acks1...), 0, 1)
		wantVerdict(t, b.Broker, verdict.Duplicated, "Intercept")
		noError(t, b.Close())
	})
}

func TestInterceptLifetimes(t *testing.T) {
	inEachMode(t, "Next works once", func(t *testing.T, b intercepted) {
		kept := make(chan *kafkatest.Call, 1)
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, err := call.Next()
			if again, err := call.Next(); again != nil || err == nil {
				t.Errorf("the second Next returned %v and %v, want an error", again, err)
			}
			return resp, err
		})
		on(b, func(_ context.Context, call *kafkatest.Call, req *kmsg.ListGroupsRequest) (kmsg.Response, error) {
			kept <- call
			return req.ResponseKind(), nil
		})
		c := b.connect()
		c.ask(rawProduce(-1, fixture.Values("a")))
		b.wantStored(1)
		c.ask(&kmsg.ListGroupsRequest{})
		if _, err := (<-kept).Next(); err == nil {
			t.Error("Next works after the function has returned")
		}
	})
	t.Run("Reset keeps the functions", func(t *testing.T) {
		b := intercepted{kafkatest.RunT(t, kafkatest.Topic("orders", 1)), t, new(net.Dialer).DialContext}
		b.onProduce(func(*kafkatest.Call) (kmsg.Response, error) { return produceResult(0), nil })
		b.Reset()
		produce(t, b.client(), 0, 1)
		b.wantStored(0)
	})
}

func TestInterceptNoResponse(t *testing.T) {
	for name, test := range map[string]struct {
		rule   string
		f      func(*kafkatest.Call) (kmsg.Response, error)
		stored int // of two requests
	}{
		"nil without Next": {f: func(*kafkatest.Call) (kmsg.Response, error) { return nil, nil }},
		"a nil pointer":    {f: func(*kafkatest.Call) (kmsg.Response, error) { return (*kmsg.ProduceResponse)(nil), nil }},
		"nil after Next":   {f: func(call *kafkatest.Call) (kmsg.Response, error) { _, err := call.Next(); return nil, err }, stored: 2},
		"drop before":      {rule: "drop before produce", f: (*kafkatest.Call).Next},
		"drop after":       {rule: "drop after produce", f: (*kafkatest.Call).Next, stored: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1))
				b := intercepted{broker, t, broker.Dial}
				if test.rule != "" {
					noError(t, b.Fault(test.rule))
				}
				b.onProduce(test.f)
				c := b.connect()
				c.send(rawProduce(-1, fixture.Values("a")), rawProduce(-1, fixture.Values("b")))
				var isDone atomic.Bool
				go func() { c.Read(make([]byte, 1)); isDone.Store(true) }() // any result is wrong
				if synctest.Wait(); isDone.Load() {
					t.Error("the client got a response, or its connection was closed")
				}
				b.wantStored(test.stored)
			})
		})
	}
}

func TestInterceptFaults(t *testing.T) {
	inEachMode(t, "a rule's error is the response of Next", func(t *testing.T, b intercepted) {
		noError(t, b.Fault("error NOT_ENOUGH_REPLICAS before produce"))
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, err := call.Next()
			if code := wire.FirstError(resp); code != kerr.NotEnoughReplicas.Code {
				t.Errorf("Next returned error code %d and %v", code, err)
			}
			return resp, err
		})
		produce(t, b.client(), 0, 1)
		b.CheckExactlyOnce(t, "orders")
	})
	inEachMode(t, "a disconnect that is passed on", func(t *testing.T, b intercepted) {
		noError(t, b.Fault("disconnect after produce"))
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, err := call.Next()
			if resp != nil || err == nil {
				t.Errorf("Next returned %v and %v, want an error", resp, err)
			}
			return nil, fmt.Errorf("wrapped: %w", err)
		})
		produce(t, b.client(acks1...), 0, 1)
		wantVerdict(t, b.Broker, verdict.Duplicated, "disconnect after produce")
	})
	inEachMode(t, "a disconnect that is not passed on", func(t *testing.T, b intercepted) {
		noError(t, b.Fault("disconnect after produce"))
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			call.Next() // the case under test
			return produceResult(0), nil
		})
		produce(t, b.client(acks1...), 0, 2)
		b.CheckExactlyOnce(t, "orders")
	})
}

func TestInterceptAcks0(t *testing.T) {
	for name, f := range map[string]func(*kafkatest.Call) (kmsg.Response, error){
		"passed on": (*kafkatest.Call).Next,
		"with a response": func(call *kafkatest.Call) (kmsg.Response, error) {
			if resp, err := call.Next(); resp != nil || err != nil {
				t.Errorf("Next returned %v and %v, want nil and nil", resp, err)
			}
			return produceResult(0), nil
		},
	} {
		inEachMode(t, name, func(t *testing.T, b intercepted) {
			b.onProduce(f)
			c := b.connect()
			c.send(rawProduce(0, fixture.Values("a")))
			c.ask(&kmsg.ApiVersionsRequest{}) // its response is the first
			b.wantStored(1)
		})
	}
	inEachMode(t, "a rejected batch closes the connection", func(t *testing.T, b intercepted) {
		b.Intercept(passOn)
		c, req := b.connect(), rawProduce(0, fixture.Values("a"))
		req.Topics[0].Partitions[0].Partition = 7
		c.send(req)
		c.wantClosed()
	})
	inEachMode(t, "a client that closes at once", func(t *testing.T, b intercepted) {
		handled := make(chan struct{}, 50)
		b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
			defer func() { handled <- struct{}{} }()
			return call.Next()
		})
		c := b.connect()
		for i := range 50 {
			c.send(rawProduce(0, fixture.Values(fmt.Sprint(i))))
		}
		c.Close()
		for range 50 {
			<-handled
		}
		b.wantStored(50)
		b.CheckExactlyOnce(t, "orders")
	})
}

func TestInterceptVerdict(t *testing.T) {
	inEachMode(t, "an invented success", func(t *testing.T, b intercepted) {
		b.onProduce(func(*kafkatest.Call) (kmsg.Response, error) { return produceResult(0), nil })
		produce(t, b.client(), 0, 1)
		wantVerdict(t, b.Broker, verdict.FalselyAcknowledged, "Intercept")
		for _, f := range findingsOf(finalVerdict(t, b.Broker, kafkatest.Query{}), verdict.FalselyAcknowledged) {
			savedtext.Check(t, "", f.Text+"\n"+f.Advice)
		}
	})
	inEachMode(t, "a success in place of the broker's error", func(t *testing.T, b intercepted) {
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, err := call.Next()
			resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode = 0
			return resp, err
		})
		req := rawProduce(-1, fixture.Values("a"))
		req.Topics[0].Partitions[0].Records = fixture.NewBatch(fixture.Values("a"), fixture.WithTimestamp(1<<50)) // too far ahead
		b.connect().ask(req)
		savedtext.Check(t, "", wantVerdict(t, b.Broker, verdict.FalselyAcknowledged))
	})
	inEachMode(t, "an error in place of the broker's success", func(t *testing.T, b intercepted) {
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			resp, err := call.Next()
			resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode = kerr.InvalidRecord.Code
			return resp, err
		})
		if err := b.client().ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
			t.Errorf("the producer got %v, want INVALID_RECORD", err)
		}
		wantVerdict(t, b.Broker, verdict.Unconfirmed, "Intercept")
	})
}

func TestInterceptCopies(t *testing.T) {
	inEachMode(t, "requests and responses can be kept and changed", func(t *testing.T, b intercepted) {
		var mu sync.Mutex
		var requests []*kmsg.ProduceRequest
		var responses []*kmsg.ProduceResponse
		on(b, func(_ context.Context, call *kafkatest.Call, req *kmsg.ProduceRequest) (kmsg.Response, error) {
			req.Topics[0].Partitions[0].Partition = 7
			resp, err := call.Next()
			mu.Lock()
			defer mu.Unlock()
			requests, responses = append(requests, req), append(responses, resp.(*kmsg.ProduceResponse))
			return resp, err
		})
		produce(t, b.client(kgo.ProducerBatchCompression(kgo.NoCompression())), 0, 3)
		b.CheckExactlyOnce(t, "orders")
		mu.Lock()
		defer mu.Unlock()
		for i := range 3 {
			topic, result := requests[i].Topics[0], responses[i].Topics[0]
			if requests[i].Version < 13 || topic.Topic != "orders" || !bytes.Contains(topic.Partitions[0].Records, fmt.Appendf(nil, "order %d", i)) {
				t.Errorf("request %d is %+v, want version 13 with the topic's name and its own record", i, requests[i])
			}
			if result.Topic != "orders" || result.Partitions[0].BaseOffset != int64(i) {
				t.Errorf("response %d has %+v", i, result)
			}
		}
	})
	inEachMode(t, "a response gets its version and ids", func(t *testing.T, b intercepted) {
		shared := &kmsg.OffsetFetchResponse{Groups: []kmsg.OffsetFetchResponseGroup{{Group: "g", Topics: []kmsg.OffsetFetchResponseGroupTopic{{Topic: "orders"}}}}}
		on(b, func(context.Context, *kafkatest.Call, *kmsg.OffsetFetchRequest) (kmsg.Response, error) {
			return shared, nil
		})
		c := b.connect()
		ask := func(version int16) kmsg.OffsetFetchResponseGroupTopic { // for all topics, so the request has no id
			return c.ask(&kmsg.OffsetFetchRequest{Version: version, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g"}}}).(*kmsg.OffsetFetchResponse).Groups[0].Topics[0]
		}
		if byName, byID := ask(9), ask(10); byName.Topic != "orders" || byID.TopicID != c.topicID() {
			t.Errorf("got %+v in version 9 and %+v in version 10", byName, byID)
		}
		if shared.Version != 0 || shared.Groups[0].Topics[0].TopicID != [16]byte{} {
			t.Errorf("the function's response was changed: %+v", shared)
		}
	})
	inEachMode(t, "UNSUPPORTED_VERSION for ApiVersions has version 0", func(t *testing.T, b intercepted) {
		on(b, func(context.Context, *kafkatest.Call, *kmsg.ApiVersionsRequest) (kmsg.Response, error) {
			return &kmsg.ApiVersionsResponse{ErrorCode: kerr.UnsupportedVersion.Code, ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: 18, MaxVersion: 2}}}, nil
		})
		if resp := b.connect().ask(&kmsg.ApiVersionsRequest{Version: 3}).(*kmsg.ApiVersionsResponse); len(resp.ApiKeys) != 1 {
			t.Errorf("got %+v, want one API", resp)
		}
	})
}

func TestInterceptFetch(t *testing.T) {
	for _, changes := range []bool{false, true} {
		inEachMode(t, fmt.Sprint("changed ", changes), func(t *testing.T, b intercepted) {
			c := b.connect()
			for range 40 { // several segments, which the broker sends without a copy
				c.ask(rawProduce(-1, fixture.SizedRecords(4, 10_000)))
			}
			topic := kmsg.FetchRequestTopic{TopicID: c.topicID()}
			for n := range int32(2) {
				p := kmsg.NewFetchRequestTopicPartition()
				p.Partition, p.PartitionMaxBytes = n, 10<<20
				topic.Partitions = append(topic.Partitions, p)
			}
			req := kmsg.NewPtrFetchRequest()
			req.Version, req.SessionEpoch, req.Topics = 13, 0, []kmsg.FetchRequestTopic{topic}
			full := c.ask(req).(*kmsg.FetchResponse)
			want := full.Topics[0].Partitions[0].RecordBatches

			on(b, func(_ context.Context, call *kafkatest.Call, req *kmsg.FetchRequest) (kmsg.Response, error) {
				if len(req.Topics) != 1 || req.Topics[0].Topic != "orders" || len(req.Topics[0].Partitions) != 2 {
					t.Errorf("the function got the topics %+v, want both partitions of orders", req.Topics)
				}
				resp, err := call.Next()
				fetch := resp.(*kmsg.FetchResponse)
				if got := fetch.Topics[0].Partitions[0].RecordBatches; !bytes.Equal(got, want) {
					t.Errorf("the function got %d bytes of records, want %d", len(got), len(want))
				}
				if changes {
					fetch.ThrottleMillis = 5
				}
				return fetch, err
			})
			req.SessionID, req.SessionEpoch, req.Topics = full.SessionID, 1, nil
			resp := c.ask(req).(*kmsg.FetchResponse)
			if got := resp.Topics[0].Partitions; len(want) < 1_600_000 || len(got) != 1 || !bytes.Equal(got[0].RecordBatches, want) {
				t.Errorf("the client got %d partitions and %d bytes, want 1 and %d", len(got), len(got[0].RecordBatches), len(want))
			}
			if resp.SessionID != full.SessionID || (resp.ThrottleMillis == 5) != changes {
				t.Errorf("got session %d and throttle time %d, want session %d", resp.SessionID, resp.ThrottleMillis, full.SessionID)
			}
		})
	}
}

func TestInterceptSASL(t *testing.T) {
	b := intercepted{kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.TLS(), kafkatest.SASL("app", "secret")), t, nil}
	var produced atomic.Int32
	b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
		resp, err := call.Next()
		switch resp := resp.(type) {
		case *kmsg.ProduceResponse:
			produced.Add(1)
		case *kmsg.SASLAuthenticateResponse:
			resp.ErrorMessage = new("changed")
		}
		return resp, err
	})
	login := func(password string) *kgo.Client {
		return newClient(t, b.Broker, kgo.DialTLSConfig(b.TLSConfig()), kgo.SASL(plain.Auth{User: "app", Pass: password}.AsMechanism()))
	}
	produce(t, login("secret"), 0, 3)
	if err := login("wrong").Ping(t.Context()); !errors.Is(err, kerr.SaslAuthenticationFailed) || !strings.Contains(err.Error(), "changed") {
		t.Errorf("error %v with a wrong password, want SASL_AUTHENTICATION_FAILED with the function's message", err)
	}
	b.dial = b.Dial
	c := b.connect()
	c.send(rawProduce(-1, fixture.Values("a")))
	c.wantClosed()
	if produced.Load() != 3 {
		t.Errorf("the function got %d Produce requests, want the 3 of the authenticated client", produced.Load())
	}
}
