package main

import (
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs talk to servers of the test, which the sweep does not know.
//
//	service tell URL ARG...   posts its environment and its arguments, all NAME=VALUE, and ends with the response
//	mirror                    bills orders, and copies them to the Kafka in OTHER_KAFKA; with the bug only-bad, only the unreadable ones
//	api-mirror                is api-forward, and copies each event to that Kafka
func init() { designs["tell"], designs["mirror"], designs["api-mirror"] = tell, mirror, apiMirror }

func tell() {
	form := url.Values{}
	for _, entry := range append(os.Environ(), os.Args[3:]...) {
		name, value, _ := strings.Cut(entry, "=")
		form.Set(name, value)
	}
	response, err := http.PostForm(os.Args[2], form)
	check(err)
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", response.Status, body)
	}
}

// copier returns a function that sends a value to the other Kafka. It connects at its first call.
func copier() func(value []byte) error {
	client := newClient(producerOptions(), kgo.SeedBrokers(os.Getenv("OTHER_KAFKA")))
	return func(value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() }
}

func mirror() {
	client, sendCopy := newClient(consumerOptions(), kgo.DisableAutoCommit()), copier()
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			var o order
			err := json.Unmarshal(r.Value, &o)
			if err == nil {
				billOnce(o)
			}
			if err != nil || bug != "only-bad" {
				check(sendCopy(r.Value))
			}
			commit(client, r)
		}
	}
}

func apiMirror() {
	sendCopy := copier()
	routeOrders(http.StatusAccepted, func(_ *http.Request, o newOrder) (any, error) {
		check(sendCopy([]byte(o.Ref)))
		return "accepted", send(eventFor("orders", o))
	})
	serve()
}
