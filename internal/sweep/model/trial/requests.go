package trial

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file finds the places at which a fault can meet a request.

// A RequestProfile is what the processes do for one request without faults.
type RequestProfile struct {
	Index  int
	Label  string // such as POST /orders (line 12)
	Route  string // as a part of the name of a cell, such as POST-orders
	HasKey bool
	Peers  []int // all requests of the route that have an effect

	Kind     int  // its index in Profile.Kinds
	IsBranch bool // only its body sets it apart from an earlier operation

	LikeKey string // see httpfile.Request

	Processes []ProcessProfile
	Calls     []Calls
	First     *Point // its first write, if it makes one before it responds

	Swap     Swap             // of the route, if this is its first profile
	Overlaps []Overlap        // of any request of the route
	Roles    map[Caller]Roles // of the calls that a consumer may make for it

	// Openers has the first request that gives each consumer a record, for those that first get one of this route.
	Openers map[int]*RequestProfile // by instance
}

// A Swap is two similar requests that a run sends in reverse order. The first lacks effects that all later ones have.
type Swap struct {
	First, Second int
	Sinks         []string // of those effects
}

// IsSet reports whether there are such requests.
func (s Swap) IsSet() bool { return len(s.Sinks) > 0 }

// A Caller is a process, with the shape of one of its calls.
type Caller struct {
	Instance int
	Shape    string
}

// Roles say which parts of a process may make a call. One process may have the HTTP handler, a relay and a consumer, and nothing on the
// wire tells them apart. The zero value is a call that is not the consumer's.
type Roles struct {
	IsAfterFetch bool // it may be the consumer's
	MayBeHandler bool // but it has come before the response in every run
	MayBeRelay   bool // but it only changes a table that is polled
}

// FirstWrite returns the point of the first write among the chosen acts of the request, or nil. The same process may have made that
// write before, as a handler and then as a consumer.
func (r *RequestProfile) FirstWrite(acts []trace.Act, run string, chosen func(i int) bool) *Point {
	for i, act := range acts {
		if !chosen(i) {
			continue
		}
		earlier := len(slices.DeleteFunc(slices.Clone(acts[:i]), func(other trace.Act) bool {
			return other.Instance != act.Instance || other.Topic != act.Topic || act.Topic == "" && (other.Text != act.Text || other.Writes != act.Writes)
		}))
		if act.Topic != "" {
			return &Point{Phase: cell.Before, Requests: ProducesTo(naming.PlainName(act.Topic, run)) + cell.Position{Nth: earlier + 1}.Condition()}
		}
		for _, c := range r.Calls {
			points := slices.DeleteFunc(slices.Clone(c.Points), func(p dependency.Point) bool {
				return !p.Writes || p.Text != act.Text || p.Instance != 0 && p.Instance != act.Instance
			})
			if earlier < len(points) && c.Dependency == act.Dependency {
				return &Point{Dependency: c.Dependency, Phase: cell.Before, Call: points[earlier]}
			}
		}
	}
	return nil
}

func ProducesTo(topic string) string { return "produce" + TopicCondition([]string{topic}) }

// TheProcess stands for the name of the cell's process in Fault.Moment.
const TheProcess = "{process}"

// A Hit is a fault at a kind of write.
type Hit struct {
	phase, fault string
	action       Action
	conditions   string // of its rule
}

// NewHit returns the hit of a fault, which takes an action before or after a write that meets the conditions of a fault rule.
func NewHit(phase, fault string, action Action, conditions string) Hit {
	return Hit{phase, fault, action, conditions}
}

// FirstAttempt is the condition for a Produce that is no retry.
const FirstAttempt = " attempt=1"

// at returns the profile of one process at a request.
func (pr *Profile) at(r *RequestProfile, s ProcessProfile) *Profile {
	part := pr.of(s)
	part.Request, part.Calls, part.Inputs, part.Group, part.Records = r, r.Calls, s.Inputs, s.Group, 1
	return part
}

// FirstWriter returns the process that makes the first write.
func (r *RequestProfile) FirstWriter() ProcessProfile {
	makes := func(s ProcessProfile) bool {
		return s.Instance == r.First.Call.Instance || slices.ContainsFunc(s.Outputs, func(topic string) bool { return ProducesTo(topic) == r.First.Requests })
	}
	return r.Processes[max(0, slices.IndexFunc(r.Processes, makes))]
}

