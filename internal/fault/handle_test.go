package fault

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// An outcome is what happened to a request.
type outcome struct {
	Received []string // the requests that reached the broker
	Result   string   // the broker's own response
	Response string
	Action   string
	Fired    []string
}

func handle(s *Injector, broker *fakeBroker, req *wire.Request) outcome {
	before := len(broker.received)
	reply := s.Handle(context.Background(), req)
	return outcome{broker.received[before:], describeResponse(reply.Result), describeResponse(reply.Response), describeAction(reply), describeFirings(reply)}
}

func check(t *testing.T, what string, got, want outcome) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// TestActions tests every action before and after requests of four different APIs.
func TestActions(t *testing.T) {
	apis := []struct {
		name     string
		req      func() *wire.Request
		received string // what the broker receives
		response string // its response
		errors   string // a response with error 42 everywhere
	}{
		{"produce", func() *wire.Request { return produce(batchOf("orders", 0)) }, "Produce orders-0", "orders-0:0@0", "orders-0:42@-1"},
		{"init_producer_id", func() *wire.Request { return initProducer(-1) }, "InitProducerID", "0", "42"},
		{"metadata", func() *wire.Request { return metadata("orders") }, "Metadata orders--1", "orders:0", "42 orders:42"},
		{"fetch", func() *wire.Request { return fetch("orders", 5) }, "Fetch orders-0", "orders-0:0", "42 orders-0:42"},
	}
	for _, api := range apis {
		cells := []struct {
			action, phase           string
			received                bool
			result, response, reply string
		}{
			{"drop", "before", false, "nothing", "nothing", "drop all"},
			{"drop", "after", true, api.response, "nothing", "drop responses"},
			{"disconnect", "before", false, "nothing", "nothing", "disconnect: a fault rule disconnected it"},
			{"disconnect", "after", true, api.response, "nothing", "disconnect: a fault rule disconnected it"},
			{"error INVALID_REQUEST", "before", false, "nothing", api.errors, "respond"},
			{"error INVALID_REQUEST", "after", true, api.response, api.errors, "respond"},
			{"throttle 1s", "after", true, api.response, api.response, "respond"},
			{"delay 1s", "before", true, api.response, api.response, "respond"},
			{"delay 1s", "after", true, api.response, api.response, "respond"},
		}
		for _, cell := range cells {
			text := cell.action + " " + cell.phase + " " + api.name
			t.Run(text, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					broker := newBroker()
					s := newInjector(t, broker, text)
					want := outcome{Result: cell.result, Response: cell.response, Action: cell.reply, Fired: []string{text}}
					if cell.received {
						want.Received = []string{api.received}
					}
					check(t, "the request that fires it", handle(s, broker, api.req()), want)
					check(t, "any other request", handle(s, broker, apiVersions()), outcome{[]string{"ApiVersions"}, "0", "0", "respond", nil})
				})
			})
		}
	}
}

func TestErrorMessage(t *testing.T) {
	s := newInjector(t, newBroker(), "error 42 before produce")
	reply := s.Handle(t.Context(), produce(batchOf("orders", 0)))
	message := reply.Response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorMessage
	if want := "fault: error INVALID_REQUEST before produce"; message == nil || *message != want {
		t.Errorf("got %v, want %s", message, want)
	}
}

