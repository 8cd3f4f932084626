package dependency

import "time"

// A rhythm is when calls of one shape were made.
type rhythm struct {
	last     time.Time
	interval time.Duration // before the last
}

// minInterval separates two rounds of polling. Calls that are closer together belong to one round.
const minInterval = 20 * time.Millisecond

func (l *callLog) timeLocked(c *Call) {
	r, isKnown := l.rhythms[c.Shape]
	if !isKnown && len(l.rhythms) == maxCalls {
		return
	}
	if l.rhythms == nil {
		l.rhythms = map[string]rhythm{}
	}
	if since := c.Began.Sub(r.last); isKnown && since >= minInterval {
		r.interval = since
	}
	r.last = c.Began
	l.rhythms[c.Shape] = r
}

// HasRepeated reports whether an instance has made two calls with one shape at least some time apart.
func (l *callLog) HasRepeated(instance int, apart time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	first := map[string]time.Time{}
	for _, c := range l.calls {
		began, isKnown := first[c.Shape]
		switch {
		case c.Instance != instance:
		case !isKnown:
			first[c.Shape] = c.Began
		case c.Began.Sub(began) >= apart:
			return true
		}
	}
	return false
}

// Interval returns the time between the last two rounds of calls with a shape, also of ignored ones. It is 0 before the second round.
func (l *callLog) Interval(shape string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rhythms[shape].interval
}
