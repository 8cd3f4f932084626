package main

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func init() { designs["watcher"] = watcher }

// watcher is no service, but a tool that runs next to one. It reads the orders.
func watcher() {
	client := newClient(producerOptions(), kgo.ConsumeTopics(name("orders")), kgo.FetchMaxWait(100*time.Millisecond))
	for {
		client.PollFetches(ctx)
	}
}
