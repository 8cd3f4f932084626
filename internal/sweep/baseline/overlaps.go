package baseline

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file chooses the requests that are sent at once. A poor choice causes no false alarm, because the cell is compared with runs of the same two requests.

// Limits of the search.
const (
	maxFirsts      = 20 // requests of a route that may be held
	maxSeconds     = 20 // requests after each of them
	maxLostUpdates = 6  // cells of a route
)

// A handling is what the handler of a request does at its databases, before it responds.
type handling struct {
	request int
	acts    []trace.Act // all of the request
	calls   []int       // the indexes of the handler's
}

// An overlapSearch finds the pairs of an application.
type overlapSearch struct {
	*Application
	base      *Baseline
	tables    []string
	handlings map[int]*handling
}

// findOverlaps sets RequestProfile.Overlaps.
func (b *Baseline) findOverlaps() {
	s := overlapSearch{Application: b.App, base: b, tables: slices.Sorted(maps.Keys(b.Survey.Tables)), handlings: map[int]*handling{}}
	for i := range b.Profile.Requests {
		request := &b.Profile.Requests[i]
		firsts := slices.Clone(request.Peers[:min(len(request.Peers), maxFirsts)])
		slices.SortStableFunc(firsts, func(x, y int) int { return cmp.Compare(uint(x-request.Index), uint(y-request.Index)) }) // the very first fills pools and caches
		request.Overlaps = slices.Concat(s.slowCommit(firsts), s.lostUpdates(firsts))
	}
}

func (s *overlapSearch) handlingOf(request int) *handling {
	if h := s.handlings[request]; h != nil {
		return h
	}
	h := &handling{request: request, acts: recording.ActsOf(s.Usual, request)}
	for n, act := range h.acts {
		isLate := slices.ContainsFunc(h.acts, func(a trace.Act) bool { return a.Kind == trace.Responded && a.Seconds < act.Seconds })
		isOthers := len(h.calls) > 0 && h.acts[h.calls[0]].Instance != act.Instance
		if act.Kind == trace.Called && !isLate && !isOthers && !IsByConsumer(h.acts, n) {
			h.calls = append(h.calls, n)
		}
	}
	s.handlings[request] = h
	return h
}

// first returns the index of the handler's first call from an index on that meets a condition, or -1.
func (h *handling) first(from int, is func(*trace.Act) bool) int {
	for _, n := range h.calls {
		if n >= from && is(&h.acts[n]) {
			return n
		}
	}
	return -1
}

func writesTo(act *trace.Act, tables []string) bool {
	return slices.ContainsFunc(tables, func(table string) bool { return act.Access().WritesTo(phrase.UserName(table)) })
}

// firstChange returns the index of the handler's first write from an index on that has changed one of some tables, or -1.
func (h *handling) firstChange(from int, tables ...string) int {
	return h.first(from, func(a *trace.Act) bool { return a.Writes && (a.Rows == nil || *a.Rows > 0) && writesTo(a, tables) })
}

// seconds returns the requests that can be sent before a request has its response, the nearest first.
func (s *overlapSearch) seconds(first int) (all []int) {
	for i := first + 1; i < len(s.Requests) && i <= first+maxSeconds && !s.Usual.Requests.Exchanges[i-1].LogsIn; i++ {
		if s.base.Spec.RequestFile.LastNeeded(i) < first {
			all = append(all, i)
		}
	}
	return all
}

// overlap returns the overlap at one act of the first request, or nil if no other run can find that act.
func (s *overlapSearch) overlap(fault string, h *handling, at, second int) []cell.Overlap {
	request := s.profileOf(s.base, h.request)
	point := request.FirstWrite(h.acts, s.Usual.Name, func(n int) bool { return n == at })
	if point == nil {
		return nil
	}
	return []cell.Overlap{{Pair: cell.Pair{First: h.request, Second: second, Order: cell.AtOnce}, Fault: fault, Label: request.Label, Point: *point, Instance: h.acts[at].Instance}}
}

