package fault

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/wire"
)

func TestHide(t *testing.T) {
	const rule = "hide after produce"
	first, second := letterBatch(7, 0, 0, "a"), letterBatch(7, 0, 1, "b")
	wantMetadata := func(t *testing.T, in *Injector, req *wire.Request, want string) {
		t.Helper()
		if got := describeResponse(in.Handle(t.Context(), req).Response); got != want {
			t.Errorf("Metadata has %q, want %q", got, want)
		}
	}
	t.Run("batches are rejected until the client asks", func(t *testing.T) {
		broker := newBroker()
		in := newInjector(t, broker, rule)
		wantMetadata(t, in, metadata("orders"), "orders:0")
		if got := fates(in, broker, first, second, second); got != "srr" {
			t.Errorf("got %s, want srr", got)
		}
		wantMetadata(t, in, withClient("another", metadata("orders")), "orders:0")
		wantMetadata(t, in, metadata("audit"), "audit:0")
		wantMetadata(t, in, metadata("orders", "audit"), "orders:3 audit:0")
		wantMetadata(t, in, metadata("orders"), "orders:0")
		if got := fates(in, broker, second); got != "s" {
			t.Errorf("got %s after the refresh, want s", got)
		}
	})
	t.Run("a client that does not ask", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			broker := newBroker()
			in := newInjector(t, broker, rule)
			got := fates(in, broker, first, second)
			<-time.After(maxProvocation + time.Millisecond)
			if got += fates(in, broker, second); got != "srs" {
				t.Errorf("got %s, want srs", got)
			}
			if r, _ := in.Reaction(rule); !r.AwaitsRefresh {
				t.Error("the reaction has a refresh")
			}
		})
	})
}

func TestUnknownTopic(t *testing.T) {
	orders := kmsg.MetadataResponseTopic{Topic: new("orders"), TopicID: [16]byte{1}}
	entry, isListed := unknownTopic(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{TopicID: orders.TopicID}}}, &orders)
	if diff := cmp.Diff([]any{true, kerr.UnknownTopicID.Code, (*string)(nil)}, []any{isListed, entry.ErrorCode, entry.Topic}); diff != "" {
		t.Errorf("asked for by its id (-want +got):\n%s", diff)
	}
	if _, isListed := unknownTopic(&kmsg.MetadataRequest{}, &orders); isListed {
		t.Error("a response with all topics lists it")
	}
}
