package main

import (
	"errors"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/spf13/cobra"
)

// checkUpstream prints what fencepost can see of a real cluster. The exit code is 1 if something is missing.
func checkUpstream(cmd *cobra.Command, f *rootFlags) error {
	if f.upstream == "" && f.upstreamConfig == "" {
		return errors.New("--check is for a real cluster: want --upstream HOST:PORT")
	}
	output := outputFlag(f.output)
	if err := output.check(); err != nil {
		return err
	}
	config, err := upstream.Read(f.upstreamConfig, f.upstream)
	if err != nil {
		return err
	}
	report, err := config.Check(cmd.Context())
	if err != nil {
		return err
	}
	if err := output.print(cmd, report, report.String()); err != nil {
		return err
	}
	if len(report.Problems) > 0 {
		return exitCode(exitFailed)
	}
	return nil
}
