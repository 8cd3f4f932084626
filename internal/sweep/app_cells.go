package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the places at which a fault can meet a request.

// A RequestLoad is what the processes do for one request without faults.
type RequestLoad struct {
	Index  int
	Label  string // such as POST /orders (line 12)
	Route  string // as a part of the name of a cell, such as POST-orders
	HasKey bool

	Shares []Share
	Calls  []Calls
	First  *stage.Point // its first write, if it makes one before it responds

	Consuming []string // the texts of the calls that a consumer makes for it

	// Openers has the first request that gives each consumer a record, for those that first get one of this route.
	Openers map[int]*RequestLoad // by instance
}

// loads returns the requests that get faults: the second of each route that has an effect, or its only one. The first fills pools and caches.
func (a *Application) loads(b *Baseline) (all []RequestLoad) {
	var routes []string
	byRoute := map[string][]int{}
	for i, r := range a.requests {
		if len(a.effects[i]) > 0 && isGood(a.whole.Statuses[i]) {
			routes, byRoute[r.Route] = appendNew(routes, r.Route), append(byRoute[r.Route], i)
		}
	}
	for _, route := range routes {
		l := a.loadOf(b, byRoute[route][min(1, len(byRoute[route])-1)])
		if slices.ContainsFunc(all, func(other RequestLoad) bool { return other.Route == l.Route }) {
			l.Route += "-" + strconv.Itoa(a.requests[l.Index].Line)
		}
		all = append(all, l)
	}
	a.findNewReaders(b, all, byRoute)
	return all
}

// findNewReaders sets Share.IsNew and RequestLoad.Openers.
func (a *Application) findNewReaders(b *Baseline, all []RequestLoad, byRoute map[string][]int) {
	read, isOpened := map[string]bool{}, map[int]bool{}
	for i := range all {
		l := &all[i]
		opener := a.loadOf(b, byRoute[a.requests[l.Index].Route][0])
		l.Openers = map[int]*RequestLoad{}
		for n, s := range l.Shares {
			topics := fmt.Sprint(s.Instance, s.Inputs)
			l.Shares[n].IsNew, read[topics] = !read[topics], true
			if len(s.Inputs) > 0 && !isOpened[s.Instance] {
				isOpened[s.Instance], l.Openers[s.Instance] = true, &opener
			}
		}
	}
}

var notInName = text.Regexp(`[^A-Za-z0-9_]+`)

// maxRouteName is the length of a route in the name of a cell.
const maxRouteName = 60

func (a *Application) loadOf(b *Baseline, i int) RequestLoad {
	r := a.requests[i]
	route := strings.Trim(notInName().ReplaceAllString(r.Route, "-"), "-")
	l := RequestLoad{Index: i, Label: r.String(), Route: route[:min(len(route), maxRouteName)], HasKey: r.HasKey, Shares: sharesOf(b.Spec, a.usual, actsOf(a.usual, i))}
	for n, overall := range sharesOf(b.Spec, b.first, b.first.Acts) { // a commit on a timer comes after the request is done
		if share := &l.Shares[n]; len(share.Inputs) > 0 {
			share.Commits, share.Acknowledges = overall.Commits, overall.Acknowledges
			share.Group = membershipOf(b.first.Trace.Current(share.Instance))
		}
	}
	for n, c := range b.Load.Calls {
		if c.Dependency != stage.RegistryVariable {
			c.Points = b.Spec.pointsIn(c.Idle, a.usual.Requests.Exchanges[i].Calls[n])
			l.Calls = append(l.Calls, c)
		}
	}
	acts := actsOf(a.usual, i)
	for n, act := range acts {
		if act.Kind == trace.Called && isByConsumer(acts, n) {
			l.Consuming = appendNew(l.Consuming, act.Text)
		}
	}
	l.First = l.firstWrite(acts, a.usual.Name, func(int) bool { return true })
	for n, s := range l.Shares {
		isWork := func(i int) bool { return acts[i].Instance == s.Instance && isByConsumer(acts, i) }
		l.Shares[n].FirstWork = cmp.Or(
			l.firstWrite(acts, a.usual.Name, func(i int) bool { return isWork(i) && !a.mayBeRelays(acts[i]) }),
			l.firstWrite(acts, a.usual.Name, isWork),
		)
	}
	return l
}

// mayBeRelays reports whether an act names a table that is polled. A relay may share its process with a consumer.
func (a *Application) mayBeRelays(act trace.Act) bool {
	return slices.ContainsFunc(a.polled, func(table string) bool { return namesTable(act.WholeText(), userName(table)) })
}

// firstWrite returns the point of the first write among the chosen acts of the request, or nil. The same process may have made that
// write before, as a handler and then as a consumer.
func (r *RequestLoad) firstWrite(acts []trace.Act, run string, chosen func(i int) bool) *stage.Point {
	for i, act := range acts {
		if !chosen(i) {
			continue
		}
		earlier := len(slices.DeleteFunc(slices.Clone(acts[:i]), func(other trace.Act) bool {
			return other.Instance != act.Instance || other.Topic != act.Topic || act.Topic == "" && other.Text != act.Text
		}))
		if act.Topic != "" {
			return &stage.Point{Phase: before, Requests: producesTo(plainName(act.Topic, run)) + position{nth: earlier + 1}.condition()}
		}
		for _, c := range r.Calls {
			points := slices.DeleteFunc(slices.Clone(c.Points), func(p dependency.Point) bool {
				return !p.Writes || p.Text != act.Text || p.Instance != 0 && p.Instance != act.Instance
			})
			if earlier < len(points) && c.Dependency == act.Dependency {
				return &stage.Point{Dependency: c.Dependency, Phase: before, Call: points[earlier]}
			}
		}
	}
	return nil
}

