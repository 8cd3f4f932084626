package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Story has the steps of one record with a fault, beside those without.
type Story struct {
	Record string `json:"record"`
	Rows   []Row  `json:"rows"`
}

// A Row has a step of either run, or the same step of both.
type Row struct {
	Usual  Line `json:"without_faults,omitzero"`
	Faulty Line `json:"with_fault,omitzero"`
}

// A Line is a step in words. Only a line with a Mark may have no Text.
type Line struct {
	Text  string `json:"text,omitempty"`
	Mark  string `json:"mark,omitempty"`
	Fault bool   `json:"fault,omitempty"` // the sweep has caused it

	key  string // is equal for the same step in both runs
	step *Step
}

// The marks.
const (
	markMissing    = "missing"
	markAgain      = "again"
	markOverwrites = "overwrites"
	markEarly      = "before its write is acknowledged"
)

// A Harm is what is wrong with the outputs of a record.
type Harm uint8

// The harms.
const (
	Other Harm = iota
	Missing
	Repeated
)

// maxRows is the number of rows of a story. A longer one, as of a crash loop, loses its middle.
const maxRows = 40

// Tell returns the story of a record. output names its output, for a write that no step shows.
func Tell(record, output string, usual, faulty *Path, harm Harm) *Story {
	left, right := withoutEnd(usual.lines(), false), withoutEnd(faulty.lines(), harm == Missing)
	markCommit(left, usual.CommitsEarly())
	markCommit(right, faulty.CommitsEarly() || usual.CommitsEarly() && harm == Missing)
	rows := align(left, right)
	if !markHarm(rows, usual, faulty, harm) && harm != Other {
		mark := map[Harm]string{Missing: markMissing, Repeated: markAgain}[harm]
		rows = append(rows, Row{Line{Text: output}, Line{Mark: mark}})
	}
	rows = fold(rows)
	if more := len(rows) - maxRows; more > 1 {
		rows = slices.Replace(rows, maxRows/2, maxRows/2+more, Row{Faulty: Line{Text: "... " + text.Plural(more, "more step")}})
	}
	return &Story{Record: record, Rows: rows}
}

// withoutEnd removes the stops and starts after the last step of the record. They may explain a loss, up to where the sweep ends a second instance.
func withoutEnd(lines []Line, isLost bool) []Line {
	end := len(lines)
	for end > 0 && lines[end-1].step.Role == Process {
		end--
	}
	for ; isLost && end < len(lines) && (lines[end].step.Kind != trace.Stopped || lines[end].step.Instance != 2); end++ {
	}
	return lines[:end]
}

func markCommit(lines []Line, isEarly bool) {
	for i := range lines {
		if isEarly && lines[i].step.Role == Commit {
			lines[i].Mark = markEarly
		}
	}
}

// markHarm marks the write that is missing, repeated or stale, and reports whether there is one.
func markHarm(rows []Row, usual, faulty *Path, harm Harm) (marked bool) {
	isWrite := func(l *Line) bool { return l.step != nil && l.step.ToSink && l.step.Took }
	lacking, written := usual.Written()-faulty.Written(), 0
	if faulty.MayHaveWritten() {
		lacking = 0
	}
	for i := range rows {
		left, right := &rows[i].Usual, &rows[i].Faulty
		if isWrite(right) {
			written++
		}
		switch {
		case harm == Missing && lacking > 0 && isWrite(left) && !isWrite(right):
			right.Mark, marked = markMissing, true
			lacking--
		case harm == Repeated && isWrite(right) && written > max(1, usual.Written()):
			right.Mark, marked = markAgain, true
		case harm == Other && isWrite(right) && right.step == faulty.ByResumed():
			right.Mark, marked = markOverwrites, true
		}
	}
	return marked
}

// maxAligned is the number of steps of each run that are looked for in the other.
const maxAligned = 500

