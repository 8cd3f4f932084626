// Package compare compares what a program wrote in a run with faults with what it wrote without faults, and names
// the records that are lost or repeated.
//
// All of it is pure: runs in, findings out. It knows no broker, process or clock. It does not guess what the program meant,
// but it does guess which words identify a record (bestTier), and which columns of a table are amounts (expectValues). It keeps only
// the guesses on which two runs without faults agree.
package compare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// A Record is an input record, an output record, or a line of the effects as a value.
type Record = readback.Record

// An Input is a record that the program gets.
type Input struct {
	Topic string
	Record
	Line int // in its file
}

// A Run has the outputs of one run, by sink. See SinkKind for their names.
type Run map[string][]Record

// A Part returns a part of a record, and reports whether the record has it.
type Part func(*Record) ([]byte, bool)

// Rules say how to compare. Each function may be nil, and may return nil.
type Rules struct {
	Input    *Index                 // never nil
	Identity func(sink string) Part // the part that identifies an output
	Last     func(sink string) Part // the aggregate, if the sink holds updates of one for each key
	// Early has the outputs from before there was any input. A program may write those at each start.
	Early  Run
	Tables map[string][]Column // by sink
	// Partition returns the partition of an input record. Ordered and FileOf need it.
	Partition func(input int) int32
	// Ordered compares the order of the outputs in topics, too.
	Ordered bool
	// FileOf returns the file of an input record. It is nil unless every run gets a file only after the program has handled the one before.
	FileOf func(input int) int
	// OnlyWords is for runs whose input has other offsets: an identity or a column may be an offset. Sinks without words are not compared.
	OnlyWords bool
	// TransitTables are the tables through which records only pass, such as an outbox.
	TransitTables []string
	// LeftOut has the input records that may have an output or none. Only words can leave them out.
	LeftOut map[int]bool
	// GivenUp has the user's names of the statuses and sinks that record a failure.
	GivenUp []string
	// Ignores reports whether the user ignores a field, see FieldName.
	Ignores func(name string) bool
	Clock   Clock

	links Links // NewReference finds them, and applies them to Early and Tables
}

func (r *Rules) ignores(sink, path string) bool {
	return r.Ignores != nil && r.Ignores(FieldName(sink, path))
}

// A Kind is a kind of finding.
type Kind string

// The kinds of findings, the worst first.
const (
	Lost       Kind = "lost"         // fewer outputs than without faults
	Unexpected Kind = "not expected" // an output that does not exist without faults
	Duplicated Kind = "duplicated"   // more outputs than without faults
	WrongValue Kind = "wrong value"  // a field has another value
	Reordered  Kind = "reordered"    // the outputs of a key come in another order
	Moved      Kind = "moved"        // lost in one sink, and found in a dead letter topic
	Waiting    Kind = "waiting"      // lost in one sink, and found in one of Rules.TransitTables
)

// Kinds lists the kinds of findings, the worst first.
var Kinds = []Kind{Lost, Unexpected, Duplicated, WrongValue, Reordered, Moved, Waiting}

// NoInput is Subject.Input if the input record is unknown.
const NoInput = -1

// A Subject is a record that a finding names.
type Subject struct {
	Name   string // a word of the input record, an identity, or the key of an aggregate
	Input  int    // the index of the input record, or NoInput
	Detail string // for an aggregate or an amount, its two values

	Shared    bool   // other input records may have the word, too, and Input is the first
	IsPartial bool   // the record has some of its outputs, so only the multiset shows its loss
	Holder    Holder // of a missing record, or of the records that an amount lacks
	Stale     *Stale // nil unless the snapshots name the record; it may then have a Field with its values

	// Only a wrong value has these.
	Field      string
	Row        string // the words between the field and its values, such as ` of "cem"`
	Values     string // the rest of Detail
	Role       Role
	Got, Want  string       // "" for null
	Excess     int          // 1 if an amount is too high, and -1 if it is too low
	Overshoots bool         // the amount has moved further than without faults, up or down
	RowWord    string       // see values.rowWord
	Means      Kind         // Lost or Duplicated, if the amounts of the input explain the difference so
	IsOwn      bool         // the field is in an output of the record; otherwise the record only fits the difference
	IsVersion  bool         // the amount counts the steps by which the row has come to its status
	IsStatus   bool         // the text is compared only because several records write its row in a fixed order
	IsOfInput  bool         // see Links.IsOfInput
	excess     *excessOfSum // nil unless the amount seems to have records twice
}