func TestPartialMatch(t *testing.T) {
	two := func() *wire.Request { return produce(batchOf("audit", 0), batchOf("orders", 0), batchOf("orders", 1)) }
	all := "audit-0:0@0 orders-0:0@0 orders-1:0@0"
	tests := []struct {
		name  string
		rules []string
		req   *wire.Request
		want  outcome
	}{
		{
			"an error before rejects the partitions that match and passes on the rest",
			[]string{"error 42 before produce topic=orders partition=1"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0"}, Result: "audit-0:0@0 orders-0:0@0",
				Response: "audit-0:0@0 orders-0:0@0 orders-1:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST before produce topic=orders partition=1 on orders-1"},
			},
		},
		{
			"an error after changes the response for the partitions that match",
			[]string{"error 42 after produce topic=orders partition=1"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0 orders-1"}, Result: all,
				Response: "audit-0:0@0 orders-0:0@0 orders-1:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST after produce topic=orders partition=1 on orders-1"},
			},
		},
		{
			"an error before that matches everything does not reach the broker",
			[]string{"error 42 before produce topic=*"}, two(),
			outcome{
				Result: "nothing", Response: "audit-0:42@-1 orders-0:42@-1 orders-1:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST before produce topic=* on audit-0 on orders-0 on orders-1"},
			},
		},
		{
			"an error after that matches everything replaces the response",
			[]string{"error 42 after produce topic=*"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0 orders-1"}, Result: all,
				Response: "audit-0:42@-1 orders-0:42@-1 orders-1:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST after produce topic=* on audit-0 on orders-0 on orders-1"},
			},
		},
		{
			"rules after still apply to the rest",
			[]string{"error 42 before produce partition=1", "error 41 after produce topic=orders"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0"}, Result: "audit-0:0@0 orders-0:0@0",
				Response: "audit-0:0@0 orders-0:41@-1 orders-1:42@-1", Action: "respond",
				Fired: []string{
					"error INVALID_REQUEST before produce partition=1 on orders-1",
					"error NOT_CONTROLLER after produce topic=orders on orders-0",
				},
			},
		},
		{
			"a disconnect after wins over an error before",
			[]string{"error 42 before produce partition=1", "disconnect after produce"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0"}, Result: "audit-0:0@0 orders-0:0@0",
				Response: "nothing", Action: "disconnect: a fault rule disconnected it",
				Fired: []string{"error INVALID_REQUEST before produce partition=1 on orders-1", "disconnect after produce"},
			},
		},
		{
			"rules after do not apply if the broker was not reached",
			[]string{"error 42 before produce", "drop after produce"}, two(),
			outcome{
				Result: "nothing", Response: "audit-0:42@-1 orders-0:42@-1 orders-1:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST before produce"},
			},
		},
		{
			"all conditions must match the same batch",
			[]string{"error 42 before produce topic=audit partition=1"}, two(),
			outcome{[]string{"Produce audit-0 orders-0 orders-1"}, all, all, "respond", nil},
		},
		{
			"the offset selects the batch that was appended there",
			[]string{"error 42 after produce offset=0 partition=0"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0 orders-1"}, Result: all,
				Response: "orders-1:0@0 orders-0:42@-1 audit-0:42@-1", Action: "respond",
				Fired: []string{"error INVALID_REQUEST after produce partition=0 offset=0 on audit-0 on orders-0"},
			},
		},
		{
			"a disconnect applies to the whole request",
			[]string{"disconnect after produce partition=1"}, two(),
			outcome{
				Received: []string{"Produce audit-0 orders-0 orders-1"}, Result: all, Response: "nothing",
				Action: "disconnect: a fault rule disconnected it", Fired: []string{"disconnect after produce partition=1"},
			},
		},
		{
			"part of a fetch",
			[]string{"error 1 before fetch offset=10..20"}, fetch("orders", 5, 15, 25),
			outcome{
				Received: []string{"Fetch orders-0 orders-2"}, Result: "orders-0:0 orders-2:0",
				Response: "orders-0:0 orders-2:0 orders-1:1", Action: "respond",
				Fired: []string{"error OFFSET_OUT_OF_RANGE before fetch offset=10..20 on orders-1"},
			},
		},
		{
			"a rule about partitions sets no top-level error",
			[]string{"error 6 before fetch topic=orders"}, fetch("orders", 5),
			outcome{
				Result: "nothing", Response: "orders-0:6", Action: "respond",
				Fired: []string{"error NOT_LEADER_OR_FOLLOWER before fetch topic=orders on orders-0"},
			},
		},
		{
			"topics without partitions",
			[]string{"error 3 after metadata topic=orders"}, metadata("audit", "orders"),
			outcome{
				Received: []string{"Metadata audit--1 orders--1"}, Result: "audit:0 orders:0", Response: "audit:0 orders:3", Action: "respond",
				Fired: []string{"error UNKNOWN_TOPIC_OR_PARTITION after metadata topic=orders on orders--1"},
			},
		},
		{
			"a producer in a request without topics applies to all of it",
			[]string{"error 90 before init_producer_id producer=7"}, initProducer(7),
			outcome{
				Result: "nothing", Response: "90", Action: "respond",
				Fired: []string{"error PRODUCER_FENCED before init_producer_id producer=7"},
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			broker := newBroker()
			check(t, strings.Join(test.rules, "; "), handle(newInjector(t, broker, test.rules...), broker, test.req), test.want)
		})
	}
}

