package fault

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

func TestPause(t *testing.T) {
	for rule, handledBefore := range map[string]int{"pause 10s before produce": 0, "pause 10s after produce": 1} {
		t.Run(rule, func(t *testing.T) {
			broker := newBroker()
			in := New(42, broker)
			var pauses []time.Duration
			in.Pause = func(d time.Duration) {
				if pauses = append(pauses, d); len(broker.received) != handledBefore {
					t.Errorf("the broker has handled %d requests", len(broker.received))
				}
			}
			add(t, in, rule)
			reply := in.Handle(t.Context(), produce(batchOf("orders", 0)))
			if reply.Action != wire.Respond || reply.Response == nil || len(broker.received) != 1 || !slices.Equal(describeFirings(reply), []string{rule}) {
				t.Errorf("got %+v after %q", reply, broker.received)
			}
			if !slices.Equal(pauses, []time.Duration{10 * time.Second}) {
				t.Errorf("the pauses are %v", pauses)
			}
		})
	}
}

func TestPauseWithoutProgram(t *testing.T) {
	in := New(42, newBroker())
	in.Kill = func() {}
	rule, _ := Parse("pause 1s after fetch")
	if _, err := in.Add(rule); !errors.Is(err, ErrNoProgram) || !strings.Contains(err.Error(), "OnPause") {
		t.Errorf("got %v", err)
	}
}

// A fixedResponse is a broker that always returns the same.
type fixedResponse struct{ kmsg.Response }

func (f *fixedResponse) Handle(context.Context, *wire.Request) wire.Reply { return sent(f.Response) }

func TestPauseAfterFetchWaitsForRecords(t *testing.T) {
	for api, c := range map[string]struct {
		req     *wire.Request
		records kmsg.Response
	}{
		"fetch": {fetch("orders", 0), &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
			{Partitions: []kmsg.FetchResponseTopicPartition{{}, {RecordBatches: []byte{1}}}}}}},
		"share_fetch": {request(kmsg.NewPtrShareFetchRequest()), &kmsg.ShareFetchResponse{Topics: []kmsg.ShareFetchResponseTopic{
			{Partitions: []kmsg.ShareFetchResponseTopicPartition{{AcquiredRecords: make([]kmsg.ShareFetchResponseTopicPartitionAcquiredRecord, 1)}}}}}},
	} {
		t.Run(api, func(t *testing.T) {
			broker, pauses := &fixedResponse{wire.ErrorResponse(c.req.Body, 0, "")}, 0
			in := New(42, broker)
			in.Pause = func(time.Duration) { pauses++ }
			add(t, in, "pause 1s after "+api)
			in.Handle(t.Context(), c.req)
			if got := in.Status()[0].NearMiss; pauses > 0 || got != "matched 1 "+api+" request, but none returned records" {
				t.Errorf("%d pauses, and the near miss %q", pauses, got)
			}
			broker.Response = c.records
			if in.Handle(t.Context(), c.req); pauses != 1 {
				t.Errorf("%d pauses after records", pauses)
			}
		})
	}
}