// A Finding is one kind of difference in one sink.
type Finding struct {
	Kind     Kind
	Sink     string
	Records  int       // how many records differ
	Subjects []Subject // those that can be named, in the order of the run without faults
	Holder   Holder    // the first that one of its records has
}

// IsStale reports whether the snapshots have found it.
func (f *Finding) IsStale() bool { return len(f.Subjects) > 0 && f.Subjects[0].Stale != nil }

// A Method is how the outputs of a sink are compared.
type Method string

// The methods.
const (
	ByWords    Method = "words"    // the words of each input record are counted
	ByIdentity Method = "identity" // each identity is counted
	ByLast     Method = "last"     // the last value of each key is compared
	ByCount    Method = "count"    // only the outputs are counted, so a duplicate can hide a loss
	ByValues   Method = "values"   // a table without words of the input: only Sink.Values are compared
	ByRows     Method = "rows"     // of a whole state: the rows are counted by Sink.Values
	NotAtAll   Method = "none"     // the outputs do not depend on the input
)

// A Sink says how a sink is compared.
type Sink struct {
	Name    string `json:"name"`
	Method  Method `json:"method"`
	Records int    `json:"records"` // without faults
	// Values has the columns of a table whose values are compared, too.
	Values []string `json:"values,omitempty"`
	// Fields has the other fields that are compared, in the outputs of each record.
	Fields []string `json:"fields,omitempty"`
	// Skipped has the fields whose values are not compared.
	Skipped []Skipped `json:"skipped,omitempty"`
	// Ordered is the number of keys whose order is compared.
	Ordered int `json:"ordered,omitempty"`
	// PerRecord has the least and the most outputs of an input record that has any. It is nil unless words show that.
	PerRecord []int `json:"per_record,omitempty"`
	// Traced is the number of input records that PerRecord is about.
	Traced int `json:"traced,omitempty"`
	// Twice says that each output has an equal one.
	Twice bool `json:"twice,omitempty"`
	// Positions is the number of Values that look like offsets or sequence numbers, and of the references that are followed.
	Positions int `json:"-"`
	// OnlyPoints says that a row has nothing of its record but references to new rows, as in a log of deliveries.
	OnlyPoints bool `json:"-"`
}

// An expectation is what one sink holds without faults.
type expectation interface {
	// compare adds the differences of the outputs of another run.
	compare(outputs []Record, d differences)
}

// differences collects the findings of one sink.
type differences map[Kind]*Finding

// add adds n records that cannot be named.
func (d differences) add(kind Kind, n int) *Finding {
	if d[kind] == nil {
		d[kind] = &Finding{Kind: kind}
	}
	d[kind].Records += n
	return d[kind]
}

// name adds one record that can be named.
func (d differences) name(kind Kind, s Subject) {
	f := d.add(kind, 1)
	f.Subjects = append(f.Subjects, s)
}

// count adds the difference of two numbers of outputs.
func (d differences) count(want, got int) {
	if got < want {
		d.add(Lost, want-got)
	} else if got > want {
		d.add(Duplicated, got-want)
	}
}

// A Reference is what a program writes without faults.
type Reference struct {
	rules        Rules
	sinks        []Sink
	expectations map[string]expectation
	fields       map[string]*ownFields
	multisets    map[string]*multiset
	traced       map[string]*words              // nil for a sink without words
	pooled       map[string]map[string]Elements // by sink and path, see expectPooled
	disorders    []Disorder
}

// A Disagreement is the error of NewReference if the two runs differ.
type Disagreement struct {
	Sink   string
	Detail string
}

func (d *Disagreement) Error() string { return fmt.Sprintf("%s: %s", d.Sink, d.Detail) }

