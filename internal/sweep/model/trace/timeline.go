package trace

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A Kind is a kind of event.
type Kind string

// These events are requests.
const (
	Fetched   Kind = "fetched"
	Written   Kind = "written"
	Committed Kind = "committed"
	Joined    Kind = "joined"
	Request   Kind = "request" // any other that a fault rule fired on
)

// These events come from Note.
const (
	Fed       Kind = "input"
	Started   Kind = "started"
	Killed    Kind = "killed"
	Stopped   Kind = "stopped"
	Exited    Kind = "exited"
	Disturbed Kind = "disturbed"
	Effects   Kind = "effects"
	Paused    Kind = "paused"
	Resumed   Kind = "resumed"
	Called    Kind = "called"    // a dependency
	Requested Kind = "requested" // the sweep has sent an HTTP request to the program
	Responded Kind = "responded" // that request has ended
)

// A Delivery is what became of a request or a response. It is "" if there was none.
type Delivery string

// The deliveries.
const (
	Delivered    Delivery = "delivered"
	NotDelivered Delivery = "not_delivered"
)

// An Event is one step of a run.
type Event struct {
	Seconds  float64  `json:"seconds"` // since the broker started
	Kind     Kind     `json:"kind"`
	Text     string   `json:"text"`
	Request  Delivery `json:"request,omitempty"`
	Response Delivery `json:"response,omitempty"`
	Error    string   `json:"error,omitempty"` // Kafka's name for the error in the response
	Fault    string   `json:"fault,omitempty"` // the rule that fired, or what else disturbed the program

	Instance   int    `json:"instance,omitempty"`   // 1 or 2, and from 3 on the other processes; 0 if the event belongs to none
	Process    string `json:"process,omitempty"`    // the name of the instance's process
	Dependency string `json:"dependency,omitempty"` // that was called
	Mark       string `json:"mark,omitempty"`       // why the event is the cause of a problem, such as: too early
}

// TheProgram begins the text of an event that is about a process.
const TheProgram = "the program "

// NameProcess puts the name of a process in place of TheProgram, and reports whether it has. The result is only for printing.
func NameProcess(text, process string) (_ string, isNamed bool) {
	if rest, isAboutIt := strings.CutPrefix(text, TheProgram); isAboutIt && process != "" {
		return process + " " + rest, true
	}
	return text, false
}

// Fate says what became of a request, "" if nothing special.
func (e Event) Fate() string {
	switch {
	case e.Error != "" && e.Request == Delivered && e.Fault != "" && !strings.HasPrefix(e.Fault, "hold"): // a request that was held gets its true response
		return "handled, but " + e.Error + " is returned"
	case e.Error != "":
		return e.Error
	case e.Request == NotDelivered:
		return "never handled"
	case e.Response == NotDelivered:
		return "handled, but the response is lost"
	}
	return ""
}

// A timeline has this many events before the first fault, and this many from it on.
const (
	maxBefore = 50
	maxAfter  = 150
)

// A timeline has the events around the first fault.
type timeline struct {
	began         time.Time
	before, after []Event
}

func (l *timeline) seconds(at time.Time) float64 {
	return at.Sub(l.began).Round(100 * time.Microsecond).Seconds()
}

func (l *timeline) add(e Event) {
	switch {
	case l.after == nil && e.Fault == "":
		if l.before = append(l.before, e); len(l.before) > maxBefore {
			l.before = l.before[1:]
		}
	case len(l.after) < maxAfter:
		l.after = append(l.after, e)
	}
}

// Seconds returns a time as an Event has it.
func (t *Trace) Seconds(at time.Time) float64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.events.seconds(at)
}

// Events returns the events around the first fault, in the order in which they began.
func (t *Trace) Events() []Event {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := slices.Concat(t.events.before, t.events.after)
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.Seconds, b.Seconds) })
	return all
}

// InstanceWithSecond returns the number of the instance that has a second one in some events, or 0.
func InstanceWithSecond(events []Event) int {
	second := slices.IndexFunc(events, func(e Event) bool { return e.Instance == SecondInstance })
	if second < 0 {
		return 0
	}
	for _, e := range events {
		if e.Instance != 0 && e.Instance != SecondInstance && e.Process == events[second].Process {
			return e.Instance
		}
	}
	return 1
}
