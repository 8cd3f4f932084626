package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// relay writes an invoice for each order, at least once. An invoice that is rejected goes to a dead letter topic.
func relay() { relayWith(consumerOptions()) }

// guardedRelay finishes its records before it joins its group again. After a crash of the coordinator, relay may fetch records that it still works on.
func guardedRelay() { relayWith(append(consumerOptions(), kgo.BlockRebalanceOnPoll())) }

func relayWith(options []kgo.Opt) {
	options = append(options, kgo.DisableAutoCommit())
	if bug == "no-idempotence" {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	if bug == "acks-1" {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
	}
	client := newClient(options)
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			sent := make(chan error, 100)
			send := func() { client.Produce(ctx, invoice(orderOf(r).ID), func(_ *kgo.Record, err error) { sent <- err }) }
			send()
			for deadline := time.Now().Add(2 * time.Second); bug == "resends" && len(sent) == 0; time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					send()
					break
				}
			}
			if bug != "does-not-wait" {
				reject(client, r, <-sent)
			}
			if bug == "forgets-audit" {
				client.ProduceSync(ctx, &kgo.Record{Topic: name("audit"), Value: r.Value})
			}
			check(client.CommitRecords(ctx, r))
		}
		client.AllowRebalance()
	}
}

func reject(client *kgo.Client, r *kgo.Record, err error) {
	switch {
	case err == nil:
	case bug == "logs-errors":
		log.Print(err)
	case bug == "stalls":
		client.PauseFetchTopics(r.Topic)
		time.Sleep(time.Hour)
	default:
		check(client.ProduceSync(ctx, &kgo.Record{Topic: name("rejected"), Value: r.Value}).FirstErr())
	}
}

func transactionOptions() []kgo.Opt {
	id := name("billing")
	if bug == "new-transactional-id" || bug == "new-id-and-offsets-first" {
		id += strconv.FormatInt(time.Now().UnixNano(), 10)
	}
	return []kgo.Opt{kgo.TransactionalID(id), kgo.TransactionTimeout(time.Minute)}
}

func newSession() *kgo.GroupTransactSession {
	session, err := kgo.NewGroupTransactSession(append(consumerOptions(), transactionOptions()...)...)
	check(err)
	_, _, err = session.Client().ProducerID(ctx) // aborts the transaction of an earlier process
	check(err)
	return session
}

// txn writes an invoice for each order, exactly once.
func txn() {
	if bug == "offsets-outside" || bug == "no-rewind" || bug == "new-id-and-offsets-first" {
		txnByHand()
	}
	session := newSession()
	producer := session.Client()
	if bug == "output-outside" {
		producer = newClient(producerOptions())
	}
	for {
		records := session.PollFetches(ctx).Records()
		check(session.Begin())
		for _, r := range records {
			check(producer.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
		}
		_, err := session.End(ctx, kgo.TryCommit)
		if err != nil && bug == "repeats-transaction" {
			session.Close()
			session = newSession()
			producer, err = session.Client(), repeatTransaction(session, records)
		}
		check(err)
	}
}

// repeatTransaction assumes that a commit with an error has had no effect.
func repeatTransaction(session *kgo.GroupTransactSession, records []*kgo.Record) error {
	check(session.Begin())
	for _, r := range records {
		check(session.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
	}
	_, err := session.End(ctx, kgo.TryCommit)
	return err
}

// txnByHand commits its offsets after each transaction instead of in it. After an error it aborts and goes on.
func txnByHand() {
	consumer := newClient(consumerOptions(), kgo.DisableAutoCommit())
	producer := newClient(producerOptions(), transactionOptions()...)
	for {
		for r := range consumer.PollFetches(ctx).RecordsAll() {
			if bug == "new-id-and-offsets-first" {
				check(consumer.CommitRecords(ctx, r))
			}
			check(producer.BeginTransaction())
			err := producer.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr()
			check(producer.EndTransaction(context.Background(), err == nil))
			if err == nil {
				check(consumer.CommitRecords(ctx, r))
			}
		}
	}
}

// totals writes the sum of each customer's orders. It keeps them in memory, and so reads all orders again after a start.
func totals() {
	options := append(producerOptions(), kgo.ConsumeTopics(name("orders")))
	if bug == "forgets" {
		options = append(consumerOptions(), kgo.AutoCommitInterval(100*time.Millisecond), kgo.GreedyAutoCommit())
	}
	client, sums := newClient(options), map[string]int{}
	for {
		changed := map[string]bool{}
		for r := range client.PollFetches(ctx).RecordsAll() {
			o := orderOf(r)
			sums[o.Customer], changed[o.Customer] = sums[o.Customer]+o.Cents, true
		}
		for customer := range changed {
			check(client.ProduceSync(ctx, &kgo.Record{Topic: name("totals"), Key: []byte(customer), Value: []byte(strconv.Itoa(sums[customer]))}).FirstErr())
		}
	}
}

// relayWithTimer is relay, and also writes an invoice of its own at its start, and then each 400 ms or each $EVERY.
func relayWithTimer() {
	go func() {
		client := newClient(producerOptions())
		interval, err := time.ParseDuration(cmp.Or(os.Getenv("EVERY"), "400ms"))
		check(err)
		for ; ; <-time.After(interval) {
			client.ProduceSync(ctx, invoice(rand.Text()))
		}
	}()
	relay()
}