// NewReference returns the reference for two runs without faults. The error is a *Disagreement.
func NewReference(rules Rules, a, b Run) (*Reference, error) {
	links := FindLinks(rules.Input.input, rules.Tables, rules.Early, a, b)
	rules.links, rules.Tables, rules.Early = links, links.columns(rules.Tables), links.Follow(rules.Early)
	a, b = links.Follow(a), links.Follow(b)
	r := &Reference{rules: rules, expectations: make(map[string]expectation), fields: make(map[string]*ownFields), multisets: make(map[string]*multiset), traced: make(map[string]*words)}
	r.pooled = make(map[string]map[string]Elements)
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	for _, sink := range slices.Compact(names) {
		if len(a[sink])+len(b[sink]) == 0 {
			continue
		}
		s := Sink{Name: sink, Records: len(a[sink])}
		if err := r.addSink(s, a[sink], b[sink]); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// addSink learns what to expect of a sink from its outputs in the two runs without faults.
func (r *Reference) addSink(s Sink, a, b []Record) error {
	rules := &r.rules
	expected, traced, problem := rules.expect(&s, a, b)
	if rules.OnlyWords && s.Method != ByWords {
		s.Method, expected = NotAtAll, anything{}
	} else if problem != "" {
		return &Disagreement{s.Name, problem}
	}
	expected = r.withOrder(&s, expected, traced, a, b)

	// Fields are compared only in outputs that words trace to their input records.
	if traced != nil && !rules.OnlyWords {
		r.fields[s.Name] = rules.expectOwnFields(&s, traced, labelsOf(expected), a, b)
	}
	if r.fields[s.Name] == nil && s.Method != NotAtAll {
		s.Skipped = unowned(&s, expected, rules.Tables[s.Name])
	}
	if m := r.newMultiset(&s, traced, labelsOf(expected), a, b); m != nil {
		r.multisets[s.Name] = m
		if s.PerRecord != nil {
			s.PerRecord = m.perRecord()
		}
	}
	if t, isTable := expected.(*table); isTable && t.values != nil {
		t.arrays = rules.expectArrays(&s, t.values, b)
		t.values.statuses.list(&s)
	} else if !isTable && s.Method == ByWords {
		r.pooled[s.Name] = rules.expectPooled(&s, a, b)
	}
	if s.PerRecord != nil && traced != nil {
		s.Traced = len(traced.records)
	}
	s.Twice = s.PerRecord != nil && areAllRepeated(rules.readable(s.Name, a))
	r.sinks = append(r.sinks, s)
	r.expectations[s.Name], r.traced[s.Name] = expected, traced
	return nil
}

// expect chooses the method for a sink. w is nil unless its outputs have words of the input. If the runs disagree, problem says how.
func (r *Rules) expect(s *Sink, a, b []Record) (e expectation, w *words, problem string) {
	if columns, isTable := r.Tables[s.Name]; isTable {
		e, problem = r.expectTable(s, columns, a, b)
		if t, ok := e.(*table); ok {
			w = t.words
		}
		return e, w, problem
	}
	if part := partOf(r.Last, s.Name); part != nil {
		s.Method = ByLast
		e, problem = expectLast(part, s.Name == Effects, r.Input, a, b)
		return e, nil, problem
	}
	early := len(r.Early[s.Name])
	w, problem = r.expectWords(a, b, early == 0)
	switch part := partOf(r.Identity, s.Name); {
	case part != nil && hasPart(part, a) && !r.OnlyWords:
		s.Method = ByIdentity
		e, problem = expectIdentities(part, r.Input, a, b)
	case w != nil:
		s.Method, s.PerRecord, e = ByWords, w.perRecord(), w
	case early >= len(a) && len(a) > 0: // the program has written all of them at its start
		s.Method, e = NotAtAll, anything{}
	default:
		s.Method, e, problem = ByCount, count(len(a)), differentCounts(a, b)
	}
	return e, w, problem
}

func partOf(parts func(string) Part, sink string) Part {
	if parts == nil {
		return nil
	}
	return parts(sink)
}

func hasPart(part Part, outputs []Record) bool {
	return slices.ContainsFunc(outputs, func(r Record) bool { _, ok := part(&r); return ok })
}

// differentCounts describes how the numbers of outputs of two runs differ. It returns "" if they are equal.
func differentCounts(a, b []Record) string {
	if len(a) == len(b) {
		return ""
	}
	return fmt.Sprintf("%d records in one run and %d in the other", len(a), len(b))
}

// areAllRepeated reports whether each of some outputs has the key and the value of another one.
func areAllRepeated(outputs []Record) bool {
	copies := make(map[[2]string]int, len(outputs)/2)
	for _, r := range outputs {
		copies[[2]string{string(r.Key), string(r.Value)}]++
	}
	return !slices.Contains(slices.Collect(maps.Values(copies)), 1)
}

// count expects a number of outputs.
type count int

func (c count) compare(outputs []Record, d differences) { d.count(int(c), len(outputs)) }

// anything expects any outputs.
type anything struct{}

func (anything) compare([]Record, differences) {}

// Sinks returns the sinks that have outputs without faults, sorted by name.
func (r *Reference) Sinks() []Sink { return r.sinks }

// Compare returns the differences of a run, the worst kind first.
func (r *Reference) Compare(run Run) (all []Finding) {
	run = r.rules.links.Follow(run)
	waiting, moreWaiting := r.sideOutputsIn(run, r.isTransit)
	dead, moreDead := r.sideOutputsIn(run, r.MayTakeDeadLetters)
	for _, sink := range r.sinks {
		d := differences{}
		e := r.expectations[sink.Name]
		e.compare(run[sink.Name], d)
		if t, isTable := e.(*table); isTable && d[WrongValue] != nil {
			t.values.explain(d[WrongValue], dead)
			for i, s := range d[WrongValue].Subjects {
				d[WrongValue].Subjects[i].IsOfInput = r.rules.links.IsOfInput(sink.Name, s)
			}
		}
		d.addFromArrays(r.compareArrays(sink.Name, run[sink.Name]))
		if m := r.multisets[sink.Name]; m != nil {
			m.addItems(run[sink.Name], d)
		}
		if len(d) == 0 { // a duplicated output repeats its arrays, too
			d.addFromArrays(r.repeatsInPooled(sink.Name, run[sink.Name]))
		}
		r.relocate(d, dead, moreDead, HasValue, Moved)
		r.relocate(d, waiting, moreWaiting, HasOther, Waiting)
		if r.MayTakeDeadLetters(sink.Name) {
			delete(d, Unexpected) // a fault may add dead letters
		}
		for _, f := range d {
			f.Sink = sink.Name
			all = append(all, *f)
		}
	}
	sortFindings(all)
	return all
}

// CompareAborted is Compare for a run in which one input record was only in an aborted transaction. That record is
// rightly missing.
func (r *Reference) CompareAborted(run Run, input int) []Finding {
	if findings := r.Compare(run); Has(findings, Lost) || Has(findings, WrongValue) {
		return nil
	}
	// Nothing is missing, so the program has read the aborted record. The finding names the first sink that is compared.
	sink := r.sinks[max(0, slices.IndexFunc(r.sinks, func(s Sink) bool { return s.Method != NotAtAll }))].Name
	return []Finding{{Kind: Unexpected, Sink: sink, Records: 1, Subjects: []Subject{{Name: r.rules.Input.Name(input), Input: input}}}}
}

// Effective returns the input records that have outputs in most sinks, in their order. If no output can be traced to
// its input, these are all. A record with an equal one is none of them, because that may hide its loss.
func (r *Reference) Effective() (inputs []int) {
	sinks := make([]int, r.rules.Input.Len()) // in how many each input record has outputs
	// An empty run has lost every output, so its findings name all records that have one.
	for _, f := range r.Compare(nil) {
		if r.isMerged(f.Sink) {
			continue
		}
		for _, s := range f.Subjects {
			if s.Input != NoInput {
				sinks[s.Input]++
			}
		}
	}
	for i := range r.rules.Input.firstOf {
		sinks[i] = -1
	}
	most := slices.Max(append(sinks, 0))
	for i, n := range sinks {
		if n == most {
			inputs = append(inputs, i)
		}
	}
	return inputs
}

// Has reports whether there is a finding of a kind.
func Has(findings []Finding, kind Kind) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Kind == kind })
}
