// Package trial finds the places in a program at which a fault can happen. A trial is a cell with all that is needed to play it.
package trial

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Trial is a cell with what it takes to play it. Runs without faults and single runs are trials, too.
type Trial struct {
	cell.Cell
	Purpose   Purpose
	Point     Point
	Action    Action
	AtLaunch  bool          // the broker starts with the rule, so that it comes before those of a scenario
	ExtraTime time.Duration // that the run gets beyond its limit, because the fault lasts so long
	// AwaitsClient says that the fault lasts until the client gives up. Its retries do not count against the limit.
	AwaitsClient bool

	Record int // that the fault is aimed at if the cell of a service has a Kind, or AnyRecord
	// IsRedundant says that other cells find the same. It runs only if a pattern or an earlier report asks for it.
	IsRedundant bool
	IsQuick     bool // it is among the cells that find the most bugs, see faults.MarkQuick

	IsProven    bool // the runs without faults have shown its bug, so it counts whatever --only selects
	InputEnd    int  // the number of records or requests that the run gets; 0 for all
	AloneUntil  int  // if it is not 0, the run gets Record alone, and then only the records up to this number; see play.Alone
	AwaitsRetry bool // see Player.awaitsRetry
	AwaitsTrap  bool // an earlier run of the cell has not come to its fault, see play.Player.AwaitTrap
	KeepsBack   bool // the last record of each partition comes only when the program is silent, see play.Player.keepBack
	AwaitsStall bool // an earlier run of the cell has stalled, see play.stallWait

	FileDelay time.Duration // for which the first input file after the fault waits at least, if the files are fed in order

	Roles // of its call, in an application

	RequestIndex int      // the index of the request that the fault is at
	Topics       []string // that get a bad record, or in which a record waits
	LeftOut      []int    // the requests that a run without faults does not send
	Pair         Pair
	Swap         Swap
	Lag          Lag
	OnePartition []string // the topics that get one partition in place of the two that the sweep has chosen

	FailedWrites []Point // the writes that fail, too; see failFailureRecords

	OtherIDs   bool // see stage.Config
	MayKill    bool // see Situation
	KeepLeases bool // the sweep does not let any lease run out

	WithoutFault bool // the script takes all its other steps; see Fault.HasOwnPace

	NeedsTwo   bool // it is played only with baseline.ChosenPartitions.Two
	HasMachine bool // no other run of the sweep is alive meanwhile

	KeepsCommand bool // the run starts the user's jar, also if the sweep has extracted it
}

// An Untried is something that a sweep has left out.
type Untried struct {
	What string `json:"what"`
	Why  string `json:"why,omitempty"`  // if it does not apply to the program
	Flag string `json:"flag,omitempty"` // that tries it

	Process    string `json:"-"` // that it is about, if the same may be tried in another
	LeftOutBy  string `json:"-"` // the flags of the user that have deselected it, or ""
	IsUsual    bool   `json:"-"` // almost every sweep of such a program leaves it out, so a short report only counts it
	IsUntested bool   `json:"-"` // Result.Untested has it, too, and the text of a pass says it only there
}

// Text says what is left out, why, and which flag tries it.
func (u Untried) Text() string {
	s := u.What
	if u.Why != "" {
		s += ": " + u.Why
	}
	if u.Flag != "" {
		s += " (use " + u.Flag + ")"
	}
	return s
}

func NotTried(what, why, flag string) []Untried { return []Untried{{What: what, Why: why, Flag: flag}} }

// UsuallyNotTried is NotTried for an entry that IsUsual.
func UsuallyNotTried(what, why, flag string) []Untried {
	return []Untried{{What: what, Why: why, Flag: flag, IsUsual: true}}
}

// Deselected returns the entry for the cells that some flags have left out.
func Deselected(cells int, flags string) Untried {
	return Untried{What: text.Plural(cells, "other cell"), Why: "left out by " + flags, LeftOutBy: flags}
}

// Scripted returns a cell whose fault the script causes itself.
func Scripted(api, phase, fault string) []Trial {
	return []Trial{{Cell: cell.New(api, phase, fault, cell.First, "")}}
}

// A Target is the requests of one API that a fault may hit.
type Target struct {
	Api, Conditions string
	Requests        int
}

// NewTarget returns the requests of an API that meet the conditions of a fault rule. requests is their number without faults.
func NewTarget(api, conditions string, requests int) Target { return Target{api, conditions, requests} }

// Trial returns the cell in which an action hits one of the requests.
func (t Target) Trial(phase, fault string, action Action, at cell.Position) Trial {
	point := Point{Phase: phase, Requests: t.Api + t.Conditions + at.Condition()}
	return Trial{Cell: cell.New(t.Api, phase, fault, at.Name, point.Rule(action)), Point: point, Action: action}
}

