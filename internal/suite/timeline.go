package suite

import (
	"slices"
	"sort"
	"time"
)

// maxEnded is the number of ended tests whose times a broker keeps. Damage during an older one names no test.
const maxEnded = 100_000

// A timeline knows which tests ran when.
type timeline struct {
	running []span // by their beginning
	ended   []span // by their end
}

type span struct {
	test     string
	from, to time.Time
}

func (t *timeline) isBusy() bool { return len(t.running) > 0 }

func (t *timeline) begin(test string) {
	t.running = append(t.running, span{test: test, from: time.Now()})
}

func (t *timeline) end(test string) {
	i := slices.IndexFunc(t.running, func(s span) bool { return s.test == test })
	if i < 0 {
		return
	}
	s := t.running[i]
	s.to = time.Now()
	t.running = slices.Delete(t.running, i, i+1)
	t.ended = append(t.ended[max(0, len(t.ended)+1-maxEnded):], s)
}

func (t *timeline) endAll() {
	for t.isBusy() {
		t.end(t.running[0].test)
	}
}

// runningAt returns the names of the tests that were running at a time.
func (t *timeline) runningAt(at time.Time) (tests []string) {
	first := sort.Search(len(t.ended), func(i int) bool { return !t.ended[i].to.Before(at) })
	for _, spans := range [][]span{t.ended[first:], t.running} {
		for _, s := range spans {
			if !s.from.After(at) {
				tests = append(tests, s.test)
			}
		}
	}
	return tests
}
