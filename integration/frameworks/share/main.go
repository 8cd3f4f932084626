// Command share copies the topic orders to the topic invoices as a member of a share group. With -early it acknowledges
// records before it has written them.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func main() {
	early := flag.Bool("early", false, "acknowledge before writing")
	flag.Parse()
	stopped, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	ctx := context.Background()
	brokers := kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...)
	beginAtStart(ctx, brokers)
	client, err := kgo.NewClient(brokers, kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders"), kgo.AllowAutoTopicCreation())
	check(err)
	defer client.Close()
	for stopped.Err() == nil {
		records := client.PollFetches(stopped).Records()
		if *early {
			acknowledge(ctx, client, records)
		}
		for _, r := range records {
			check(client.ProduceSync(ctx, &kgo.Record{Topic: "invoices", Key: r.Key, Value: r.Value}).FirstErr())
		}
		acknowledge(ctx, client, records)
	}
}

func acknowledge(ctx context.Context, client *kgo.Client, records []*kgo.Record) {
	for _, r := range records {
		r.Ack(kgo.AckAccept)
	}
	check(client.FlushAcks(ctx))
}

// beginAtStart lets a new group read the records that were there before it. That is a config of the group, not of its members.
func beginAtStart(ctx context.Context, brokers kgo.Opt) {
	client, err := kgo.NewClient(brokers)
	check(err)
	defer client.Close()
	_, err = (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "billing",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
	}}}).RequestWith(ctx, client)
	check(err)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