// slowCommit holds the commit of a row that a relay polls for, or else the first. The best second request writes to the same tables, but not
// to the same row, whose lock would let it wait.
func (s *overlapSearch) slowCommit(firsts []int) (best []cell.Overlap) {
	const worst = 4
	rankOfBest := worst
	for _, first := range firsts {
		h, tables := s.handlingOf(first), s.Polled
		if h.firstChange(0, tables...) < 0 {
			tables = slices.DeleteFunc(slices.Clone(s.tables), func(table string) bool { return h.firstChange(0, table) < 0 })
		}
		commit := h.first(h.firstChange(0, tables...), func(a *trace.Act) bool { return isLasting(*a) })
		if len(tables) == 0 || commit < 0 {
			continue
		}
		for _, second := range s.seconds(first) {
			sharesRow := slices.ContainsFunc(s.tables, func(table string) bool { return s.Lens.Rewrites(s.Whole.Steps, first, second, table) })
			sharesTable := s.handlingOf(second).firstChange(0, tables...) >= 0
			rank := slices.Index([]bool{sharesTable && !sharesRow, sharesTable, true}, true)
			if len(s.Effects[second]) == 0 || rank >= rankOfBest {
				continue
			}
			if found := s.overlap(cell.SlowCommit, h, commit, second); found != nil {
				best, rankOfBest = found, rank
			}
		}
	}
	return best
}

// lostUpdates has, for each table, two requests that change the same row, and two of which the second decides by what the first has written.
func (s *overlapSearch) lostUpdates(firsts []int) (all []cell.Overlap) {
	steps := s.Whole.Steps
	for _, table := range s.tables {
		isSameRoute := func(first, second int) bool { return s.Requests[second].Route == s.Requests[first].Route }
		bothUpdate := func(first, second int) bool {
			return s.Lens.Updates(steps, first, table) && s.Lens.Rewrites(steps, first, second, table)
		}
		firstCreates := func(first, second int) bool {
			return isSameRoute(first, second) && s.Lens.Rewrites(steps, first, second, table)
		}
		decides := func(first, second int) bool {
			isRival := !recording.IsGood(s.Whole.Statuses[second]) || isSameRoute(first, second) && s.handlingOf(first).firstRead(table) >= 0
			onlyLooks := !slices.Contains(s.Effects[second], table) && s.handlingOf(second).first(0, func(a *trace.Act) bool { return a.Access().Uses(phrase.UserName(table)) }) >= 0
			return isRival && onlyLooks && s.writerBefore(second, table) == first
		}
		shared := s.lostUpdate(firsts, table, bothUpdate)
		if shared == nil {
			shared = s.lostUpdate(firsts, table, firstCreates)
		}
		all = slices.Concat(all, shared, s.lostUpdate(firsts, table, decides))
	}
	return all[:min(len(all), maxLostUpdates)]
}

// writerBefore returns the last earlier request whose row in a table has a word that a request has too, or else the last that changes the table, or -1.
func (s *overlapSearch) writerBefore(request int, table string) int {
	isShared := func(value string) bool {
		return strings.ContainsFunc(value, unicode.IsLetter) && s.base.Spec.RequestFile.MentionsIn(request, value)
	}
	last := -1
	for i := request - 1; i >= max(0, request-maxSeconds); i-- {
		if slices.ContainsFunc(s.Lens.WrittenTo(s.Whole.Steps, i, table), isShared) {
			return i
		}
		if slices.Contains(s.Effects[i], table) {
			last = max(last, i)
		}
	}
	return last
}

// lostUpdate returns the overlaps of the first two requests that are a pair.
func (s *overlapSearch) lostUpdate(firsts []int, table string, isPair func(first, second int) bool) (all []cell.Overlap) {
	for _, first := range firsts {
		h := s.handlingOf(first)
		writes := h.riskyWrites(table)
		for _, second := range s.seconds(first) {
			if writes == nil || !isPair(first, second) {
				continue
			}
			for _, at := range writes {
				all = append(all, s.overlap(cell.LostUpdate, h, at, second)...)
			}
			return all
		}
	}
	return nil
}

func (h *handling) firstRead(table string) int {
	return h.first(0, func(a *trace.Act) bool { return !a.Writes && a.Access().Uses(phrase.UserName(table)) })
}

// riskyWrites returns the last change of a table in each transaction, from the first read on if a change follows that. Nothing shows which
// statement has the shared row, but before that change another request still reads the old values of all.
func (h *handling) riskyWrites(table string) (all []int) {
	at := h.firstChange(h.firstRead(table), table)
	if at < 0 {
		at = h.firstChange(0, table)
	}
	for at >= 0 {
		next, end := h.firstChange(at+1, table), h.first(at, func(a *trace.Act) bool { return isLasting(*a) })
		if next < 0 || next > end {
			all = append(all, at)
		}
		at = next
	}
	return all
}