// AtNth returns a trial at the nth of the requests to the broker whose first it hits. It does not change a trial at a call.
func (t Trial) AtNth(n int) Trial {
	if t.Point.Requests != "" {
		t.Point.Requests += cell.Position{Nth: n}.Condition()
		t.Cell = cell.New(t.API, t.Phase, t.Fault, t.Position, t.Point.Rule(t.Action))
	}
	return t
}

// Trials returns the cells for the first, the middle and the last request. The broker starts with their rules, unless the script has to feed
// the leading records first.
func (pr *Profile) Trials(t Target, phase, fault string, action Action) (all []Trial) {
	for _, at := range cell.Positions(t.Requests) {
		trial := t.Trial(phase, fault, action, at)
		trial.AtLaunch = pr.Leading == 0 || at.Nth > 1 || t.Api == "produce" || t.Api == "fetch"
		all = append(all, trial)
	}
	return all
}

func (pr *Profile) ProduceTarget() Target {
	return Target{"produce", TopicCondition(pr.Outputs) + " attempt=1", pr.Produces}
}

func (pr *Profile) AcknowledgeTarget() Target {
	return Target{"share_acknowledge", "", pr.Acknowledges}
}

func (pr *Profile) CommitTargets() []Target {
	return append(pr.CoordinatorTargets(), pr.AcknowledgeTarget())
}

// CoordinatorTargets returns the commits that go to a coordinator.
func (pr *Profile) CoordinatorTargets() []Target {
	return []Target{{"offset_commit", "", pr.Commits}, {"txn_offset_commit", "", pr.TxnCommits}, {"end_txn", "", pr.TxnEnds}}
}

// FetchTarget returns the first Fetch of a consumer that has got input. The first fetches are empty, so it is the first from an offset above 0.
func (pr *Profile) FetchTarget() Target {
	if pr.Records == 0 || len(pr.Inputs) == 0 || pr.IsShareConsumer() {
		return Target{}
	}
	return Target{"fetch", fmt.Sprintf("%s offset=1..%d", TopicCondition(pr.Inputs), pr.Records), 1}
}

// MaxOwnCells is the number of output topics that get cells of their own.
const MaxOwnCells = 10

// InEachTopic returns a cell for the first Produce of each output topic, if there are several. A program may wait for the result in
// one topic, and not in another.
func (pr *Profile) InEachTopic(fault string, action Action) (all []Trial) {
	for _, topic := range pr.Outputs[:min(len(pr.Outputs), MaxOwnCells)] {
		if len(pr.Outputs) > 1 {
			t := Target{"produce", TopicCondition([]string{topic}) + " attempt=1", 1}.Trial(cell.Before, fault, action, cell.Position{Name: cell.FirstIn + topic, Nth: 1})
			t.AtLaunch = true
			all = append(all, t)
		}
	}
	return all
}

// TopicCondition returns the condition of a fault rule for topics. It is "" if the rule would become too long.
func TopicCondition(topics []string) string {
	list := strings.ReplaceAll(strings.Join(topics, ","), naming.PlaceholderRun, "*")
	if list == "" || len(list) > fault.MaxRuleLength/2 {
		return ""
	}
	return " topic=" + list
}

// AtCalls returns a cell for the chosen points of all dependencies. The first call to the registry meets only the faults of this file.
func (pr *Profile) AtCalls(phase, fault string, action Action, chosen func(*Calls, dependency.Point) bool) (all []Trial) {
	for i := range pr.Calls {
		c := &pr.Calls[i]
		if c.Dependency == spec.RegistryVariable && (action == Hold || action == Withhold || phase == cell.After) {
			continue
		}
		for n, at := range c.Points {
			if pr.makes(at) && chosen(c, at) {
				point := Point{Dependency: c.Dependency, Phase: phase, Call: at}
				all = append(all, Trial{Cell: cell.New(c.Dependency, phase, fault, strconv.Itoa(n+1), ""), Point: point, Action: action})
			}
		}
	}
	return all
}

func AnyCall(*Calls, dependency.Point) bool { return true }

func IsHTTP(c *Calls, _ dependency.Point) bool { return c.Kind == dependency.HTTP }

func HasWrite(points []dependency.Point) bool {
	return slices.ContainsFunc(points, func(p dependency.Point) bool { return p.Writes })
}

// IsFirst reports whether the cell is not at a later request of its kind. The position of a call to a dependency is a number.
func (t Trial) IsFirst() bool {
	return t.Position != cell.Middle && t.Position != cell.Last && t.Position != cell.Each
}