func TestPartialMatchKeepsTopLevelFields(t *testing.T) {
	s := newInjector(t, newBroker(), "error 3 before metadata topic=orders")
	reply := s.Handle(t.Context(), metadata("audit", "orders"))
	if resp := reply.Response.(*kmsg.MetadataResponse); len(resp.Brokers) != 1 || resp.ErrorCode != 0 {
		t.Errorf("%d brokers, error %d", len(resp.Brokers), resp.ErrorCode)
	}
}

func TestAcks0(t *testing.T) {
	two := func() *wire.Request { return acks0(produce(batchOf("orders", 0), batchOf("orders", 1))) }
	both, done := "Produce orders-0 orders-1", "orders-0:0@0 orders-1:0@0"
	rejected := "disconnect: a batch sent with acks=0 was rejected"
	tests := []struct {
		name, rule string
		want       outcome
	}{
		{"no rule", "drop before metadata", outcome{[]string{both}, done, "nothing", "no response", nil}},
		{"drop after works", "drop after produce",
			outcome{[]string{both}, done, "nothing", "drop responses", []string{"drop after produce"}}},
		{"disconnect after works", "disconnect after produce",
			outcome{[]string{both}, done, "nothing", "disconnect: a fault rule disconnected it", []string{"disconnect after produce"}}},
		{"delay after works", "delay 1s after produce",
			outcome{[]string{both}, done, "nothing", "no response", []string{"delay 1s after produce"}}},
		{"an error before disconnects", "error 42 before produce",
			outcome{nil, "nothing", "nothing", rejected, []string{"error INVALID_REQUEST before produce"}}},
		{"an error before a part disconnects too, and the rest is handled", "error 42 before produce partition=1",
			outcome{[]string{"Produce orders-0"}, "orders-0:0@0", "nothing", rejected,
				[]string{"error INVALID_REQUEST before produce partition=1 on orders-1"}}},
		{"an error after has no effect", "error 42 after produce", outcome{[]string{both}, done, "nothing", "no response", nil}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := newBroker()
				s := newInjector(t, broker, test.rule)
				check(t, test.rule, handle(s, broker, two()), test.want)
				st := s.Status()[0]
				noEffect := strings.HasPrefix(test.rule, "error") && strings.Contains(test.rule, "after")
				if (st.NoEffect == 1) != noEffect || st.Fired != len(test.want.Fired) {
					t.Errorf("no effect %d, fired %d", st.NoEffect, st.Fired)
				}
			})
		})
	}
}

func TestErrorWithoutResponse(t *testing.T) {
	broker := newBroker()
	s := newInjector(t, broker, "error 42 after produce", "disconnect after produce")
	got := handle(s, broker, acks0(produce(batchOf("orders", 0))))
	check(t, "with acks=0", got, outcome{[]string{"Produce orders-0"}, "orders-0:0@0", "nothing",
		"disconnect: a fault rule disconnected it", []string{"disconnect after produce"}})
	got = handle(s, broker, produce(batchOf("orders", 0)))
	check(t, "with acks=all", got, outcome{[]string{"Produce orders-0"}, "orders-0:0@3", "orders-0:42@-1", "respond",
		[]string{"error INVALID_REQUEST after produce"}})
}