func producesTo(topic string) string { return "produce" + topicCondition([]string{topic}) }

// theProcess stands for the name of the cell's process in Fault.Moment.
const theProcess = "{process}"

// A hit is a fault at a kind of write.
type hit struct {
	phase, fault string
	action       stage.Action
	conditions   string // of its rule
}

// firstAttempt is the condition for a Produce that is no retry.
const firstAttempt = " attempt=1"

// at returns the load of one process at a request.
func (l *Load) at(r *RequestLoad, s Share) *Load {
	part := l.of(s)
	part.request, part.Calls, part.Inputs, part.Group, part.Records = r, r.Calls, s.Inputs, s.Group, 1
	return part
}

// possibleRequestTrials returns the trials of a request that does everything.
func possibleRequestTrials(dependencies []string) []Trial {
	r := RequestLoad{
		Label: "POST /", Route: "POST", HasKey: true, First: &stage.Point{Requests: "produce"},
		Shares: []Share{{Outputs: []string{"*"}, Produces: 1, Commits: 1, TxnEnds: 1, Acknowledges: 1}},
	}
	reader := Share{Instance: 1, Inputs: []string{"*"}, Commits: 1, Group: dynamicGroup, FirstWork: r.First, IsNew: true}
	r.Shares, r.Openers = append(r.Shares, reader), map[int]*RequestLoad{1: &r}
	for _, name := range dependencies {
		r.Calls = append(r.Calls, Calls{Dependency: name, Kind: dependency.HTTP, Points: []dependency.Point{{Writes: true}}})
	}
	all, _ := (&Load{Workload: Workload{Produces: 1, Brokers: 2}, Requests: []RequestLoad{r}, Responses: dependencies}).plan()
	return all
}

// routePattern matches the last part of a pattern if that begins with a method, as a route does.
var routePattern = text.Regexp(`(^|[/:])(GET|POST|PUT|PATCH|DELETE|HEAD|OPTIONS|\*)[^/:]*$`)

func withAnyRoute(pattern string) string { return routePattern().ReplaceAllString(pattern, "${1}POST") }

// firstWriter returns the process that makes the first write.
func (r *RequestLoad) firstWriter() Share {
	makes := func(s Share) bool {
		return s.Instance == r.First.Call.Instance || slices.ContainsFunc(s.Outputs, func(topic string) bool { return producesTo(topic) == r.First.Requests })
	}
	return r.Shares[max(0, slices.IndexFunc(r.Shares, makes))]
}

// trial returns a cell that is named after its point.
func (r *RequestLoad) trial(position string, h hit, at stage.Point) Trial {
	at.Phase = h.phase
	api, _, _ := strings.Cut(at.Dependency+at.Requests, " ")
	if at.Requests != "" {
		at.Requests += h.conditions
	}
	t := Trial{Cell: newCell(api, h.phase, h.fault, position, at.Rule(h.action)), point: at, action: h.action, request: r.Index}
	t.Request = r.Label
	return t
}

// named returns a trial with another API and phase in its name.
func (t Trial) named(api, phase string) Trial {
	cell := newCell(api, phase, t.Fault, t.Position, t.Rule)
	cell.Request = t.Request
	t.Cell = cell
	return t
}

// hitCalls returns the cells at the chosen commits, and writes outside a transaction, of a process at a request.
func (l *Load) hitCalls(chosen func(*Calls, dependency.Point) bool, hits ...hit) (all []Trial) {
	r := l.request
	for i := range l.Calls {
		c := &l.Calls[i]
		isOther := func(p dependency.Point) bool { return !p.Writes || p.InTxn || !l.makes(p) }
		for n, p := range slices.DeleteFunc(slices.Clone(c.Points), isOther) {
			for _, h := range hits {
				t := r.trial(fmt.Sprint(r.Route, ".", n+1), h, stage.Point{Dependency: c.Dependency, Call: p})
				t.isAfterFetch = slices.Contains(r.Consuming, p.Text)
				if chosen(c, p) {
					all = append(all, t)
				}
			}
		}
	}
	return all
}

// hitProduces returns the cells at the first Produce to each topic.
func (l *Load) hitProduces(hits ...hit) (all []Trial) {
	for _, topic := range l.Outputs[:min(len(l.Outputs), maxOwnCells)] {
		position := l.request.Route
		if len(l.Outputs) > 1 {
			position += "." + topic
		}
		for _, h := range hits {
			all = append(all, l.request.trial(position, h, stage.Point{Requests: producesTo(topic)}))
		}
	}
	return all
}

// atProduce returns AtRequest.Cells for a fault that only hits a Produce.
func atProduce(h hit) func(*Load) ([]Trial, []Untried) {
	return func(l *Load) ([]Trial, []Untried) { return l.hitProduces(h), nil }
}

// hitWork returns a cell that holds the first write of a consumer.
func (l *Load) hitWork(what, fault string) ([]Trial, []Untried) {
	if l.share.FirstWork == nil {
		return nil, untried(what+l.ofProcess(), "the sweep sees none of its writes", "--dependency")
	}
	return []Trial{l.request.trial(l.request.Route, hit{before, fault, stage.Hold, ""}, *l.share.FirstWork).named("fetch", after)}, nil
}

// ofProcess returns words that name the process of a load, or "".
func (l *Load) ofProcess() string {
	if l.share.Process == "" {
		return ""
	}
	return " of " + l.share.Process
}

// callText returns the statement or request that the name of a trial has, or "".
func (t Trial) callText() string {
	if t.API != t.point.Dependency {
		return ""
	}
	return t.point.Call.Text
}

// isAtCommit reports whether a trial waits for a commit of offsets, which may come on a timer.
func (t Trial) isAtCommit() bool { return t.API == "offset_commit" || t.API == "share_acknowledge" }
