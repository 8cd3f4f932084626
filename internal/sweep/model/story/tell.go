package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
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

	key          string // is equal for the same step in both runs
	step         *Step
	isPastRecord bool // it ends with the start of a process that began to read after the record
}

// The marks.
const (
	markMissing    = "missing"
	markAgain      = "again"
	markOverwrites = "overwrites"
	markDiffers    = "differs from the first attempt"
	markOvertakes  = "overtakes the earlier event"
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

// Tell sets the steps of a record with a fault beside its usual steps, and marks what went wrong.
// output names the record's output, for a write that no step shows.
func Tell(record, output string, usual, faulty *Path, harm Harm) *Story {
	isLost := harm == Missing
	showsBoundaries := boundariesDecide(usual, faulty)
	left, right := withoutEnd(usual.lines(showsBoundaries), false), withoutEnd(faulty.lines(showsBoundaries), isLost)
	if _, again := faulty.Attempts(usual).Deciding(); again != nil && isLost {
		markSteps(right, markDiffers, func(s *Step) bool { return s.Act == again.Act })
	}
	isCommit := func(s *Step) bool { return s.Role == Commit }
	if usual.CommitsEarly() {
		markSteps(left, markEarly, isCommit)
	}
	// A lost record may have no write at all. Then only the usual path shows that the commit comes first.
	if faulty.CommitsEarly() || isLost && usual.CommitsEarly() {
		markSteps(right, markEarly, isCommit)
	}
	rows := align(left, right)
	isMarked := markHarm(rows, usual, faulty, harm)
	if !isMarked && harm != Other {
		rows = withOutput(rows, output, isLost)
	}
	rows = fold(rows)
	if more := len(rows) - maxRows; more > 1 {
		rows = slices.Replace(rows, maxRows/2, maxRows/2+more, Row{Faulty: Line{Text: "... " + text.Plural(more, "more step")}})
	}
	return &Story{Record: record, Rows: rows}
}

// withOutput adds a row for a write that no step shows. A repeat stands before the commit, because nothing is done again after that.
func withOutput(rows []Row, output string, isLost bool) []Row {
	usual := Line{Text: output + ", time unknown"}
	if isLost {
		return append(rows, Row{usual, Line{Mark: markMissing}})
	}
	at := len(rows)
	if at > 0 && rows[at-1].Usual.step != nil && rows[at-1].Usual.step.Role == Commit {
		at--
	}
	return slices.Insert(rows, at, Row{usual, Line{Mark: markAgain}})
}

func markSteps(lines []Line, mark string, applies func(*Step) bool) {
	for i := range lines {
		if applies(lines[i].step) {
			lines[i].Mark = mark
		}
	}
}

// withoutEnd removes the stops and starts of processes that follow the last step of the record.
// For a lost record they may be the explanation, so they stay until the sweep stops the second instance, or a process begins past the record.
func withoutEnd(lines []Line, isLost bool) []Line {
	end := len(lines)
	for end > 0 && lines[end-1].step.Role == Process {
		end--
	}
	if !isLost {
		return lines[:end]
	}
	for i := end; i < len(lines); i++ {
		if s := lines[i].step; s.Kind == trace.Stopped && s.Instance == trace.SecondInstance {
			return lines[:i]
		}
		if lines[i].isPastRecord {
			return lines[:i+1]
		}
	}
	return lines
}

// markHarm marks the writes that are missing, repeated or stale, and reports whether it has marked any.
func markHarm(rows []Row, usual, faulty *Path, harm Harm) bool {
	switch harm {
	case Missing:
		if faulty.MayHaveWritten() {
			return false // the steps do not prove that a write is missing
		}
		return markMissingWrites(rows, usual.Written()-faulty.Written())
	case Repeated:
		return markRepeats(rows, max(1, usual.Written()))
	}
	return markOverwrite(rows, faulty.ByResumed())
}

func (l *Line) changedSink() bool { return l.step != nil && l.step.ChangedSink() }

// markMissingWrites marks the first n rows in which only the run without faults writes to the sink.
func markMissingWrites(rows []Row, n int) (marked bool) {
	for i := range rows {
		if n > 0 && rows[i].Usual.changedSink() && !rows[i].Faulty.changedSink() {
			rows[i].Faulty.Mark, marked = markMissing, true
			n--
		}
	}
	return marked
}

// markRepeats marks the extra writes before the commit, if both runs write as often after it.
// For example, the later writes are for another order of the same product, and have only that id.
func markRepeats(rows []Row, expected int) (marked bool) {
	commit := slices.IndexFunc(rows, func(r Row) bool { return r.Faulty.step != nil && r.Faulty.step.Role == Commit })
	if commit < 0 {
		return markExtraWrites(rows, expected)
	}
	usualAfter := lists.Count(rows[commit:], func(r Row) bool { return r.Usual.changedSink() })
	faultyAfter := lists.Count(rows[commit:], func(r Row) bool { return r.Faulty.changedSink() })
	if usualAfter == faultyAfter && usualAfter < expected {
		return markExtraWrites(rows[:commit], expected-usualAfter)
	}
	return markExtraWrites(rows, expected)
}

// markExtraWrites marks the writes to the sink beyond the expected number.
func markExtraWrites(rows []Row, expected int) (marked bool) {
	if markRepeatedRequests(rows) {
		return true
	}
	written := 0
	for i := range rows {
		if !rows[i].Faulty.changedSink() {
			continue
		}
		written++
		if written > expected {
			rows[i].Faulty.Mark, marked = markAgain, true
		}
	}
	return marked
}

// markRepeatedRequests is markExtraWrites for a record with different writes to the sink, such as LPUSH and LTRIM. It marks each that has
// run more often than without the fault. It marks nothing if the fault has caused a new kind of write, which may replace any other.
func markRepeatedRequests(rows []Row) (marked bool) {
	var usual []*Step
	for _, row := range rows {
		if row.Usual.changedSink() {
			usual = append(usual, row.Usual.step)
		}
	}
	isNew := func(r Row) bool { return r.Faulty.changedSink() && !slices.ContainsFunc(usual, r.Faulty.step.IsLike) }
	if len(usual) == 0 || lists.Every(usual, usual[0].IsLike) || slices.ContainsFunc(rows, isNew) {
		return false
	}
	for i := range rows {
		if !rows[i].Faulty.changedSink() {
			continue
		}
		if n := slices.IndexFunc(usual, rows[i].Faulty.step.IsLike); n >= 0 {
			usual = slices.Delete(usual, n, n+1)
		} else {
			rows[i].Faulty.Mark, marked = markAgain, true
		}
	}
	return marked
}

// markOverwrite marks the row of a write that an instance has made after its pause. write may be nil.
func markOverwrite(rows []Row, write *Step) (marked bool) {
	for i := range rows {
		if s := rows[i].Faulty.step; write != nil && s != nil && s.Act == write.Act {
			rows[i].Faulty.Mark, marked = markOverwrites, true
		}
	}
	return marked
}

// MarkOvertaking marks the first step of the run with the fault for which overtakes reports true.
func (s *Story) MarkOvertaking(overtakes func(*trace.Act) bool) {
	for i := range s.Rows {
		if line := &s.Rows[i].Faulty; line.step != nil && overtakes(line.step.Act) {
			line.Mark = markOvertakes
			return
		}
	}
}

// maxAligned is the number of steps of each run that are looked for in the other.
const maxAligned = 500

// align sets equal steps side by side, as a diff does. Between equal steps, those of the run with the fault (right) come first.
func align(left, right []Line) (rows []Row) {
	n, m := min(len(left), maxAligned), min(len(right), maxAligned)
	common := commonLengths(left[:n], right[:m])
	for i, j := 0, 0; i < len(left) || j < len(right); {
		isInTable := i < n && j < m
		canSkipRight := isInTable && common[i][j+1] >= common[i+1][j]
		switch {
		case isInTable && left[i].key == right[j].key:
			rows = append(rows, Row{left[i], right[j]})
			i++
			j++
		case canSkipRight || i == len(left):
			rows = append(rows, Row{Faulty: right[j]})
			j++
		default:
			rows = append(rows, Row{Usual: left[i]})
			i++
		}
	}
	return rows
}

// commonLengths returns a table that has at [i][j] the length of the longest common subsequence of left[i:] and right[j:].
func commonLengths(left, right []Line) [][]int {
	common := make([][]int, len(left)+1)
	for i := range common {
		common[i] = make([]int, len(right)+1)
	}
	for i := range slices.Backward(left) {
		for j := range slices.Backward(right) {
			if left[i].key == right[j].key {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	return common
}

// lines returns the steps in words.
func (p *Path) lines(showsBoundaries bool) (lines []Line) {
	isEndOfRun := func(s Step) bool { return s.Kind == trace.Stopped && s.Fault == "" }
	steps := slices.DeleteFunc(p.withErrors(), func(s Step) bool { return p.isNoise(&s, showsBoundaries) })
	for len(steps) > 0 && isEndOfRun(steps[len(steps)-1]) {
		steps = steps[:len(steps)-1]
	}
	second := p.Find(func(s *Step) bool { return s.Instance == trace.SecondInstance })
	deliveries := map[string]int{} // by process
	for len(steps) > 0 {
		s := &steps[0]
		l, used := p.nextLine(steps, deliveries)
		if who := processLabel(s, second); who != "" {
			l.Text, l.key = who+": "+l.Text, s.Process+l.key
		}
		if s.isMeanwhile {
			l.Text, l.key = "meanwhile: "+l.Text, "meanwhile"
		}
		lines = append(lines, l)
		steps = steps[used:]
	}
	commit := 1 + slices.IndexFunc(lines, func(l Line) bool { return l.step.Role == Commit }) // a retry after it is another matter
	return append(countErrors(lines[:commit]), countErrors(lines[commit:])...)
}

// nextLine returns the line for the first of the steps, and how many steps the line covers. It counts a fetch in deliveries.
func (p *Path) nextLine(steps []Step, deliveries map[string]int) (l Line, used int) {
	s := &steps[0]
	l, used = p.line(s, deliveries[s.Process]), 1
	isAlsoUnknown := func(next *Step) bool { return s.Role == Unknown && next.Role == Unknown }
	for used < len(steps) && isAlsoUnknown(&steps[used]) {
		used++
	}
	startsNext := len(steps) > 1 && steps[1].Kind == trace.Started && steps[1].Instance == s.Instance
	switch {
	case s.Role == Unknown:
		l.Text = text.Plural(used, "call") + ", record unknown"
	case s.Role == Delivery && !s.isMeanwhile:
		deliveries[s.Process]++
	case s.Role == Process && startsNext: // such as: killed, and started again
		l.Text += ", and " + p.line(&steps[1], 0).Text
		used = 2
	}
	l.isPastRecord = p.startsPastRecord(&steps[used-1])
	return l, used
}

// processLabel names the process of a step, such as "worker". If the process has two instances, they are "worker 1" and "worker 2".
// second is any step of the second instance, or nil.
func processLabel(s, second *Step) string {
	if s.Instance == trace.SecondInstance {
		return strings.TrimSpace(s.Process + " 2")
	}
	hasInstance := s.Instance > 0
	if hasInstance && second != nil && s.Process == second.Process {
		return strings.TrimSpace(s.Process + " 1")
	}
	return s.Process
}

// line returns a step in words. deliveries is how often the record was delivered before.
func (p *Path) line(s *Step, deliveries int) Line {
	name := p.name(s)
	l := Line{Text: name, Fault: s.Fault != "", key: name, step: s}
	if s.Role == Delivery && deliveries > 0 && !s.isMeanwhile && s.fetchedFrom == "" {
		l.Text += " again"
	}
	if s.Answer != nil && s.Role == Request {
		l.Text += fmt.Sprintf(" (%t)", *s.Answer)
	} else if s.Rows != nil && s.Role == Request {
		l.Text += " (" + text.Plural(*s.Rows, "row") + ")"
	}
	if s.NoAck {
		l.Text += " (acks=0)"
	}
	if s.Others > 0 && s.Role != Delivery {
		l.Text += " with " + text.Plural(s.Others, "other")
	}
	if s.isOfAnother {
		l.Text += " of another record"
	}
	isSentByProgram := s.Role == Request || s.Role == OtherFault && s.Request != ""
	if fate := s.Fate(); fate != "" {
		if s.Request == trace.NotDelivered && strings.HasPrefix(s.Fault, "hold") {
			fate = "held, and " + fate
		}
		l.Text += ": " + fate
	} else if strings.HasPrefix(s.Fault, "crash lose") {
		l.Text += ": acknowledged, and then the leader crashed"
	} else if s.Fault != "" && isSentByProgram { // the fault has only delayed it
		l.Text += ", which was held"
	}
	if s.isRolledBack() {
		l.Text += ", not committed"
	}
	if !s.alignsByName() {
		l.key = l.Text
	}
	return l
}

// isRolledBack reports whether a write has succeeded inside a transaction that was never committed.
func (s *Step) isRolledBack() bool {
	if s.Role != Request || !s.Writes {
		return false
	}
	return s.Txn == trace.Inside && HasEffect(s.Act) && !s.Took
}

// alignsByName reports whether a step may share a row with a step of the other run that has the same name, but another result.
// A failed INSERT may not, so that its successful retry comes beside the usual INSERT.
func (s *Step) alignsByName() bool {
	switch s.Role {
	case OtherFault, Process:
		return false
	case Request:
		wroteNothing := s.Writes && !s.Took
		return !wroteNothing && s.Request != trace.NotDelivered
	}
	return true
}

// name returns what a step does, without its result, such as "Produce to invoices".
func (p *Path) name(s *Step) string {
	switch {
	case s.Role == Delivery && s.fetchedFrom != "":
		return "fetched from " + s.fetchedFrom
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
	case isRequest(s.Act):
		return s.Name()
	case s.Kind == trace.Started:
		return p.start(s)
	}
	return cmp.Or(s.Brief, s.Text)
}

// startsPastRecord reports whether a step starts a process that began to read after the record.
func (p *Path) startsPastRecord(s *Step) bool {
	if s.Kind != trace.Started {
		return false
	}
	at, isRead := p.state.Lives[s.Life].Positions[p.record.Partition]
	return isRead && at.First > p.record.Offset
}

// start describes the start of a process, with the offset at which it began to read the record's partition.
func (p *Path) start(s *Step) string {
	started := "started"
	if hasRunBefore(p.state, s.Act) {
		started = "started again"
	}
	at, isRead := p.state.Lives[s.Life].Positions[p.record.Partition]
	if !isRead {
		return started
	}
	if p.startsPastRecord(s) {
		return fmt.Sprintf("%s at offset %d, past this record", started, at.First)
	}
	return fmt.Sprintf("%s at offset %d", started, at.First)
}

// maxCall is the length of the text of a call, in characters.
const maxCall = 48

// brief leaves out the columns and values of an INSERT, and the end of a long statement.
func brief(call *trace.Act) string {
	if first := call.Access().First(); len(first.Inserts) > 0 && first.Brief != "" {
		return text.Printable(first.Brief)
	}
	return Brief(call.Text)
}

var insertInto = text.Regexp(`^(?i:(?:insert|replace)(?: ignore)? into) [^\s(]+`)

// Brief names a call as a story does, by its text alone.
func Brief(call string) string {
	if insert := insertInto().FindString(call); insert != "" {
		return insert
	}
	if start, isCut := text.CutEnd(call, maxCall); isCut {
		return text.WholeWords(call, len(start)) + "..."
	}
	return call
}
