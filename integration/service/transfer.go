package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func init() { designs["transfer"] = transfer }

// commitTimeout is how long transfer waits for the response to a commit.
const commitTimeout = 2 * time.Second

// transfer is no service, but a program that ends. It writes one record in a transaction. If the commit times out, it retries the commit.
// With the bug "repeats" it repeats the whole transaction, and with "exits" it reports the timeout, which is no bug.
func transfer() {
	client := beginTransfer()
	for {
		err := commitTransfer(client)
		switch {
		case err == nil:
			return
		case bug == "exits":
			check(err)
		case bug == "repeats":
			client.Close()
			client = beginTransfer()
		}
	}
}

const transferID = "transfers"

func beginTransfer() *kgo.Client {
	client := newClient(producerOptions(), kgo.TransactionalID(name(transferID)), kgo.AlwaysRetryEOF())
	check(client.BeginTransaction())
	check(client.ProduceSync(ctx, kgo.KeyStringRecord("t-1", "137")).FirstErr())
	return client
}

// commitTransfer sends the request itself, because EndTransaction cannot be called again after an error.
func commitTransfer(client *kgo.Client) error {
	id, epoch, err := client.ProducerID(ctx)
	check(err)
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = name(transferID), id, epoch, true
	limited, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	resp, err := req.RequestWith(limited, client)
	if err == nil {
		check(kerr.ErrorForCode(resp.ErrorCode))
	}
	return err
}
