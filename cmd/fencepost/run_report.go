package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// An ending is how a single run has ended.
type ending struct {
	programCode int
	cutShort    time.Time // when the run was ended although a client may have been at work; zero if it was not

	// whyEmpty says why the program has stored no record, or returns "". It is nil without a program.
	whyEmpty func(v kafkatest.Verdict, hasPassed bool) string
}

// report writes the result of a run to w, or to the file of --report. Its error is the exit code.
func (s session) report(w io.Writer, b *kafkatest.Broker, end ending) error {
	s.watcher.stop()
	v, err := s.flags.verdict(context.Background(), b)
	if err != nil {
		return err
	}
	if end.programCode != exitOK {
		v = verdict.AfterFailure(v)
	}
	if !end.cutShort.IsZero() {
		v = verdict.CutShort(v, end.cutShort.Add(-s.flags.settle))
	}
	switch {
	case s.program == nil:
	case s.program.AnswersDoubts():
		v = verdict.AsWithoutFaults(v, s.program.Uncompared)
	case s.program.Compared:
		v = verdict.UnlikeWithoutFaults(v, s.program.Uncompared)
	}
	c, code := s.conclude(v, b.Unfired(), end)
	if s.flags.reportFile == "" {
		err = s.write(w, v, c)
	} else {
		err = s.writeFile(v, c)
	}
	if err != nil {
		return err
	}
	return code.asError()
}

// conclude weighs the verdict, the outputs of the program and its exit code.
func (s session) conclude(v kafkatest.Verdict, unfired []kafkatest.FaultStatus, end ending) (suite.Conclusion, exitCode) {
	c, checks := suite.Conclude(v, unfired), s.flags.expect.all != expectNothing
	if s.program != nil {
		c.Result, c.Details = verdict.Worse(c.Result, s.program.Result()), report.SingleText(s.program)
	}
	suite.New(fault.DropAcks()).ConcludeWhole(&c, &v)
	mayGoOn := slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Pending > 0 }) || s.program != nil && s.program.Unfinished > 0
	switch {
	case !checks:
		c.Result, c.Why = verdict.ResultPassed, "--expect nothing checks nothing"
	case c.Result != verdict.ResultUndecided || !mayGoOn || end.cutShort.IsZero():
	case s.program != nil:
		c.Why = "the program was stopped while it may have waited for a retry; decided by --wait 70s"
	default:
		c.Why = "a client still waited for a response; decided by fencepost verdict --wait 70s before the broker ends"
	}
	if end.whyEmpty != nil && !mayGoOn {
		if hint := end.whyEmpty(v, c.Result == verdict.ResultPassed); hint != "" {
			s.explainEmpty(&c, hint, checks && end.programCode == exitOK)
		}
	}
	if end.programCode == exitOK || c.Result == verdict.ResultFailed {
		return c, exitCodeOf(c.Result)
	}
	c.Result, c.Why = verdict.ResultFailed, fmt.Sprintf("the program has ended with exit code %d", end.programCode)
	return c, exitCode(end.programCode)
}

// explainEmpty adds why no record is stored. The user sees that also if the report goes to a file.
func (s session) explainEmpty(c *suite.Conclusion, hint string, fails bool) {
	if fails {
		c.Fail(hint)
	} else {
		c.Details += hint + "\n"
	}
	if s.flags.reportFile != "" {
		fmt.Fprintln(s.err, hint)
	}
}

// nothingStoredHint says why no record is stored. It returns "" if there are records, or if none were expected.
func nothingStoredHint(v kafkatest.Verdict, hasPassed, connected bool, faults []kafkatest.FaultStatus) string {
	fired := slices.IndexFunc(faults, func(f kafkatest.FaultStatus) bool { return f.Fired > 0 && !f.Rule.IsObserver() })
	switch {
	case v.WasReset() && !v.Stored(): // the records before it have had their verdict
		return ""
	case verdict.OnlyConsumed(&v):
		return ""
	case v.Suite != nil && connected: // its tests need not store anything
		return ""
	case v.Produced():
		if hasPassed && !v.Stored() {
			return verdict.NothingStored
		}
		return ""
	case len(v.Topics) > 0 && hasPassed: // --records expects none
		return ""
	case len(v.Ignored) > 0:
		return verdict.AllIgnored
	case verdict.Denial(&v) != "":
		return "the program produced nothing: " + verdict.Denial(&v)
	case verdict.MissesTopic(&v): // a note names the topic
		return "the program connected but produced nothing"
	case fired >= 0:
		return fmt.Sprintf("the program produced nothing after %q: its client may have given up", faults[fired].Rule)
	case connected:
		return "the program connected but produced nothing: " + verdict.NoFlush
	}
	return "does the program read KAFKA_BOOTSTRAP_SERVERS? If so, " + verdict.NoFlush
}

// secrets returns what the report of a run must not show.
func (s session) secrets(v kafkatest.Verdict) *text.Redactor {
	names := slices.Clone(v.Ignored)
	for _, topic := range v.Topics {
		names = append(names, topic.Name)
	}
	for _, group := range v.Groups {
		names = append(names, group.Name)
	}
	if s.program != nil {
		return s.program.Secrets().Names(names...)
	}
	o := s.flags.addTo(s.flags.program.Options)
	return o.Redactor().Names(names...)
}

func (s session) writeFile(v kafkatest.Verdict, c suite.Conclusion) error {
	f, err := os.Create(s.flags.reportFile)
	if err == nil {
		err = errors.Join(s.write(f, v, c), f.Close())
	}
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}

func (s session) write(w io.Writer, r kafkatest.Verdict, c suite.Conclusion) error {
	v := struct {
		web.Verdict
		Program *result.SingleResult `json:"program,omitempty"`
	}{web.NewVerdict(r, c), s.program}
	result.RedactTexts(&v.Verdict, s.secrets(r)) // it quotes records
	if s.flags.program.Effects != "" {           // then a program need not produce
		v.Text = strings.TrimPrefix(v.Text, verdict.NothingProduced)
	}
	if s.flags.output == outputJSON || report.FormatOf(s.flags.reportFile) == report.JSON {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(v)
	}
	_, err := io.WriteString(w, v.Text)
	return err
}
