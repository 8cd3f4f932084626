package kafkatest_test

import (
	"context"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The broker stores a batch and loses its acknowledgement. It recognizes the retry of the idempotent producer.
func Example() {
	ctx := context.Background()
	b, err := kafkatest.Run(kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce"))
	if err != nil {
		panic(err)
	}
	defer b.Close()

	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		panic(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(ctx, kgo.StringRecord("order 1")).FirstErr(); err != nil {
		panic(err)
	}

	verdict, err := b.Verdict(ctx)
	if err != nil {
		panic(err)
	}
	fmt.Print(verdict.String())
	// Output: orders is exactly once: 1 record in 1 batch, 1 response lost, 1 retry recognized
}

// Without idempotence, the retry is stored a second time.
func ExampleBroker_Verdict() {
	ctx := context.Background()
	b, err := kafkatest.Run(kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce"))
	if err != nil {
		panic(err)
	}
	defer b.Close()

	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.ClientID("shop"), kgo.DisableIdempotentWrite())
	if err != nil {
		panic(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(ctx, kgo.StringRecord("order 1")).FirstErr(); err != nil {
		panic(err)
	}

	verdict, err := b.Verdict(ctx, kafkatest.Query{Final: true})
	if err != nil {
		panic(err)
	}
	for _, finding := range verdict.Topics[0].Findings {
		fmt.Printf("%s: %s\n", finding.Kind, finding.Advice)
	}
	// Output: duplicated: turn on idempotence (remove kgo.DisableIdempotentWrite)
}

func ExampleBrokerConfig() {
	b, err := kafkatest.Run(kafkatest.Brokers(3), kafkatest.BrokerConfig("node.id=0"), kafkatest.Topic("orders", 3))
	if err != nil {
		panic(err)
	}
	defer b.Close()
	fmt.Println(b.Leader("orders", 0), b.Leader("orders", 1), b.Leader("orders", 2))
	// Output: 0 1 2
}
