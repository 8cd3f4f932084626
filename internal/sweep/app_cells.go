package sweep

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the cells of an application.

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
	return all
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
	l.First = a.firstWriteOf(&l)
	return l
}

// firstWriteOf returns the point of a request's first write, or nil.
func (a *Application) firstWriteOf(l *RequestLoad) *stage.Point {
	for _, act := range actsOf(a.usual, l.Index) {
		if act.Topic != "" {
			return &stage.Point{Phase: before, Requests: producesTo(plainName(act.Topic, a.usual.Name))}
		}
		for _, c := range l.Calls {
			if n := slices.IndexFunc(c.Points, func(p dependency.Point) bool { return p.Writes && p.Text == act.Text }); n >= 0 && c.Dependency == act.Dependency {
				return &stage.Point{Dependency: c.Dependency, Phase: before, Call: c.Points[n]}
			}
		}
	}
	return nil
}

func producesTo(topic string) string { return "produce" + topicCondition([]string{topic}) }

const (
	faultTwice = "twice"
	// theProcess stands for the name of the cell's process in Fault.Moment.
	theProcess = "{process}"
)

// requestFaults are the faults that an application meets, in the order of a report.
var requestFaults = []*Fault{
	{Name: faultKill, Trouble: troubleStop, Moment: theProcess + " was killed {}", Tried: "kills at {} to the broker", Script: playRequests(killHeld)},
	{Name: faultSigterm, Trouble: troubleStop, Moment: theProcess + " got SIGTERM while a Produce was held", Tried: "SIGTERM", Script: playRequests(stopHeld)},
	{Name: faultFatal, Trouble: troubleFailure, Moment: "a Produce of " + theProcess + " got a fatal error", Tried: failedWrites, Script: playRequests(nil)},
	{Name: faultDisconnect, Trouble: troubleFailure, Moment: theProcess + " lost the response to a Produce", Tried: failedWrites, Script: playRequests(nil)},
	{Name: faultOutage, Trouble: troubleFailure, Moment: theProcess + " found no leader for 3 s", Tried: failedWrites, Script: playRequests(nil), Slow: true},
	{Name: faultLose, Trouble: troubleFailure, Moment: "a leader crashed before its followers had a batch of " + theProcess, Tried: failedBrokers, Script: playRequests(nil)},
	{Name: faultCrash, Trouble: troubleFailure, Moment: "a broker crashed {} of " + theProcess, Tried: failedBrokers, Script: playRequests(nil)},
	{Name: string(dependency.Cut), Trouble: troubleFailure, Moment: "the connection of " + theProcess + " was cut {}", Script: playRequests(nil)},
	{Name: string(dependency.Unavailable), Trouble: troubleFailure, Moment: theProcess + " got status 503 {}", Script: playRequests(nil)},
	{Name: faultTwice, Trouble: troubleTwice, Moment: "the request came twice at once, while " + theProcess + " was about to write", Tried: "two equal requests at once", Script: playRequests(sendTwin)},
}

// A hit is a fault at a kind of write.
type hit struct {
	phase, fault string
	action       stage.Action
	conditions   string // of its rule
}

// produceHits returns the faults at a Produce.
func (l *Load) produceHits() []hit {
	const once = " attempt=1"
	all := []hit{
		{before, faultKill, killInFlight, once}, {after, faultKill, "kill", once}, {before, faultSigterm, stage.Withhold, once},
		{before, faultFatal, stage.Action(fatal.produce), once}, {after, faultDisconnect, "disconnect", once}, {before, faultOutage, outageAction, outageLength},
	}
	if l.canLose() {
		all = append(all, hit{after, faultLose, loseAction, once})
	}
	for _, f := range l.clusterFaults() {
		if f.name == faultCrash {
			all = append(all, hit{after, faultCrash, stage.Action(f.produce), once})
		}
	}
	return all
}

const noKey = "a request has no Idempotency-Key"

