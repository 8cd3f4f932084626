package api

import (
	"context"
	"encoding/binary"
	"net"
	"testing"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// A success without an offset proves nothing. The gateway looks into the log.
func TestUpstreamSuccessWithoutOffset(t *testing.T) {
	for name, stored := range map[string]bool{"the batch is stored": true, "the batch is not stored": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
			gateway := kafkatest.RunT(t, upstreamWith(&upstream.Config{
				Seeds: []string{cluster.Addr()},
				Dialer: func(_ context.Context, network, address string) (net.Conn, error) {
					broker, err := net.Dial(network, address)
					client, server := net.Pipe()
					go hideOffsets(server, broker, stored)
					return client, err
				},
			}))
			versions := kversion.Stable()
			versions.SetMaxKeyVersion(int16(kmsg.Produce), 12) // with the names of topics
			client := newClient(t, gateway, kgo.DisableIdempotentWrite(), kgo.MaxVersions(versions))
			produce(t, client, 0, 1)
			client.Close()
			server.Of(gateway).Finish(t.Context())
			v, err := gateway.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			if len(v.Topics) != 1 || (v.Topics[0].State == kafkatest.ExactlyOnce) != stored || !stored && v.Topics[0].Totals[verdict.FalselyAcknowledged] != 1 {
				t.Errorf("got %s", v)
			}
			if e := gateway.Events()[0]; stored && e.Result.BaseOffset != 0 {
				t.Errorf("the event is %v, want the offset 0", e)
			}
		})
	}
}

// hideOffsets passes requests on to a broker. Produce requests get a success without an offset, and are passed on only if the
// batches shall be stored.
func hideOffsets(client, broker net.Conn, store bool) {
	defer client.Close()
	defer broker.Close()
	for {
		request, err := readFrame(client)
		if err != nil {
			return
		}
		isProduce := request[0] == 0 && request[1] == byte(kmsg.Produce)
		var response []byte
		if !isProduce || store {
			broker.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...)) // then reading fails, too
			if response, err = readFrame(broker); err != nil {
				return
			}
			response = append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...)
		}
		if isProduce {
			resp := responseTo(request)
			resp.(*kmsg.ProduceResponse).Topics = []kmsg.ProduceResponseTopic{{
				Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{BaseOffset: -1}},
			}}
			response = encodeResponse(request, resp)
		}
		if _, err := client.Write(response); err != nil {
			return
		}
	}
}
