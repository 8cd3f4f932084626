// Command sarama-offsets appends each order to the file that is its argument, and commits it. It speaks the protocol of Kafka 1.0.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"

	"github.com/IBM/sarama"
)

type mailer struct {
	mails *os.File
	// Each partition has a goroutine, and each commit has all partitions. These releases let an older commit overtake a newer one.
	commits *sync.Mutex
}

func (mailer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (mailer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m mailer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		if _, err := fmt.Fprintf(m.mails, "%s\n", order.Value); err != nil {
			return err
		}
		session.MarkMessage(order, "")
		m.commits.Lock()
		session.Commit()
		m.commits.Unlock()
	}
	return nil
}

func main() {
	mails, err := os.OpenFile(os.Args[1], os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	config := sarama.NewConfig()
	config.Version, config.Consumer.Offsets.Initial = sarama.V1_0_0_0, sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	group, err := sarama.NewConsumerGroup(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ","), "mailer", config)
	if err != nil {
		log.Fatal(err)
	}
	defer group.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{"orders"}, mailer{mails, new(sync.Mutex)}); err != nil {
			log.Print(err)
		}
	}
}
