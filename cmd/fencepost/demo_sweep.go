package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
)

// demoTimers are shorter than the default, because the service of the demo is known to be quick.
func demoTimers() pace.Timers {
	t := pace.DefaultTimers
	t.Quiet, t.Flush, t.Lost = 300*time.Millisecond, time.Second, time.Second
	return t
}

// showSweep sweeps the service of newDemoService in two cells.
func showSweep(ctx context.Context, out io.Writer) error {
	if process.ErrCannotSupervise != nil || ctx.Err() != nil {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "fencepost-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	input := filepath.Join(dir, "orders.txt")
	if err := os.WriteFile(input, []byte("o-1\no-2\no-3\no-4\no-5\no-6\n"), 0o600); err != nil {
		return err
	}
	fmt.Fprint(out, "\nA billing service commits each order before it writes its ledger.\nThe sweep kills it around the commit:\n\n")
	result, err := sweep.Run(ctx, sweep.Options{
		Program:   spec.Program{Command: []string{self, "demo", "service"}, Dir: dir, Inputs: []string{"orders=" + input}, Effects: `cat "$FENCEPOST_DIR/ledger"`},
		Selection: sweep.Selection{Only: []string{"offset_commit/*/kill"}}, Timers: demoTimers(),
		Start: func(l stage.Launch) (play.Broker, error) {
			return new(commonFlags).launch(l, func(string) bool { return false }, kafkatest.Seed(defaultSweepSeed))
		},
	})
	if err != nil || ctx.Err() != nil {
		return err
	}
	result.Command = []string{"billing"}
	result.NotTried = nil // it names --only, which the user has not given
	if err := report.Write(out, result, report.Text, styleOf(out)); err != nil {
		return err
	}
	if result.Broken == 0 {
		return errors.New("the sweep has not found the lost order")
	}
	fmt.Fprint(out, "\nThe demo has this bug on purpose.\nTo sweep your own program: fencepost docs quickstart\n")
	return nil
}

// newDemoService returns the service that the demo sweeps. It has a classic bug.
func newDemoService() *cobra.Command {
	return &cobra.Command{
		Use: "service", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ledger, err := os.OpenFile(filepath.Join(os.Getenv("FENCEPOST_DIR"), "ledger"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
			if err != nil {
				return err
			}
			defer ledger.Close()
			client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
				kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.FetchMaxWait(100*time.Millisecond))
			if err != nil {
				return err
			}
			defer client.Close()
			for ctx := cmd.Context(); ctx.Err() == nil; {
				for order := range client.PollFetches(ctx).RecordsAll() {
					if err := client.CommitRecords(ctx, order); err != nil {
						return err
					}
					if _, err := fmt.Fprintf(ledger, "%s\n", order.Value); err != nil {
						return err
					}
				}
			}
			return nil
		},
	}
}