// align sets equal steps side by side, as many as keep their order. Between them, the steps with the fault come first.
func align(left, right []Line) (rows []Row) {
	n, m := min(len(left), maxAligned), min(len(right), maxAligned)
	common := make([][]int, n+1) // how many steps the rests from two positions have in common
	for i := n; i >= 0; i-- {
		common[i] = make([]int, m+1)
		for j := m - 1; j >= 0 && i < n; j-- {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if left[i].key == right[j].key {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	for i, j := 0, 0; i < len(left) || j < len(right); {
		switch isInside := i < n && j < m; {
		case isInside && left[i].key == right[j].key:
			rows, i, j = append(rows, Row{left[i], right[j]}), i+1, j+1
		case i == len(left) || isInside && common[i][j+1] >= common[i+1][j]:
			rows, j = append(rows, Row{Faulty: right[j]}), j+1
		default:
			rows, i = append(rows, Row{Usual: left[i]}), i+1
		}
	}
	return rows
}

// lines returns the steps in words. It joins an end with the start that follows, and counts what repeats.
func (p *Path) lines() (lines []Line) {
	second := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Instance == trace.SecondInstance })
	steps := p.Steps
	for len(steps) > 0 && steps[len(steps)-1].Kind == trace.Stopped && steps[len(steps)-1].Fault == "" { // the run is over
		steps = steps[:len(steps)-1]
	}
	deliveries := map[string]int{} // by process
	for i := 0; i < len(steps); {
		s, n := &steps[i], 1
		l := p.line(s, deliveries[s.Process])
		for ; i+n < len(steps) && s.Role == Unknown && steps[i+n].Role == Unknown; n++ {
		}
		for ; i+n < len(steps) && s.Failed() && steps[i+n].Life == s.Life && p.line(&steps[i+n], deliveries[s.Process]).Text == l.Text; n++ {
		}
		switch {
		case s.Role == Unknown:
			l.Text = text.Plural(n, "call") + ", record unknown"
		case n > 1:
			l.Text += fmt.Sprintf(", %d times", n)
		case s.Role == Delivery && !s.isMeanwhile:
			deliveries[s.Process]++
		case s.Role == Process && i+1 < len(steps) && steps[i+1].Kind == trace.Started && steps[i+1].Instance == s.Instance:
			l.Text, n = l.Text+", and "+p.line(&steps[i+1], 0).Text, 2
		}
		who := s.Process
		if s.Instance == trace.SecondInstance {
			who = strings.TrimSpace(who + " 2")
		} else if second >= 0 && s.Instance > 0 && s.Process == p.Steps[second].Process {
			who = strings.TrimSpace(who + " 1")
		}
		if who != "" {
			l.Text, l.key = who+": "+l.Text, s.Process+l.key
		}
		if s.isMeanwhile {
			l.Text, l.key = "meanwhile: "+l.Text, "meanwhile"
		}
		lines, i = append(lines, l), i+n
	}
	return lines
}

// line returns a step in words. deliveries is how often the record was delivered before.
func (p *Path) line(s *Step, deliveries int) Line {
	l := Line{Text: p.name(s), Fault: s.Fault != "", step: s}
	if l.key = l.Text; s.Role == Delivery && deliveries > 0 && !s.isMeanwhile {
		l.Text += " again"
	}
	if s.Answer != nil && s.Role == Request {
		l.Text += fmt.Sprintf(" (%t)", *s.Answer)
	} else if s.Rows != nil && s.Role == Request {
		l.Text += " (" + text.Plural(*s.Rows, "row") + ")"
	}
	if s.Others > 0 && s.Role != Delivery {
		l.Text += " with " + text.Plural(s.Others, "other")
	}
	if s.isOfAnother {
		l.Text += " of another record"
	}
	switch fate := s.Fate(); {
	case fate != "":
		l.Text += ": " + fate
	case s.Fault != "" && (s.Role == Request || s.Role == OtherFault && s.Request != ""):
		l.Text += ", which was held"
	}
	if s.Role == Request && s.Writes && s.Applied && !s.Took && s.Txn == trace.Inside && (s.Rows == nil || *s.Rows > 0) {
		l.Text += ", not committed"
	}
	if s.Role == OtherFault || s.Role == Process || s.Role == Request && (s.Writes && !s.Took || s.Request == trace.NotDelivered) {
		l.key = l.Text
	}
	return l
}

func (p *Path) name(s *Step) string {
	switch {
	case s.Role == Delivery:
		return "fetched"
	case s.Role == Commit:
		return "offset committed"
	case s.Role == Attempt && s.Txn == trace.Aborts:
		return "transaction aborted"
	case s.Role == Attempt && s.Txn == trace.Commits:
		return "commit of the transaction"
	case s.Role == Attempt:
		return "commit of its offset"
	case s.Role == Unknown:
		return "unknown"
	case s.Kind == trace.Written:
		return "Produce to " + s.Topic
	case s.Kind == trace.Called:
		return brief(s.Act)
	case s.Kind == trace.Started:
		return p.start(s)
	case s.Kind == trace.Fed:
		last := strings.TrimPrefix(strings.TrimSpace(s.Text[strings.LastIndex(s.Text, ", ")+1:]), "and ")
		return strings.Replace(last, "among them", "the input has", 1)
	}
	return strings.TrimPrefix(strings.TrimPrefix(s.Text, "the program "), "is ")
}

func (p *Path) start(s *Step) string {
	started := "started again"
	if !slices.ContainsFunc(p.state.Lives[:s.Life], func(l trace.Life) bool { return l.Instance == s.Instance }) {
		started = "started"
	}
	switch at, isRead := p.state.Lives[s.Life].Positions[p.record.Partition]; {
	case !isRead:
		return started
	case at.First > p.record.Offset:
		return fmt.Sprintf("%s at offset %d, past this record", started, at.First)
	default:
		return fmt.Sprintf("%s at offset %d", started, at.First)
	}
}

// maxCall is the length of the text of a call, in characters.
const maxCall = 48

// brief leaves out the columns and values of an INSERT, and the end of a long statement.
func brief(call *trace.Act) string {
	if first := call.Access().First(); len(first.Inserts) > 0 && first.Brief != "" {
		return text.Printable(first.Brief)
	}
	if letters := []rune(call.Text); len(letters) > maxCall {
		return strings.TrimSpace(string(letters[:maxCall])) + "..."
	}
	return call.Text
}