// planRequests is plan for an application.
func (l *Load) planRequests() (all []Trial, left []Untried) {
	for i := range l.Requests {
		r := &l.Requests[i]
		for _, s := range r.Shares {
			all = slices.Concat(all, r.atCalls(s), r.atProduces(s, l.produceHits()), r.atCommits(s))
		}
		if r.HasKey && r.First != nil {
			t := r.trial(r.firstWriter(), r.Route, hit{before, faultTwice, stage.Hold, ""}, *r.First)
			t.API = "request"
			t.Cell = t.withDeprecated()
			all = append(all, t)
		} else if !r.HasKey && l.Retries {
			left = appendNew(left, Untried{What: "two equal requests at once", Why: noKey})
		} else if !r.HasKey {
			left = appendNew(left, Untried{What: "two equal requests at once, and a retry", Why: noKey, Flag: "--retry tries a retry"})
		}
	}
	return all, append(left, Untried{What: "second instances and pauses, faults between two processes", Why: "requests have no such cells"})
}

// possibleRequestTrials returns the trials of a request that does everything.
func possibleRequestTrials(dependencies []string) []Trial {
	r := RequestLoad{
		Label: "POST /", Route: "POST", HasKey: true, First: &stage.Point{Requests: "produce"},
		Shares: []Share{{Outputs: []string{"*"}, Commits: 1, TxnEnds: 1, Acknowledges: 1}},
	}
	for _, name := range dependencies {
		r.Calls = append(r.Calls, Calls{Dependency: name, Kind: dependency.HTTP, Points: []dependency.Point{{Writes: true}}})
	}
	all, _ := (&Load{Workload: Workload{Produces: 1, Brokers: 2}, Requests: []RequestLoad{r}}).planRequests()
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

func (r *RequestLoad) trial(s Share, position string, h hit, at stage.Point) Trial {
	at.Phase = h.phase
	api, _, _ := strings.Cut(at.Dependency+at.Requests, " ")
	if at.Requests != "" {
		at.Requests += h.conditions
	}
	t := Trial{Cell: newCell(api, h.phase, h.fault, position, at.Rule(h.action)), point: at, action: h.action, request: r.Index}
	t.Process, t.Request = s.Process, r.Label
	t.fault = t.kind()
	return t
}

// atCalls returns the cells at each commit, and at each write outside a transaction.
func (r *RequestLoad) atCalls(s Share) (all []Trial) {
	const cut, status = dependency.Cut, dependency.Unavailable
	for _, c := range r.Calls {
		hits := []hit{{before, faultKill, stage.Hold, ""}, {after, faultKill, stage.Hold, ""}, {before, string(cut), stage.Action(cut), ""}, {after, string(cut), stage.Action(cut), ""}}
		if c.Kind == dependency.HTTP {
			hits = append(hits, hit{before, string(status), stage.Action(status), ""})
		}
		isOther := func(p dependency.Point) bool {
			return !p.Writes || p.InTxn || p.Instance != 0 && p.Instance != s.Instance
		}
		for n, p := range slices.DeleteFunc(slices.Clone(c.Points), isOther) {
			for _, h := range hits {
				t := r.trial(s, fmt.Sprint(r.Route, ".", n+1), h, stage.Point{Dependency: c.Dependency, Call: p})
				t.isAfterFetch = slices.Contains(r.Consuming, p.Text)
				all = append(all, t)
			}
		}
	}
	return all
}

func (r *RequestLoad) atProduces(s Share, hits []hit) (all []Trial) {
	for _, topic := range s.Outputs[:min(len(s.Outputs), maxOwnCells)] {
		position := r.Route
		if len(s.Outputs) > 1 {
			position += "." + topic
		}
		for _, h := range hits {
			all = append(all, r.trial(s, position, h, stage.Point{Requests: producesTo(topic)}))
		}
	}
	return all
}

func (r *RequestLoad) atCommits(s Share) (all []Trial) {
	for _, t := range (Load{}).of(s).commits() {
		for _, phase := range phases {
			if t.requests > 0 && t.api != "txn_offset_commit" {
				all = append(all, r.trial(s, r.Route, hit{phase, faultKill, "kill", ""}, stage.Point{Requests: t.api}))
			}
		}
	}
	return all
}

// callText returns the statement or request that the fault of a trial hits, or "".
func (t Trial) callText() string {
	if t.Fault == faultTwice {
		return ""
	}
	return t.point.Call.Text
}

// isAtCommit reports whether a trial waits for a commit of offsets, which may come on a timer.
func (t Trial) isAtCommit() bool { return t.API == "offset_commit" || t.API == "share_acknowledge" }
