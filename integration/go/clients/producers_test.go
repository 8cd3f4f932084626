package clients

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/rcrowley/go-metrics"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

func (dial dialFunc) Dial(network, address string) (net.Conn, error) {
	return dial(context.Background(), network, address)
}

// A producer writes the orders, with the default timeouts of its client.
type producer func(ctx context.Context, address string, dial dialFunc) error

var orders = []string{"o-1", "o-2", "o-3"}

var producers = map[string]producer{
	"franz-go":           withFranzGo(),
	"franz-go-plain":     withFranzGo(kgo.DisableIdempotentWrite()),
	"sarama":             withSarama(idempotent),
	"sarama-plain":       withSarama(func(*sarama.Config) {}),
	"sarama-no-retry":    withSarama(func(c *sarama.Config) { c.Producer.Retry.Max = 0 }),
	"sarama-transaction": withSarama(func(c *sarama.Config) { idempotent(c); c.Producer.Transaction.ID = "t" }),
	"sarama-async":       withAsyncSarama(idempotent),
	"sarama-async-plain": withAsyncSarama(func(*sarama.Config) {}),
	"kafka-go":           withKafkaGo(kafka.RequireAll, (*kafka.Transport).CloseIdleConnections),
	"kafka-go-no-acks":   withKafkaGo(kafka.RequireNone, (*kafka.Transport).CloseIdleConnections),
	"kafka-go-open":      withKafkaGo(kafka.RequireAll, func(*kafka.Transport) {}),
}

// TestProducer sweeps the producer that the variable PRODUCER names. Many fail, so ../test runs it and reads its output.
func TestProducer(t *testing.T) {
	produce, overTCP := producers[os.Getenv("PRODUCER")], os.Getenv("OVER") == "tcp"
	if produce == nil {
		t.Skip("PRODUCER names no producer")
	}
	metrics.UseNilMetrics = os.Getenv("METRICS") == ""
	options := []kafkatest.SweepOption{kafkatest.SweepBroker(kafkatest.Topic("orders", 1)), kafkatest.SweepDelay(5 * time.Second)}
	if overTCP {
		options = append(options, virtual.RealTime(0))
	}
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		if overTCP {
			return produce(ctx, b.Addr(), new(net.Dialer).DialContext)
		}
		return produce(ctx, b.Addr(), b.Dial)
	}, options...)
}

func eachOrder(send func(order string) error) error {
	for _, order := range orders {
		if err := send(order); err != nil {
			return err
		}
	}
	return nil
}

func withFranzGo(options ...kgo.Opt) producer {
	return func(ctx context.Context, address string, dial dialFunc) error {
		client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(address), kgo.Dialer(dial), kgo.DefaultProduceTopic("orders")}, options...)...)
		if err != nil {
			return err
		}
		defer client.Close()
		return eachOrder(func(order string) error { return client.ProduceSync(ctx, kgo.StringRecord(order)).FirstErr() })
	}
}

func withKafkaGo(acks kafka.RequiredAcks, cleanUp func(*kafka.Transport)) producer {
	return func(ctx context.Context, address string, dial dialFunc) error {
		// kafka-go asks for Metadata again after a random part of MetadataTTL, which by default may or may not fall into a run.
		// Here it asks before the last order, because closing the connections also drops what it knows.
		// Without acks, the next connection could overtake a record on the closed one.
		transport := &kafka.Transport{Dial: dial, MetadataTTL: 10_000 * time.Hour}
		defer cleanUp(transport)
		writer := &kafka.Writer{Addr: kafka.TCP(address), Topic: "orders", RequiredAcks: acks, Transport: transport}
		defer writer.Close()
		return eachOrder(func(order string) error {
			if acks != kafka.RequireNone && order == orders[len(orders)-1] {
				transport.CloseIdleConnections()
			}
			return writer.WriteMessages(ctx, kafka.Message{Value: []byte(order)})
		})
	}
}

func saramaConfig(dial dialFunc, change func(*sarama.Config)) *sarama.Config {
	c := sarama.NewConfig()
	c.Net.Proxy.Enable, c.Net.Proxy.Dialer, c.Producer.Return.Successes = true, dial, true
	change(c)
	return c
}

func idempotent(c *sarama.Config) {
	c.Producer.Idempotent, c.Producer.RequiredAcks, c.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
}

func saramaMessage(order string) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(order)}
}

func withSarama(change func(*sarama.Config)) producer {
	return func(_ context.Context, address string, dial dialFunc) error {
		p, err := sarama.NewSyncProducer([]string{address}, saramaConfig(dial, change))
		if err != nil {
			return err
		}
		defer p.Close()
		send := func(order string) error { _, _, err := p.SendMessage(saramaMessage(order)); return err }
		if !p.IsTransactional() {
			return eachOrder(send)
		}
		if err := p.BeginTxn(); err != nil {
			return err
		}
		if err := eachOrder(send); err != nil {
			return errors.Join(err, p.AbortTxn())
		}
		return p.CommitTxn()
	}
}

func withAsyncSarama(change func(*sarama.Config)) producer {
	return func(_ context.Context, address string, dial dialFunc) error {
		p, err := sarama.NewAsyncProducer([]string{address}, saramaConfig(dial, change))
		if err != nil {
			return err
		}
		go func() {
			for _, order := range orders {
				p.Input() <- saramaMessage(order)
			}
		}()
		for range orders { // before Close, which fails a batch that waits for its retry
			select {
			case <-p.Successes():
			case failed := <-p.Errors():
				err = errors.Join(err, failed)
			}
		}
		return errors.Join(err, p.Close())
	}
}
