package fault

import "fmt"

// A Status counts what a rule did since it was added, or since the last [Injector.Reset].
type Status struct {
	Rule     Rule `json:"rule"`
	Seen     int  `json:"seen"`    // requests of the rule's API
	Matched  int  `json:"matched"` // matching requests on which no earlier rule fired
	Fired    int  `json:"fired"`
	NoEffect int  `json:"no_effect"` // times that it should have fired, but there was no response to change
	Held     int  `json:"held"`      // requests and responses that wait until the rule is released

	// NearMiss says why the rule did not fire; "" once it has.
	NearMiss string `json:"near_miss,omitempty"`
	// Closest is the condition that was probably meant, such as topic=orders, or "".
	Closest string `json:"closest,omitempty"`
}

// Report says why a rule never fired, in two or three lines. It is "" if the rule fired, or is an observer.
func (s Status) Report() string {
	if s.Fired > 0 || s.Rule.IsObserver() {
		return ""
	}
	report := fmt.Sprintf("fault %q never fired\n  %s", s.Rule, s.NearMiss)
	if s.Closest != "" {
		report += "\n  did you mean " + s.Closest + "?"
	}
	return report
}

// seen returns the number of requests that the rule is for, since it was added or reset.
func (a *activeRule) seen(requests []uint64) (n int) {
	for api := range requests {
		if a.rule.covers(int16(api)) {
			n += int(requests[api] - a.requestsAtStart[api])
		}
	}
	return n
}

// status returns the rule's status. requests has the number of requests of each API so far.
func (a *activeRule) status(requests []uint64) Status {
	s := Status{
		Rule: a.rule, Seen: a.seen(requests),
		Matched: a.matched, Fired: a.fired, NoEffect: a.noResponse, Held: a.hold.requests,
	}
	if a.fired == 0 {
		s.NearMiss = a.nearMiss(s.Seen, requests)
		if a.matched+a.preempted == 0 {
			s.Closest = a.closestName()
		}
	}
	return s
}
