package judge

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
)

// A Problem is one thing that is wrong in a cell, or that is worth knowing. Whether it fails the sweep is up to result.Problem.
type Problem struct {
	Outcome  cell.Outcome `json:"outcome"`
	IsWrong  bool         `json:"-"`              // the program has not kept its promise
	Sink     string       `json:"sink,omitempty"` // a topic, or effects
	Records  int          `json:"records,omitempty"`
	Names    []string     `json:"names,omitempty"` // of the first records
	Text     string       `json:"text,omitempty"`  // the records and the cause
	Cause    string       `json:"cause,omitempty"`
	Because  string       `json:"because,omitempty"`  // what the program did at a dependency, if the recording shows it
	Evidence string       `json:"evidence,omitempty"` // for a loss, how long the sweep has waited
	Advice   string       `json:"advice,omitempty"`   // "" if the cause is unknown
	Verdict  string       `json:"verdict,omitempty"`  // its text, if the verdict has found the problem

	Mistake cause.Mistake `json:"mistake,omitempty"` // "" if the cause is unknown
	Process string        `json:"process,omitempty"` // that has to change, if the program has named ones

	Kind string `json:"kind,omitempty"` // the label of its record's or request's kind, if the input has several

	Direction string       `json:"direction,omitempty"` // of a wrong amount: too high or too low
	Story     *story.Story `json:"story,omitempty"`     // of its first record
	Log       *logs.Quote  `json:"log,omitempty"`       // nil if the program has printed nothing new after the fault

	Key             string           `json:"-"` // is equal for problems with one cause but no Mistake; "" to go by Cause and Advice
	Unproven        string           `json:"-"` // why a correct program may have it, too, or ""
	Naming          Naming           `json:"-"` // zero unless the only doubt is whether its sink is an output
	IsApart         bool             `json:"-"` // its sink is in recording.Unnamed, so no further run is played for it
	IsBehindBlock   bool             `json:"-"` // it is undecided only because a bad record has left a last batch incomplete
	Reach           cause.Reach      `json:"-"`
	LeadsToRetry    bool             `json:"-"` // its advice does, see cause.WithFailureRule
	MayBeOnlyLogged bool             `json:"-"` // see failFailureRecords
	Record          lists.Position   `json:"-"` // the input record that it is about, if that is known
	Finding         *compare.Finding `json:"-"` // of a service, that it is made from
	HasHoles        bool             `json:"-"` // it has no story, or one with calls of unknown records
	Aliases         []Alias          `json:"-"`
	surplus         string           // see surplusIn
	unblamed        string           // Text of a wrong value, without the record to blame
	Handler         Handler          `json:"-"`

	// The parts of the texts. Those that are read after Result.Redact are exported, so that it finds them.
	Reasons phrase.Clauses `json:"-"` // of Because, see SetBecause
	Offer   IgnoreOffer    `json:"-"` // in Advice

	VerdictLists []RecordList `json:"-"` // the records that Verdict omits
	beforeCause  string       // Text without Cause; "" if it does not end with that

	waitsIn       string // the transit sink in which its records still wait, or ""
	awaitsInput   bool   // its records are not committed, and may be written when more input comes
	hasAddedFault bool   // see Recording.AddedFault
	isReplayed    bool   // see cause.Evidence.IsReplayed
}

// A Handler says in which part of the program a problem is. Each field is a position in Profile.Kinds, if that is known.
type Handler struct {
	Kind lists.Position // of its record or request
	Like lists.Position // the first kind with the same steps
}

// SetBecause sets Because, and keeps its clauses.
func (p *Problem) SetBecause(reasons phrase.Clauses) {
	p.Reasons, p.Because = reasons, reasons.String()
}

// AddReason adds a clause to the end of Because, unless it is empty.
func (p *Problem) AddReason(clause string) { p.SetBecause(p.Reasons.With(phrase.Clause{Text: clause})) }

// ReplaceAdvice sets advice that does not offer --ignore.
func (p *Problem) ReplaceAdvice(advice string) { p.Advice, p.Offer = advice, IgnoreOffer{} }

// completeAdvice adds the rule for failures to a consumer's advice, if that leads to a retry or an exit.
func (p *Problem) completeAdvice() {
	p.LeadsToRetry = p.LeadsToRetry || p.Mistake.CallsForRetry()
	if p.LeadsToRetry {
		p.Advice = cause.WithFailureRule(p.Advice)
	}
}

// IsWithoutRecovery reports whether the program has failed or hung.
func (p *Problem) IsWithoutRecovery() bool {
	return p.Outcome == cell.Hung || p.Outcome == cell.ProgramFailed
}
