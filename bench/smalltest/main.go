// Command smalltest repeats a whole small test, and prints its median time in nanoseconds. bench also builds this file with the
// import of franz-go's kfake.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"runtime/pprof"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	tests := flag.Int("tests", 1000, "how often to run the test")
	profile := flag.String("cpuprofile", "", `write a profile to this file; its label "part" is broker or client`)
	flag.Parse()
	if *profile != "" {
		file, err := os.Create(*profile)
		if err == nil {
			err = pprof.StartCPUProfile(file)
		}
		if err != nil {
			log.Fatal(err)
		}
		defer pprof.StopCPUProfile()
	}
	times := make([]time.Duration, max(*tests, 1))
	for i := range times {
		began := time.Now()
		if err := test(); err != nil {
			log.Fatal(err)
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	fmt.Println(times[len(times)/2].Nanoseconds())
}

// A goroutine inherits the label of the one that starts it.
var (
	inBroker = pprof.WithLabels(context.Background(), pprof.Labels("part", "broker"))
	inClient = pprof.WithLabels(context.Background(), pprof.Labels("part", "client"))
)

// test starts a cluster with kfake's defaults, uses it, and closes it.
func test() error {
	pprof.SetGoroutineLabels(inBroker)
	cluster, err := kfake.NewCluster(kfake.SeedTopics(1, "orders"))
	if err != nil {
		return err
	}
	defer cluster.Close()
	addrs := cluster.ListenAddrs()
	pprof.SetGoroutineLabels(inClient)
	defer pprof.SetGoroutineLabels(inBroker)
	return produceAndConsume(addrs)
}

const records = 10

func produceAndConsume(addrs []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	producer, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0)) // else its timer is most of the test
	if err != nil {
		return err
	}
	defer producer.Close()
	var orders []*kgo.Record
	for i := range records {
		orders = append(orders, kgo.StringRecord(fmt.Sprint("order ", i)))
	}
	if err := producer.ProduceSync(ctx, orders...).FirstErr(); err != nil {
		return err
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.ConsumeTopics("orders"))
	if err != nil {
		return err
	}
	defer consumer.Close()
	for read := 0; read < records; {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		read += fetches.NumRecords()
	}
	return nil
}