func TestBrokerDisconnects(t *testing.T) {
	closing := wire.HandlerFunc(func(context.Context, *wire.Request) wire.Reply {
		return wire.Reply{Action: wire.Disconnect, Reason: wire.ReasonAcks0Error}
	})
	for rule, want := range map[string]string{
		"delay 1ns after produce":             "disconnect: a batch sent with acks=0 was rejected",
		"disconnect after produce":            "disconnect: a fault rule disconnected it",
		"drop after produce":                  "drop responses",
		"error 42 after produce":              "disconnect: a batch sent with acks=0 was rejected",
		"error 42 before produce partition=1": "disconnect: a batch sent with acks=0 was rejected",
	} {
		s := newInjector(t, closing, rule)
		reply := s.Handle(t.Context(), produce(batchOf("orders", 0), batchOf("orders", 1)))
		if got := describeAction(reply); got != want || reply.Response != nil {
			t.Errorf("%s: %s, response %s; want %s", rule, got, describeResponse(reply.Response), want)
		}
		for _, st := range s.Unfired() {
			if want := "matched 1 produce request without a response to change, because of acks=0 or an earlier drop"; st.NearMiss != want {
				t.Errorf("%s: %s", rule, st.NearMiss)
			}
		}
	}
}

func TestDropWithErrorAndAcks0(t *testing.T) {
	broker := newBroker()
	s := newInjector(t, broker, "error 42 before produce partition=1", "drop after produce")
	got := handle(s, broker, acks0(produce(batchOf("orders", 0), batchOf("orders", 1))))
	check(t, "with acks=0", got, outcome{[]string{"Produce orders-0"}, "orders-0:0@0", "nothing", "drop responses",
		[]string{"error INVALID_REQUEST before produce partition=1 on orders-1", "drop after produce"}})
}

func TestTwoInjectors(t *testing.T) {
	broker := newBroker()
	inner := newInjector(t, broker, "delay 1ns before produce", "delay 2ns after produce")
	outer := newInjector(t, inner, "delay 3ns before produce", "disconnect after produce")
	got := handle(outer, broker, produce(batchOf("orders", 0)))
	check(t, "both inject", got, outcome{[]string{"Produce orders-0"}, "orders-0:0@0", "nothing",
		"disconnect: a fault rule disconnected it",
		[]string{"delay 3ns before produce", "delay 1ns before produce", "delay 2ns after produce", "disconnect after produce"}})
}

func TestInternalRequest(t *testing.T) {
	broker := newBroker()
	s := newInjector(t, broker, "disconnect before fetch times=all")
	req := fetch("orders", 0)
	req.Mode = wire.Internal
	check(t, "internal", handle(s, broker, req), outcome{[]string{"Fetch orders-0"}, "orders-0:0", "orders-0:0", "respond", nil})
	if st := s.Status()[0]; st.Seen != 0 {
		t.Errorf("it was counted: %+v", st)
	}
}

func TestFiringHasName(t *testing.T) {
	s := newInjector(t, newBroker(), "drop after produce name=lost-ack")
	reply := s.Handle(t.Context(), produce(batchOf("orders", 0)))
	want := []wire.Firing{{Rule: "drop after produce name=lost-ack", Name: "lost-ack", After: true}}
	if diff := cmp.Diff(want, reply.Fired); diff != "" {
		t.Error(diff)
	}
}

func TestRequestIsNotModified(t *testing.T) {
	s := newInjector(t, newBroker(), "error 42 before produce partition=1", "error 41 after produce partition=0")
	req := produce(batchOf("orders", 0), batchOf("orders", 1))
	s.Handle(t.Context(), req)
	if got := describeRequest(req); got != "Produce orders-0 orders-1" {
		t.Error(got)
	}
}

// waited returns how long f takes on the fake clock of synctest.
func waited(f func()) time.Duration {
	start := time.Now()
	f()
	return time.Since(start)
}

