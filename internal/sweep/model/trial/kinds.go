package trial

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// This file has the kinds of records or requests, and the cells that are aimed at them.

// A Kind is the records or requests that the program treats alike. Faults hit one of them.
type Kind struct {
	Name   string // in the names of its cells: events-9 for the ninth record of events, or the route of a request
	Label  string // its topic or route, and what sets it apart there, such as: events type=refund
	Source string // that topic or route
	Record int    // the index of the record or request that faults hit, or AnyRecord
	Line   int    // of that record
	Count  int    // of its records
	Sinks  []string
	Steps  []Step

	MovedBy   int  // how far Record lies after the record in Name, whose loss the next record would hide
	IsUnnamed bool // no field of the input sets it apart, so Label names one record
	IsLeftOut bool // it is beyond the limit
	IsEarlier bool // its file is whole before the usual cells begin
	// NewValues is the number of values that no earlier kind has.
	NewValues int
}

// DefaultMaxKinds is the number of kinds of records that get cells.
const DefaultMaxKinds = 12

// OtherWrites is the name of the kind that has the writes which no chosen record causes, such as those on a timer. Its Record is AnyRecord.
const (
	OtherWrites = "other"
	AnyRecord   = -1
)

// A Step is a call, or the first Produce to a topic.
type Step struct {
	dependency.Point
	Dependency string // "" for a Produce
	Topic      string
	Number     int // among the calls to the dependency, from 1

	HasCells bool // the usual cells, whose names have no @, already hit it
	IsRelays bool // it sends a row of an outbox, or marks that
}

// IsProduce reports whether a step is a Produce. Any other step is a call to a dependency.
func (s Step) IsProduce() bool { return s.Topic != "" }

// ProduceStep returns the step of a Produce. instance may be dependency.AnyInstance.
func ProduceStep(topic string, instance int) Step {
	return Step{Topic: topic, Point: dependency.Point{Text: "Produce to " + topic, Nth: 1, Writes: true, Instance: instance}}
}

// Key is the same for the same call or topic of one process.
func (s Step) Key() string {
	shape := s.Shape
	if s.EndOf != "" { // the shape of a commit has the last statement, which may be that of any record in a batch
		shape = "the commit of " + s.EndOf
	}
	return fmt.Sprint(s.Instance, " ", s.Dependency, " ", shape, s.Topic)
}

// IsHitBy reports whether a trial is at this call or topic. Whose record it is at is not asked.
func (s Step) IsHitBy(t Trial) bool {
	if s.Topic == "" {
		at := t.Point.Call
		return t.Point.Dependency == s.Dependency && at.Shape == s.Shape && at.EndOf == s.EndOf && at.Nth == s.Nth && at.Instance == s.Instance
	}
	api, conditions, _ := strings.Cut(t.Point.Requests, " ")
	return api == "produce" && (!strings.Contains(conditions, "topic=") || strings.Contains(" "+conditions+" ", TopicCondition([]string{s.Topic})+" "))
}

// StepsOf returns the steps of one process. Instance 0 stands for all.
func (k *Kind) StepsOf(instance int) []Step {
	return slices.DeleteFunc(slices.Clone(k.Steps), func(s Step) bool { return instance != 0 && s.Instance != 0 && s.Instance != instance })
}

// PointsAt returns the calls to one dependency among some steps.
func PointsAt(steps []Step, name string) (points []dependency.Point) {
	for _, s := range steps {
		if s.Dependency == name {
			points = append(points, s.Point)
		}
	}
	return points
}

// CountDurableWrites counts the commits, and the writes outside a transaction.
func CountDurableWrites(steps []Step) (n int) {
	for _, s := range steps {
		if s.Writes && !s.InTxn {
			n++
		}
	}
	return n
}

// Like returns the index of the first kind of the same topic or route for which a process takes the same steps as for the kind with an index.
func (pr *Profile) Like(kind, instance int) int {
	own := &pr.Kinds[kind]
	return slices.IndexFunc(pr.Kinds, func(k Kind) bool { return k.Source == own.Source && k.HasStepsOf(own, instance) })
}

// HasStepsOf reports whether a process takes the same steps for two kinds. A loop counts once.
func (k *Kind) HasStepsOf(other *Kind, instance int) bool {
	isRepeat := func(s Step) bool { return s.Nth > 1 }
	return slices.EqualFunc(slices.DeleteFunc(k.StepsOf(instance), isRepeat), slices.DeleteFunc(other.StepsOf(instance), isRepeat), func(a, b Step) bool {
		return a.Key() == b.Key() && a.InTxn == b.InTxn
	})
}

// At returns a trial that is aimed at a record. name is that of Kind.
func (t Trial) At(name string, record int) Trial {
	t.Position, t.Kind, t.Record, t.AtLaunch = t.Position+cell.KindSign+name, name, record, false
	return t
}

// A NamedRecord is an input record at which a cell is aimed, although it may be that of no kind.
type NamedRecord struct {
	Name   string // see Kind
	Record int
}

// IsAtTopicEnd reports whether a cell is the kill after the last record of the first topic.
func (pr *Profile) IsAtTopicEnd(c cell.Cell) bool {
	return pr.TopicEnd != nil && c.Kind == pr.TopicEnd.Name && c.API == "offset_commit" && c.Phase == cell.After
}

// IsKillInLastFile reports whether a cell is the kill in the last file of a program that commits nothing.
func IsKillInLastFile(c cell.Cell) bool {
	return c.API == "fetch" && c.Fault == cell.Kill && c.Kind != "" && c.Request == ""
}

// For returns a trial for an input in which its record has another index.
func (t Trial) For(record int) Trial {
	t.Record = record
	for _, of := range []*lists.Position{&t.Point.Of, &t.Point.Call.Of} {
		if of.IsSet() {
			*of = lists.At(record)
		}
	}
	return t
}

// AtStep returns the cell in which an action hits a step of a kind.
func (pr *Profile) AtStep(k *Kind, s Step, phase, fault string, action Action) Trial {
	if s.Topic == "" {
		point := Point{Dependency: s.Dependency, Phase: phase, Call: s.Point}
		t := Trial{Cell: cell.New(s.Dependency, phase, fault, strconv.Itoa(s.Number), ""), Point: point, Action: action}
		return t.At(k.Name, k.Record)
	}
	at := cell.FirstRequest
	if len(pr.Outputs) > 1 {
		at.Name = cell.FirstIn + s.Topic
	}
	t := Target{"produce", TopicCondition([]string{s.Topic}) + FirstAttempt, 1}.Trial(phase, fault, action, at)
	t.Point.Of = s.Of
	return t.At(k.Name, k.Record)
}
