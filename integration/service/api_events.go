package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

// An event is a record to send, and a row of the outbox.
type event struct {
	ID                int64
	Topic, Key, Value string
}

func eventFor(topic string, o newOrder) event {
	return event{Topic: name(topic), Key: o.Ref, Value: fmt.Sprintf(`{"id": %q, "cents": %d}`, o.Ref, o.Cents)}
}

func (e *event) columns() []any { return []any{&e.ID, &e.Topic, &e.Key, &e.Value} }

func (e event) record() *kgo.Record {
	return &kgo.Record{Topic: e.Topic, Key: []byte(e.Key), Value: []byte(e.Value)}
}

var eventProducer = sync.OnceValue(func() *kgo.Client {
	if bug == "acks-1" {
		return newClient(producerOptions(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	if bug == "no-idempotence" {
		return newClient(producerOptions(), kgo.DisableIdempotentWrite())
	}
	return newClient(producerOptions())
})

// send returns when the broker has acknowledged an event, or with the reason why it has not.
func send(e event) error {
	switch bug {
	case "buffers":
		eventProducer().Produce(ctx, e.record(), func(_ *kgo.Record, err error) { check(err) })
		return nil
	case "ignores-error":
		eventProducer().ProduceSync(ctx, e.record())
		return nil
	}
	return eventProducer().ProduceSync(ctx, e.record()).FirstErr()
}

func relayEvents() {
	running := ctx
	if bug == "deletes-at-shutdown" {
		running, _ = signal.NotifyContext(ctx, syscall.SIGTERM)
	}
	poll(func() error {
		err := sendOutbox(running)
		if running.Err() != nil {
			os.Exit(0)
		}
		return err
	})
}

// sendOutbox deletes each row after its acknowledgement. With the bug deletes-at-shutdown, SIGTERM ends that wait.
func sendOutbox(running context.Context) error {
	events, err := collect(statement{"SELECT id, topic, key, value FROM outbox ORDER BY id"}, (*event).columns)
	if err != nil {
		return err
	}
	for _, e := range events {
		sent := make(chan error, 1)
		eventProducer().Produce(ctx, e.record(), func(_ *kgo.Record, err error) { sent <- err })
		select {
		case err = <-sent:
		case <-running.Done():
			log.Print("shutting down")
		}
		if err == nil {
			err = statement{"DELETE FROM outbox WHERE id = $1", e.ID}.run()
		}
		if err != nil {
			return err
		}
	}
	return nil
}