func TestDelay(t *testing.T) {
	for rule, want := range map[string]outcome{
		"delay 2s before produce":             {[]string{"Produce orders-0"}, "orders-0:0@0", "orders-0:0@0", "respond", nil},
		"delay 2s after produce":              {[]string{"Produce orders-0"}, "orders-0:0@0", "orders-0:0@0", "respond", nil},
		"delay 2s, drop before produce":       {nil, "nothing", "nothing", "drop all", nil},
		"delay 2s, drop after produce":        {[]string{"Produce orders-0"}, "orders-0:0@0", "nothing", "drop responses", nil},
		"delay 2s, disconnect before produce": {nil, "nothing", "nothing", "disconnect: a fault rule disconnected it", nil},
		"delay 2s, disconnect after produce": {[]string{"Produce orders-0"}, "orders-0:0@0", "nothing",
			"disconnect: a fault rule disconnected it", nil},
		"delay 2s, error INVALID_REQUEST before produce": {nil, "nothing", "orders-0:42@-1", "respond", nil},
		"delay 2s, error INVALID_REQUEST after produce":  {[]string{"Produce orders-0"}, "orders-0:0@0", "orders-0:42@-1", "respond", nil},
	} {
		t.Run(rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := newBroker()
				s := newInjector(t, broker, rule)
				want.Fired = []string{rule}
				took := waited(func() { check(t, rule, handle(s, broker, produce(batchOf("orders", 0))), want) })
				if took != 2*time.Second {
					t.Errorf("it took %s", took)
				}
			})
		})
	}
}

func TestDelayPhase(t *testing.T) {
	for rule, want := range map[string]time.Duration{"delay 2s before produce": 2 * time.Second, "delay 2s after produce": 0} {
		synctest.Test(t, func(t *testing.T) {
			broker := newBroker()
			start := time.Now()
			var worked time.Duration
			broker.during = func() { worked = time.Since(start) }
			newInjector(t, broker, rule).Handle(t.Context(), produce(batchOf("orders", 0)))
			if worked != want {
				t.Errorf("%s: it was done after %s", rule, worked)
			}
		})
	}
}

func TestDelayDuringShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		broker := newBroker()
		s := newInjector(t, broker, "delay 1h before produce")
		var reply wire.Reply
		took := waited(func() { reply = s.Handle(ctx, produce(batchOf("orders", 0))) })
		if took != time.Second || len(broker.received) != 0 {
			t.Errorf("it took %s, received %v", took, broker.received)
		}
		if reply.Action != wire.Disconnect || reply.Reason != wire.ReasonShutdown || len(reply.Fired) != 1 {
			t.Errorf("the reply is %+v", reply)
		}
	})
}

func TestSuspendDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := newBroker()
		s := newInjector(t, broker, "delay 1h before produce times=all")
		send := func() { s.Handle(t.Context(), produce(batchOf("orders", 0))) }
		var held sync.WaitGroup
		held.Go(send)
		synctest.Wait()
		var resume, also func()
		took := waited(func() {
			resume, also = s.SuspendDelays(), s.SuspendDelays()
			held.Wait()
			send()
			also()
			send()
		})
		if took != 0 || len(broker.received) != 3 {
			t.Errorf("%d requests were handled after %s, want 3 at once", len(broker.received), took)
		}
		resume()
		if took := waited(send); took != time.Hour {
			t.Errorf("a later delay took %s", took)
		}
	})
}

func TestDelayBlocksOnlyItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newInjector(t, newBroker(), "delay 1h before produce", "delay 2h after produce")
		var held sync.WaitGroup
		for range 2 {
			held.Go(func() { s.Handle(t.Context(), produce(batchOf("orders", 0))) })
			synctest.Wait()
		}
		took := waited(func() {
			s.Handle(t.Context(), produce(batchOf("orders", 0)))
			s.Status()
			add(t, s, "drop after metadata")
		})
		if took != 0 {
			t.Errorf("it took %s", took)
		}
		if more := waited(held.Wait); more != 2*time.Hour {
			t.Errorf("the others took %s", more)
		}
	})
}

func TestNoLockWhileBrokerHandles(t *testing.T) {
	broker := newBroker()
	s := newInjector(t, broker, "delay 1ns before produce", "drop after produce")
	broker.during = func() { s.Status(); s.Reset() } // would deadlock if a lock were held
	s.Handle(t.Context(), produce(batchOf("orders", 0)))
}