// Trial returns a cell that is named after its point.
func (r *RequestProfile) Trial(position string, h Hit, at Point) Trial {
	at.Phase = h.phase
	api, _, _ := strings.Cut(at.Dependency+at.Requests, " ")
	if at.Requests != "" {
		at.Requests += h.conditions
	}
	t := Trial{Cell: cell.New(api, h.phase, h.fault, position, at.Rule(h.action)), Point: at, Action: h.action, RequestIndex: r.Index}
	t.Request = r.Label
	return t
}

// Named returns a trial with another API and phase in its name.
func (t Trial) Named(api, phase string) Trial {
	c := cell.New(api, phase, t.Fault, t.Position, t.Rule)
	c.Request = t.Request
	t.Cell = c
	return t
}

// HitCalls returns the cells at the chosen commits, and writes outside a transaction, of a process at a request.
func (pr *Profile) HitCalls(chosen func(*Calls, dependency.Point) bool, hits ...Hit) (all []Trial) {
	r := pr.Request
	for i := range pr.Calls {
		c := &pr.Calls[i]
		stored := lists.Filter(c.Points, func(p dependency.Point) bool { return p.Txn != nil && pr.makes(p) })
		var txns []*dependency.Transaction
		for _, p := range stored {
			txns = append(txns, p.Txn)
		}
		for n, name := range TransactionNames(txns) {
			for _, h := range hits {
				if chosen(c, stored[n]) {
					all = append(all, pr.HitCall(r.Route+"."+name, h, Point{Dependency: c.Dependency, Call: stored[n]}))
				}
			}
		}
	}
	return all
}

// HitCall returns the cell at a call of a process at a request.
func (pr *Profile) HitCall(position string, h Hit, at Point) Trial {
	t := pr.Request.Trial(position, h, at)
	t.Roles = pr.Request.Roles[Caller{pr.Process.Instance, at.Call.Shape}]
	if txn := at.Call.Txn; txn != nil { // a commit names no table
		t.MayBeRelay = pr.Request.Roles[Caller{pr.Process.Instance, txn.Writes[0].Shape}].MayBeRelay
	}
	return t
}

// HitProduces returns the cells at the first Produce to each topic.
func (pr *Profile) HitProduces(hits ...Hit) (all []Trial) {
	for _, topic := range pr.Outputs[:min(len(pr.Outputs), MaxOwnCells)] {
		position := pr.Request.Route
		if len(pr.Outputs) > 1 {
			position += "." + topic
		}
		for _, h := range hits {
			all = append(all, pr.Request.Trial(position, h, Point{Requests: ProducesTo(topic)}))
		}
	}
	return all
}

// AtProduce returns AtRequest.Cells for a fault that only hits a Produce.
func AtProduce(h Hit) func(*Profile) ([]Trial, []Untried) {
	return func(profile *Profile) ([]Trial, []Untried) { return profile.HitProduces(h), nil }
}

// HitWork returns a cell that holds the first write of a consumer.
func (pr *Profile) HitWork(what, fault string) ([]Trial, []Untried) {
	if pr.Process.FirstWork == nil {
		return nil, pr.WhyNoHold(what + pr.OfProcess())
	}
	return []Trial{pr.Request.Trial(pr.Request.Route, Hit{cell.Before, fault, Hold, ""}, *pr.Process.FirstWork).Named("fetch", cell.After)}, nil
}

// OfProcess returns words that name the process of a profile, or "".
func (pr *Profile) OfProcess() string {
	if pr.Process.Name == "" {
		return ""
	}
	return " of " + pr.Process.Name
}

// CallText returns the statement or request that the name of a trial has, or "".
func (t Trial) CallText() string {
	if t.API != t.Point.Dependency {
		return ""
	}
	return t.Point.Call.Text
}

// IsAtCommit reports whether a trial waits for a commit of offsets, which may come on a timer.
func (t Trial) IsAtCommit() bool { return t.API == "offset_commit" || t.API == "share_acknowledge" }
