package api

import (
	"context"
	"net"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestInterceptBlocks(t *testing.T) {
	inEachMode(t, "only its connection waits", func(t *testing.T, b intercepted) {
		const blocked = 2 * wire.MaxExpensiveRequests
		entered, release := make(chan struct{}), make(chan struct{})
		on(b, func(_ context.Context, call *kafkatest.Call, _ *kmsg.ListGroupsRequest) (kmsg.Response, error) {
			entered <- struct{}{}
			<-release
			return call.Next()
		})
		earlier, list, later := &kmsg.ApiVersionsRequest{}, &kmsg.ListGroupsRequest{}, rawProduce(-1, fixture.Values("a"))
		var clients []rawClient
		for range blocked {
			c := b.connect()
			c.send(earlier, list, later)
			c.receive(earlier)
			<-entered
			clients = append(clients, c)
		}
		b.connect().ask(&kmsg.MetadataRequest{Version: 12}) // for all topics, which is expensive, too
		b.wantStored(0)
		close(release)
		for _, c := range clients {
			c.receive(list)
			c.receive(later)
		}
		b.wantStored(blocked)
	})
	t.Run("the verdict names a function for which the client did not wait", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			broker := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1))
			b := intercepted{broker, t, broker.Dial}
			b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
				resp, err := call.Next()
				<-time.After(time.Minute)
				return resp, err
			})
			produce(t, b.client(acks1...), 0, 1)
			<-time.After(time.Minute)
			wantVerdict(t, broker, verdict.Duplicated, "Intercept")
		})
	})
}

func TestInterceptContext(t *testing.T) {
	for name, end := range map[string]func(intercepted, rawClient){
		"the client closes":  func(_ intercepted, c rawClient) { c.Close() },
		"the broker closes":  func(b intercepted, _ rawClient) { noError(b.t, b.Close()) },
		"the broker crashes": func(b intercepted, _ rawClient) { noError(b.t, b.CrashBroker(1, kafkatest.Crash{})) },
	} {
		for when, afterNext := range map[string]bool{" before Next": false, " after Next": true} {
			inEachMode(t, "the context ends when "+name+when, func(t *testing.T, b intercepted) {
				contexts := make(chan context.Context)
				b.Intercept(passOn)
				b.Intercept(func(ctx context.Context, call *kafkatest.Call) (kmsg.Response, error) {
					if afterNext {
						call.Next() // only the wait matters
					}
					contexts <- ctx
					<-ctx.Done()
					return nil, ctx.Err()
				})
				c := b.connect()
				c.send(&kmsg.ApiVersionsRequest{})
				ctx := <-contexts
				noError(t, ctx.Err())
				end(b, c)
				<-ctx.Done()
				c.wantClosed()
			})
		}
	}
	inEachMode(t, "Close does not wait for a function that ignores its context", func(t *testing.T, b intercepted) {
		entered, release, errs := make(chan struct{}), make(chan struct{}), make(chan error)
		b.onProduce(func(call *kafkatest.Call) (kmsg.Response, error) {
			close(entered)
			<-release
			resp, err := call.Next()
			errs <- err
			return resp, err
		})
		c := b.connect()
		c.send(rawProduce(-1, fixture.Values("a")))
		<-entered
		noError(t, b.Close())
		c.wantClosed()
		if close(release); <-errs == nil {
			t.Error("Next works after Close")
		}
	})
}

func TestInterceptMistakes(t *testing.T) {
	for name, test := range map[string]struct {
		f    func(*kafkatest.Call) (kmsg.Response, error)
		want string
	}{
		"a panic":            {func(*kafkatest.Call) (kmsg.Response, error) { panic("oops") }, "panicked at Produce: oops\ngoroutine "},
		"a panic after Next": {func(c *kafkatest.Call) (kmsg.Response, error) { _, err := c.Next(); panic(err.Error()) }, "nil pointer"},
		"the wrong type": {
			func(*kafkatest.Call) (kmsg.Response, error) { return &kmsg.FetchResponse{}, nil }, "returned a *kmsg.FetchResponse: want a *kmsg.ProduceResponse",
		},
	} {
		inEachMode(t, name, func(t *testing.T, b intercepted) {
			b.onProduce(test.f)
			c := b.connect()
			c.send(rawProduce(-1, fixture.Values("a")))
			c.wantClosed()
			b.connect().ask(rawProduce(-1, fixture.Values("b")))
			if err := b.Close(); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Close returned %v, want %q", err, test.want)
			}
		})
	}
	inEachMode(t, "t.FailNow", func(t *testing.T, b intercepted) {
		b.Intercept(passOn)
		b.onProduce(func(*kafkatest.Call) (kmsg.Response, error) {
			runtime.Goexit() // as FailNow does
			return nil, nil
		})
		c := b.connect()
		c.send(rawProduce(-1, fixture.Values("a")))
		c.wantClosed()
		noError(t, b.Close())
	})
	t.Run("a panic fails the test of RunT", func(t *testing.T) {
		var f fakeT
		b := intercepted{kafkatest.RunT(&f), t, new(net.Dialer).DialContext}
		b.onProduce(func(*kafkatest.Call) (kmsg.Response, error) { panic("oops") })
		c := b.connect()
		c.send(rawProduce(-1, fixture.Values("a")))
		c.wantClosed()
		f.end()
		f.wantError(t, "oops")
	})
}
