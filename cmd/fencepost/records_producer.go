package main

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/cobra"
)

// This file runs and confines the producer of fencepost records --save.

// usualBroker is the address of Kafka that most programs have in their code.
var usualBroker = netip.MustParseAddrPort("127.0.0.1:9092")

// chooseConfinement turns confinement off where it is not possible. It returns an error if the producer could then reach a broker at the usual address.
func (f *saveFlags) chooseConfinement(cmd *cobra.Command, producer []string, usual netip.AddrPort) error {
	if !f.confines {
		return nil
	}
	reason := confine.Check(producer)
	if reason == nil {
		return nil
	}
	if _, isFree := otherserver.Probe(cmd.Context(), usual); !isFree {
		return fmt.Errorf("the producer may write to your own Kafka at %s, and cannot be confined, because %w. Stop that broker, or add --confine=false", usual, reason)
	}
	f.confines = false
	tell(cmd, "confinement is not possible, because %v. So the producer can reach any server whose address is in its code", reason)
	return nil
}

// flushGrace is how long a producer may take to send its last records after SIGTERM.
const flushGrace = 3 * time.Second

// runProducer returns when the producer and its children have ended. Ctrl-C is no error.
func (f *saveFlags) runProducer(cmd *cobra.Command, b *fencepost.Broker, topic string, producer []string) (err error) {
	ctx, stop := untilHangup(cmd.Context())
	defer stop()
	for _, warning := range stage.EnvWarnings(f.env) {
		tell(cmd, "%s", warning)
	}
	command := stage.CommandFor(b, spec.NewRunName(), producer, f.env)
	command.Stdout, command.Stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
	var refused <-chan process.Destination
	if f.confines {
		if command.Gate, refused, err = confine.Guard(command.Tag, b.Addrs(), f.mayConnect); err != nil {
			return err
		}
		defer command.Gate.Close()
	}
	files := originals.Begin(ctx, func(warning string) { tell(cmd, "WARNING: %s", warning) }, originals.SQLiteFiles("."))
	defer files.End()
	group, err := command.Start()
	if err != nil {
		return err
	}
	f.awaitEnd(ctx, cmd, b, topic, group, refused)
	code, _ := group.ExitCode()

	grace, cancel := context.WithTimeout(context.Background(), flushGrace)
	defer cancel()
	group.Terminate(grace)
	process.EndTagged(grace, command.Tag)
	for len(refused) > 0 {
		to := <-refused
		tell(cmd, "%s", explainRefusal(to, seemsBroker(to)))
	}
	if code != 0 {
		tell(cmd, "the producer has exited with code %d", code)
	}
	return nil
}

// awaitEnd waits for a reason to end the producer, and meanwhile names the refused servers.
func (f *saveFlags) awaitEnd(ctx context.Context, cmd *cobra.Command, b *fencepost.Broker, topic string, producer *process.Group, refused <-chan process.Destination) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		if b.WaitRecords(ctx, topic, f.max) == nil {
			cancel()
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case <-producer.Exited():
			return
		case to := <-refused:
			isBroker := seemsBroker(to)
			tell(cmd, "%s", explainRefusal(to, isBroker))
			// A client tries its broker forever. With --listen, the address may be only one of a list.
			if isBroker && f.listen == "" {
				return
			}
		}
	}
}

func seemsBroker(to process.Destination) bool {
	if otherserver.IsUsualPort(to.Address.Port()) {
		return true
	}
	product, _ := otherserver.Probe(context.Background(), to.Address)
	return product == otherserver.KafkaProduct
}

func explainRefusal(to process.Destination, isBroker bool) string {
	refusal := "refused a connection to " + to.String()
	if to.Unreadable != "" {
		return refusal + ", because " + to.Unreadable + "; to run such a program, add --confine=false"
	}
	allow := "; to let the producer read and write there, add --may-connect " + text.ShellWord(to.String())
	if !isBroker {
		return refusal + allow
	}
	refusal += ", probably for Kafka; give the producer the right address with --env 'NAME={brokers}'"
	if to.Address.Addr().IsLoopback() {
		refusal += ", or stop any broker there and add --listen " + to.String()
	}
	return refusal + allow
}
