package main

import (
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These designs commit an order before its invoice can be read. After a kill, the next process finishes the work from the files in DIR.
func init() { designs["catches-up"], designs["checkpoints"] = catchUp, checkpoints }

// catchUp bills and commits an order, and then sends the invoices that the ledger still needs.
// With the bug stale-lock, it does not start while the lock file of a killed process exists.
func catchUp() {
	running, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	if bug == "stale-lock" {
		lock := filepath.Join(dir, "lock")
		if os.Mkdir(lock, 0o700) != nil {
			log.Fatal("another process has the lock")
		}
		defer os.Remove(lock)
	}
	client := newClient(consumerOptions(), kgo.DisableAutoCommit())
	defer client.Close()
	sendMissingInvoices(client)
	for running.Err() == nil {
		for r := range client.PollFetches(running).RecordsAll() {
			billOnce(orderOf(r))
			check(client.CommitRecords(ctx, r))
			sendMissingInvoices(client)
		}
	}
}

func sendMissingInvoices(client *kgo.Client) {
	for _, id := range readLines("ledger*") {
		if !slices.Contains(readLines("sent"), id) {
			check(client.ProduceSync(ctx, invoice(id)).FirstErr())
			appendLines("sent", id)
		}
	}
}

// restoreTime is longer than a sweep waits before it aborts the transaction of a dead process.
const restoreTime = 12 * time.Second

// checkpoints commits in two phases, as Flink does. It writes an invoice in a transaction of its own, stores that transaction in a
// checkpoint, and then commits it. The next process commits the transactions of the checkpoints that it finds.
func checkpoints() {
	consumer := newClient(consumerOptions(), kgo.DisableAutoCommit())
	restored := readLines("checkpoint-*")
	time.AfterFunc(restoreTime, func() { commitRestored(consumer, restored) })
	for {
		for r := range consumer.PollFetches(ctx).RecordsAll() {
			file := "checkpoint-" + orderOf(r).ID
			if len(readLines(file)) > 0 {
				check(consumer.CommitRecords(ctx, r))
				continue
			}
			id := rand.Text()
			producer := newClient(producerOptions(), kgo.TransactionalID(id), kgo.TransactionTimeout(time.Minute))
			check(producer.BeginTransaction())
			check(producer.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr())
			producerID, epoch, err := producer.ProducerID(ctx)
			check(err)
			appendLines(file, fmt.Sprintf(checkpointFormat, producerID, epoch, id))
			check(consumer.CommitRecords(ctx, r))
			check(producer.EndTransaction(ctx, kgo.TryCommit))
			producer.Close()
		}
	}
}

// checkpointFormat has a producer id, its epoch and its transactional id.
const checkpointFormat = "%d,%d,%s"

// commitRestored only logs the response, because nothing can bring an aborted transaction back.
func commitRestored(client *kgo.Client, checkpoints []string) {
	for _, line := range checkpoints {
		request := kmsg.EndTxnRequest{Commit: true}
		_, err := fmt.Sscanf(line, checkpointFormat, &request.ProducerID, &request.ProducerEpoch, &request.TransactionalID)
		check(err)
		response, err := request.RequestWith(ctx, client)
		check(err)
		log.Printf("the commit of %s has the error code %d", request.TransactionalID, response.ErrorCode)
	}
}
