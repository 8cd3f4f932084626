package main

import (
	"errors"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/spf13/cobra"
)

// conclude writes the reports of a sweep that has ended with an error or without, and returns the error of the command.
func (f *sweepFlags) conclude(cmd *cobra.Command, r *result.Result, sweepErr error) (err error) {
	// A CI server reads JUnit and HTML, so they have an error, too. People and scripts have standard error for that.
	if format := report.Format(f.output); sweepErr == nil || format == report.JUnit || format == report.HTML {
		err = report.Write(cmd.OutOrStdout(), r, format, styleOf(cmd.OutOrStdout()))
	}
	for _, name := range f.reports {
		err = errors.Join(err, report.WriteFile(name, r))
	}
	_, hasOutput := errors.AsType[*sweep.InterruptedError](sweepErr)
	switch {
	case hasOutput:
		fmt.Fprintln(cmd.ErrOrStderr(), "fencepost:", sweepErr)
	case r.Interrupted && sweepErr != nil:
		fmt.Fprintln(cmd.ErrOrStderr(), "fencepost: interrupted before the first cell")
	case r.Interrupted:
		fmt.Fprintf(cmd.ErrOrStderr(), "fencepost: interrupted after %d of %d cells\n", len(r.Cells), r.Planned)
	case sweepErr != nil:
		return errors.Join(sweepErr, err)
	}
	switch {
	case err != nil, r.Passed():
		return err
	case r.State() == result.Undecided:
		return exitCode(exitUndecided)
	case r.RunError() != nil && !r.Interrupted:
		fmt.Fprintln(cmd.ErrOrStderr(), "fencepost:", r.RunError())
		return exitCode(exitError)
	}
	return exitCode(exitFailed)
}
