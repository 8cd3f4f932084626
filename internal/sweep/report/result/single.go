package result

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A SingleResult is what a single run shows besides its verdict.
type SingleResult struct {
	ExitCode int       `json:"exit_code"` // of a program that ended by itself
	Restarts int       `json:"restarts"`
	Input    int       `json:"input"` // records
	Problems []Problem `json:"problems,omitempty"`
	Note     string    `json:"note,omitempty"`
	Compared bool      `json:"compared"` // with runs without faults
	Whole    bool      `json:"whole"`    // every input record has had its effect

	Unfinished  int       `json:"unfinished,omitempty"` // input records that have neither their outputs nor a commit
	Unexplained bool      `json:"-"`                    // an input record has no output or several, and the runs without faults have failed
	Uncompared  []string  `json:"-"`                    // topics that the program writes, and that are no outputs
	CutShort    time.Time `json:"-"`                    // when the program was stopped, if it may have been at work; otherwise zero

	secrets *text.Redactor
}

// Result returns what the outputs come to.
func (r *SingleResult) Result() verdict.Result {
	result := verdict.ResultPassed
	if r.Unfinished > 0 || r.Unexplained {
		result = verdict.ResultUndecided
	}
	for _, p := range r.Problems {
		switch {
		case p.Outcome == cell.Undecided, p.Unproven != "":
			result = verdict.ResultUndecided
		case p.IsWrong:
			return verdict.ResultFailed
		}
	}
	return result
}

// AnswersDoubts reports whether the comparison with the runs without faults has found nothing wrong.
func (r *SingleResult) AnswersDoubts() bool {
	return r.Compared && r.Result() == verdict.ResultPassed
}
