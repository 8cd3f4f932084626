package api

import (
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestInterceptSomeAPIs(t *testing.T) {
	inEachMode(t, "only Produce", func(t *testing.T, b intercepted) {
		got := make(chan kmsg.Key, 100)
		b.Intercept(func(_ context.Context, call *kafkatest.Call) (kmsg.Response, error) {
			got <- kmsg.Key(call.Request.Key())
			return call.Next()
		}, kmsg.Produce, kmsg.Heartbeat)
		if err := b.client().ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if len(got) != 1 || <-got != kmsg.Produce {
			t.Error("the function has not got exactly one request, the Produce")
		}
	})
}

func TestInterceptInventsTopic(t *testing.T) {
	inEachMode(t, "in Metadata", func(t *testing.T, b intercepted) {
		on(b, func(context.Context, *kafkatest.Call, *kmsg.MetadataRequest) (kmsg.Response, error) {
			return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{
				{Topic: new("invented")}, {Topic: new("other")}, {Topic: new("unknown"), ErrorCode: kerr.UnknownTopicOrPartition.Code},
			}}, nil
		})
		on(b, func(_ context.Context, _ *kafkatest.Call, req *kmsg.ProduceRequest) (kmsg.Response, error) {
			return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: req.Topics[0].Topic}}}, nil
		})
		conn := b.connect()
		ask := func() []kmsg.MetadataResponseTopic {
			return conn.ask(&kmsg.MetadataRequest{Version: 12}).(*kmsg.MetadataResponse).Topics
		}
		topics, none := ask(), [16]byte{}
		id := topics[0].TopicID
		if id == none || id == topics[1].TopicID || id != ask()[0].TopicID {
			t.Errorf("got the id %x, want one that is its own and stays", id)
		}
		if topics[2].TopicID != none {
			t.Errorf("a topic with an error has the id %x", topics[2].TopicID)
		}
		produce := &kmsg.ProduceRequest{Version: 13, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{TopicID: id}}}
		if got := conn.ask(produce).(*kmsg.ProduceResponse).Topics[0].TopicID; got != id {
			t.Errorf("the function has not got the name for the id: its response has the id %x, want %x", got, id)
		}
	})
}
