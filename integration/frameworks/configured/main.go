// Command configured copies the topic orders to the topic invoices. It reads its addresses only from a YAML file, and exits if one of its
// two ports is taken. With -early it commits records before it has written them.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"net/http"
	"os"

	"github.com/goccy/go-yaml"
	"github.com/twmb/franz-go/pkg/kgo"
)

type config struct {
	Kafka struct {
		Brokers []string
		Group   string
	}
	Listen struct{ API, Metrics string }
}

func main() {
	path := flag.String("config", "config.yaml", "the config file")
	early := flag.Bool("early", false, "commit before writing")
	flag.Parse()
	data, err := os.ReadFile(*path)
	check(err)
	var c config
	check(yaml.UnmarshalWithOptions(data, &c, yaml.Strict()))
	for _, address := range []string{c.Listen.API, c.Listen.Metrics} {
		l, err := net.Listen("tcp", address)
		check(err)
		go func() { check(http.Serve(l, http.NotFoundHandler())) }()
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Kafka.Brokers...), kgo.ConsumerGroup(c.Kafka.Group), kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(), kgo.AllowAutoTopicCreation())
	check(err)
	for ctx := context.Background(); ; {
		records := client.PollFetches(ctx).Records()
		if *early {
			check(client.CommitRecords(ctx, records...))
		}
		for _, r := range records {
			check(client.ProduceSync(ctx, &kgo.Record{Topic: "invoices", Key: r.Key, Value: r.Value}).FirstErr())
		}
		check(client.CommitRecords(ctx, records...))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
