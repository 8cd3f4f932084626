// Command goka sums the orders of each customer in the group table, and emits an invoice for each order.
// The argument is the directory of its state.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"
)

func bill(ctx goka.Context, value any) {
	var order struct {
		ID    string
		Cents int64
	}
	if err := json.Unmarshal(value.([]byte), &order); err != nil {
		ctx.Fail(err)
	}
	sum, _ := ctx.Value().(int64)
	ctx.SetValue(sum + order.Cents)
	ctx.Emit("invoices", ctx.Key(), fmt.Sprintf(`{"order":%q,"cents":%d}`, order.ID, order.Cents))
}

func main() {
	config := goka.DefaultConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	goka.ReplaceGlobalConfig(config)
	topics := goka.NewTopicManagerConfig()
	topics.Table.Replication, topics.Stream.Replication = 1, 1

	group := goka.DefineGroup("billing",
		goka.Input("orders", new(codec.Bytes), bill),
		goka.Output("invoices", new(codec.String)),
		goka.Persist(new(codec.Int64)))
	processor, err := goka.NewProcessor(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ","), group,
		goka.WithTopicManagerBuilder(goka.TopicManagerBuilderWithTopicManagerConfig(topics)),
		goka.WithStorageBuilder(storage.DefaultBuilder(os.Args[1])))
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := processor.Run(ctx); err != nil {
		log.Fatal(err)
	}
}
