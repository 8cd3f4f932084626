package fault

import (
	"context"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var acknowledging = []kmsg.ShareFetchRequestTopic{{Partitions: []kmsg.ShareFetchRequestTopicPartition{
	{AcknowledgementBatches: make([]kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch, 1)},
}}}

func TestRuleForAcknowledgements(t *testing.T) {
	next := wire.HandlerFunc(func(_ context.Context, req *wire.Request) wire.Reply { return sent(req.Body.ResponseKind()) })
	s := newInjector(t, next, "disconnect before share_acknowledge group=g times=all")
	for _, c := range []struct {
		body  kmsg.Request
		fires bool
	}{
		{&kmsg.ShareAcknowledgeRequest{GroupID: new("g")}, true},
		{&kmsg.ShareFetchRequest{GroupID: new("g"), Topics: acknowledging}, true},
		{&kmsg.ShareFetchRequest{GroupID: new("g")}, false},
		{&kmsg.ShareFetchRequest{GroupID: new("other"), Topics: acknowledging}, false},
	} {
		if fired := s.Handle(t.Context(), request(c.body)).Fired; (fired != nil) != c.fires {
			t.Errorf("%+v: fired %v", c.body, fired)
		}
	}
	for _, text := range []string{"drop before share_fetch topic=t", "move before share_acknowledge"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q is accepted, although it cannot work", text)
		}
	}
}

// A kill has to come right after the acknowledgements, and not after the wait for more records.
func TestRuleAfterAcknowledgementsEndsTheWait(t *testing.T) {
	var waits []int32
	next := wire.HandlerFunc(func(_ context.Context, req *wire.Request) wire.Reply {
		waits = append(waits, req.Body.(*kmsg.ShareFetchRequest).MaxWaitMillis)
		return sent(req.Body.ResponseKind())
	})
	s := newInjector(t, next, "disconnect after share_acknowledge")
	for _, topics := range [][]kmsg.ShareFetchRequestTopic{nil, acknowledging, acknowledging} {
		s.Handle(t.Context(), request(&kmsg.ShareFetchRequest{GroupID: new("g"), MaxWaitMillis: 500, Topics: topics}))
	}
	if want := []int32{500, 0, 500}; !slices.Equal(waits, want) {
		t.Errorf("the broker may wait %v ms, want %v", waits, want)
	}
}
