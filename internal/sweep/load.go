package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A Load is what a service does without faults, as far as that decides which cells it has.
type Load struct {
	Workload
	TxnCommits      int      // TxnOffsetCommit requests
	Acknowledges    int      // requests of a share consumer with acknowledgements
	Inputs, Outputs []string // topics
	Group           Membership
	Calls           []Calls

	Records    int // of the input
	Prelude    int // how many of them precede the first record with all effects
	Partitions int // of the input topic with the most

	HasWords  bool // some output is traced to the input by its words
	HasTotals bool // some output is an aggregate, or is only counted

	Shares   []Share       // of each process, if they have names
	Requests []RequestLoad // that get faults; nil without --requests
	share    Share         // of the one process that a load is about, see Load.of
	request  *RequestLoad  // that it is about, or nil

	Instances    int // see Program
	FixedAddress bool
	Retries      bool // see Program.Retry
	Disturbs     bool // there is a command that breaks a dependency

	Responses    []string // the dependencies that have a response of the user
	CallPatterns []string // see Program.Calls
}

// A Membership says whether a program subscribes as a member of a group.
type Membership uint8

const (
	noGroup Membership = iota
	dynamicGroup
	staticGroup
)

func membershipOf(life *trace.Life) Membership {
	switch {
	case slices.ContainsFunc(life.Members, func(m trace.Member) bool { return m.Static }):
		return staticGroup
	case len(life.Members) > 0:
		return dynamicGroup
	}
	return noGroup
}

// Reasons why a fault does not apply.
const (
	noInput  = "there is no --input"
	noMember = "it is no member of a group"
	noWords  = "no output has a word of the input"
)

func (l *Load) isShareConsumer() bool { return l.Acknowledges > 0 }

// plan returns all trials of a service or an application, also those that run only on request, and what does not apply to it.
func (l *Load) plan() (all []Trial, left []Untried) {
	for _, part := range l.parts() {
		for _, f := range faults {
			trials, untried := f.cells(part)
			for _, t := range trials {
				t.fault, t.Process = f, part.share.Process
				all = append(all, t)
			}
			if part.request == nil && !part.has(needsInput) { // the process that reads the input has said the same
				continue
			}
			for _, u := range untried {
				left = appendNew(left, u)
			}
		}
	}
	return all, append(left, l.leftForAll()...)
}

// parts returns the load of each process, and with requests that of each process at each of them.
func (l *Load) parts() (all []*Load) {
	if l.Requests == nil && l.Shares == nil {
		return []*Load{l}
	}
	if l.Requests == nil {
		for _, s := range l.Shares {
			all = append(all, l.of(s))
		}
	}
	for i := range l.Requests {
		for _, s := range l.Requests[i].Shares {
			all = append(all, l.at(&l.Requests[i], s))
		}
	}
	return all
}

// leftForAll returns what no process has the needs for.
func (l *Load) leftForAll() (left []Untried) {
	if l.Requests != nil {
		return append(l.whyNotTwice(), Untried{What: "faults between two processes", Why: "requests have no such cells"})
	}
	for _, s := range l.Shares[min(1, len(l.Shares)):] {
		left = append(left, Untried{What: "a second instance of " + s.Process, Why: "it does not read the input"})
	}
	return left
}

// possibleServiceTrials returns the trials of all services that send everything several times.
func possibleServiceTrials(brokers int, upstream bool, dependencies ...string) (all []Trial) {
	l := Load{
		Workload: Workload{Produces: 3, Commits: 3, TxnEnds: 3, Brokers: brokers, Upstream: upstream}, TxnCommits: 3,
		Inputs: []string{"*"}, Group: dynamicGroup, Records: 1, Partitions: 2, HasWords: true, Disturbs: true, Instances: 2, Responses: dependencies,
	}
	for _, name := range dependencies {
		l.Calls = append(l.Calls, Calls{Dependency: name, Kind: dependency.HTTP, Points: slices.Repeat([]dependency.Point{{Writes: true}}, dependency.MaxPoints)})
	}
	shared, withoutInput := l, l
	shared.Acknowledges, withoutInput.Records = 3, 0
	names := make(map[string]bool)
	for _, l := range []Load{l, shared, withoutInput} {
		trials, _ := l.plan()
		for _, t := range trials {
			if !names[t.Name()] {
				names[t.Name()], all = true, append(all, t)
			}
		}
	}
	return all
}
