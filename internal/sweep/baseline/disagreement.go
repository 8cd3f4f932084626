package baseline

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file adds what two runs without faults have shown to the error that they disagree.

// A SharedStateError says that runs without faults disagree, or have nothing to compare. Either may be due to a server that they share.
type SharedStateError struct{ Err error }

func (e SharedStateError) Error() string { return e.Err.Error() }

func (e SharedStateError) Unwrap() error { return e.Err }

const dependsOnBatch = "if the result depends on which records share a batch, or on their order within it, that is a bug of the program"

// maxErrors is the number of different errors that are shown for one run.
const maxErrors = 5

// withEvidence adds the errors of each run's calls, and the end of the output of each of its processes.
func withEvidence(err error, runs ...*recording.Recording) error {
	var lines []string
	for i, r := range runs {
		run := []string{"the first run", "the second run"}[i]
		if failed := failedCallsOf(r); failed != nil {
			lines = append(lines, "errors in "+run+":\n"+phrase.Indent(strings.Join(failed, "\n")))
		}
		for _, p := range r.Printed {
			if strings.TrimSpace(p.Output) != "" {
				lines = append(lines, phrase.WithOutput("the output of "+phrase.NameOf(p.Process)+" in "+run, p.Output).Error())
			}
		}
	}
	if lines != nil {
		err = fmt.Errorf("%w\n%s", err, strings.Join(lines, "\n"))
	}
	return SharedStateError{err}
}

func failedCallsOf(r *recording.Recording) (lines []string) {
	for _, a := range r.Acts {
		if a.Kind == trace.Called && a.Error != "" && len(lines) < maxErrors {
			lines = text.AppendNew(lines, text.Printable(fmt.Sprintf("%s got %s from %s for %s", phrase.NameOf(a.Process), a.Error, a.Dependency, phrase.Quote(a.Text))))
		}
	}
	return lines
}
