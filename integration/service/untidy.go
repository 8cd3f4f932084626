package main

import (
	"encoding/json"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The designs of this file are right or wrong only with input that is not tidy, or with a dependency that fails early.

func init() {
	designs["batch"], designs["tracker"], designs["token"], designs["noisy"] = batch, tracker, token, noisy
}

// batch bills the orders of a poll, and commits them together.
func batch() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		records := client.PollFetches(ctx).Records()
		for _, r := range records {
			var o order
			if err := json.Unmarshal(r.Value, &o); err == nil {
				billOnce(o)
			} else if log.Print(err); bug == "skips-the-rest" {
				break
			}
		}
		commit(client, records...)
	}
}

// tracker commits up to the first record that is not done.
func tracker() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for next := map[int32]int64{}; ; {
		for r := range client.PollFetches(ctx).RecordsAll() {
			offset, hasBegun := next[r.Partition]
			if billOnce(orderOf(r)); bug != "counts-offsets" || !hasBegun || r.Offset == offset {
				commit(client, r)
				next[r.Partition] = r.Offset + 1
			}
		}
	}
}

// token needs its dependency only for the first order.
func token() {
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for hasToken := false; ; {
		for r := range client.PollFetches(ctx).RecordsAll() {
			if _, err := os.Stat(filepath.Join(dir, "down")); hasToken || err != nil {
				hasToken = true
				billOnce(orderOf(r))
			} else if bug != "skips-without-token" {
				log.Fatal("no token")
			}
			commit(client, r)
		}
	}
}

// noisy is a ledger that sends a request which Kafka 4 does not serve, asks for a topic that does not exist, and connects to the server in CACHE.
func noisy() {
	broker, err := net.Dial("tcp", os.Getenv("KAFKA_BOOTSTRAP_SERVERS"))
	check(err)
	_, err = broker.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.CreateTopicsRequest{Version: 0}, 1))
	check(err)
	io.Copy(io.Discard, broker) // the broker closes the connection
	cache, err := net.Dial("tcp", os.Getenv("CACHE"))
	check(err)
	defer cache.Close()
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: new("refunds")}}
	_, err = req.RequestWith(ctx, newClient(producerOptions(), kgo.RequestTimeoutOverhead(time.Minute)))
	check(err)
	ledger()
}
