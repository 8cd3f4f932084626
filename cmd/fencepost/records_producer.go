package main

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// This file runs and confines the producer of fencepost records --save.

// checkConfinement returns an error if the producer has to be confined, and cannot be.
func (f *saveFlags) checkConfinement(cmd *cobra.Command, producer []string) error {
	if err := applyMachine(&f.confines, cmd.Flags()); err != nil || !f.confines {
		return err
	}
	return confine.Check(producer)
}

// flushGrace is how long a producer may take to send its last records after SIGTERM.
const flushGrace = 3 * time.Second

// runProducer returns when the producer and its children have ended. Ctrl-C is no error.
func (f *saveFlags) runProducer(cmd *cobra.Command, b *kafkatest.Broker, topic string, producer []string) (err error) {
	ctx, stop := untilHangup(cmd.Context())
	defer stop()
	for _, warning := range stage.EnvWarnings(f.env) {
		tell(cmd, "%s", warning)
	}
	command := stage.CommandFor(b, spec.NewRunName(), producer, f.env)
	command.Stdout, command.Stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
	var refused <-chan process.Destination
	f.project = workdir.NewProject(workdir.Options{MayWrite: f.mayWrite, IsConfined: f.confines, Warn: func(warning string) { tell(cmd, "%s", warning) }})
	defer f.project.Close()
	files, err := f.project.Open(workdir.AnyCopy)
	if err != nil {
		return err
	}
	defer files.Close()
	command = files.Apply(command)
	if f.confines {
		if command.Gate, refused, err = confine.Guard(command.Tag, b.Addrs(), f.mayConnect, files); err != nil {
			return err
		}
		defer command.Gate.Close()
	}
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
		f.explain(cmd, <-refused)
	}
	if code != 0 {
		tell(cmd, "the producer has exited with code %d", code)
	}
	if code != 0 && f.lastRefused != "" { // the refusal itself is above the producer's own error
		tell(cmd, "the likely cause is the refused connection to %s, see above", f.lastRefused)
	}
	if code != 0 && f.mayLackDownload {
		tell(cmd, "%s", confine.BuildFirst)
	}
	return nil
}

// awaitEnd waits for a reason to end the producer, and meanwhile names the refused servers.
func (f *saveFlags) awaitEnd(ctx context.Context, cmd *cobra.Command, b *kafkatest.Broker, topic string, producer *process.Group, refused <-chan process.Destination) {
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
			isBroker := f.explain(cmd, to)
			// A client tries its broker forever. With --listen, the address may be only one of a list.
			if isBroker && f.listen == "" {
				return
			}
		}
	}
}

// explain prints a refusal, and reports whether the producer has probably asked for Kafka.
func (f *saveFlags) explain(cmd *cobra.Command, to process.Destination) (isBroker bool) {
	if to.File != "" {
		tell(cmd, "%s", confine.ExplainWrite(f.project, to))
		return false
	}
	product := otherserver.KafkaProduct
	if !otherserver.IsUsualPort(to.Address.Port()) {
		product, _ = otherserver.Probe(context.Background(), to.Address)
	}
	isBroker = product == otherserver.KafkaProduct
	if !isBroker && confine.MayServeDownloads(to.Address, product) {
		f.mayLackDownload = true
	}
	f.lastRefused = to.String()
	tell(cmd, "%s", explainRefusal(to, isBroker))
	return isBroker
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
