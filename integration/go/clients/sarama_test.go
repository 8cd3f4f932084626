// Package clients sweeps producers on sarama and kafka-go. It is a module of its own, so that Fencepost depends on neither.
package clients

import (
	"context"
	"net"
	"testing"

	"github.com/IBM/sarama"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/rcrowley/go-metrics"
)

type dialer struct{ b *kafkatest.Broker }

func (d dialer) Dial(network, address string) (net.Conn, error) {
	return d.b.Dial(context.Background(), network, address)
}

func TestSarama(t *testing.T) {
	metrics.UseNilMetrics = true // github.com/rcrowley/go-metrics
	virtual.Sweep(t, func(_ context.Context, b *kafkatest.Broker) error {
		config := sarama.NewConfig()
		config.Net.Proxy.Enable, config.Net.Proxy.Dialer = true, dialer{b}
		config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1
		config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
		producer, err := sarama.NewSyncProducer([]string{b.Addr()}, config)
		if err != nil {
			return err
		}
		defer producer.Close()
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("o-1")})
		return err
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
}
