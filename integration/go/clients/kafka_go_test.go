package clients

import (
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/virtual"
	"github.com/segmentio/kafka-go"
)

func TestKafkaGo(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		transport := &kafka.Transport{Dial: b.Dial}
		defer transport.CloseIdleConnections()
		writer := &kafka.Writer{Addr: kafka.TCP(b.Addr()), Topic: "orders", RequiredAcks: kafka.RequireAll, Transport: transport}
		defer writer.Close()
		return writer.WriteMessages(ctx, kafka.Message{Value: []byte("o-1")})
	}, kafkatest.SweepBroker(kafkatest.Topic("orders", 1), kafkatest.Expect("at-least-once")))
}

func TestWithoutDialer(t *testing.T) {
	virtual.Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
		writer := kafka.NewWriter(kafka.WriterConfig{Brokers: []string{b.Addr()}, Topic: "orders"})
		defer writer.Close()
		return writer.WriteMessages(ctx, kafka.Message{Value: []byte("o-1")})
	}, virtual.RealTime(0), kafkatest.SweepBroker(kafkatest.Topic("orders", 1), kafkatest.Expect("at-least-once")))
}
