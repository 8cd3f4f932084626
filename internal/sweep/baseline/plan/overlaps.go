// Package plan derives from the baseline which requests a cell sends at once, and which cells run first. It has no clock and no I/O.
package plan

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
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
	*baseline.Application
	base      *baseline.Baseline
	tables    []string
	handlings map[int]*handling
}

// FindOverlaps sets RequestProfile.Overlaps: the pairs in which a write of the first request is held while the second is sent.
func FindOverlaps(b *baseline.Baseline) {
	s := overlapSearch{Application: b.App, base: b, tables: slices.Sorted(maps.Keys(b.Survey.Tables)), handlings: map[int]*handling{}}
	for i := range b.Profile.Requests {
		request := &b.Profile.Requests[i]
		peers := request.Peers[:min(len(request.Peers), maxFirsts)]
		// Begin with the request that gets the other faults. Earlier ones come last, because the very first fills pools and caches.
		start, _ := slices.BinarySearch(peers, request.Index)
		firsts := slices.Concat(peers[start:], peers[:start])
		request.Overlaps = slices.Concat(s.slowCommit(firsts), s.lostUpdates(firsts))
	}
}

// handlingOf returns the calls of a request's HTTP handler. It caches the result.
func (s *overlapSearch) handlingOf(request int) *handling {
	if h := s.handlings[request]; h != nil {
		return h
	}
	h := &handling{request: request, acts: recording.ActsOf(s.Usual, request)}
	roles, hasSent := s.RolesAt(request), false
	for n, act := range h.acts {
		hasSent = hasSent || act.Kind == trace.Written
		if act.Kind != trace.Called || baseline.IsAfterResponse(h.acts, n) || baseline.IsByConsumer(h.acts, n) {
			continue
		}
		if r := roles[trial.Caller{Instance: act.Instance, Shape: act.Shape}]; hasSent && r.IsAfterFetch && !r.MayBeHandler {
			continue // a consumer's call, which has only happened to be faster than the response
		}
		if len(h.calls) > 0 && h.acts[h.calls[0]].Instance != act.Instance {
			continue // the handler is in the process that has made the first call
		}
		h.calls = append(h.calls, n)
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

// firstChange returns the index of the handler's first call, at or after from, that has changed a row in any of the tables, or -1.
func (h *handling) firstChange(from int, tables ...string) int {
	return h.first(from, func(a *trace.Act) bool {
		mayHaveRows := a.Rows == nil || *a.Rows > 0 // nil if the count is not known
		return a.Writes && mayHaveRows && writesTo(a, tables)
	})
}

// changes reports whether the handler changes a row in any of the tables.
func (h *handling) changes(tables ...string) bool { return h.firstChange(0, tables...) >= 0 }

// uses reports whether any call of the handler names a table.
func (h *handling) uses(table string) bool {
	return h.first(0, func(a *trace.Act) bool { return a.Access().Uses(phrase.UserName(table)) }) >= 0
}

// commitOf returns the index of the call that makes a write durable: its COMMIT, or the write itself outside a transaction. It returns -1 if there is none.
func (h *handling) commitOf(write int) int {
	return h.first(write, func(a *trace.Act) bool { return isLasting(*a) })
}

// seconds returns the later requests that can be sent while the request first has no response yet, the nearest first.
func (s *overlapSearch) seconds(first int) (all []int) {
	for i := first + 1; i < len(s.Requests) && i <= first+maxSeconds; i++ {
		if s.Usual.Requests.Exchanges[i-1].LogsIn {
			break // all further requests may need that login
		}
		if s.base.Spec.RequestFile.LastNeeded(i) < first { // it takes values only from responses that have come
			all = append(all, i)
		}
	}
	return all
}

// overlap returns the overlap that holds the write h.acts[at] and meanwhile sends the request second.
// It returns nil if another run could not find that write again.
func (s *overlapSearch) overlap(fault string, h *handling, at, second int) []trial.Overlap {
	request := s.base.ProfileOfRequest(h.request)
	point := request.FirstWrite(h.acts, s.Usual.Name, func(n int) bool { return n == at })
	if point == nil {
		return nil
	}
	return []trial.Overlap{{Pair: trial.Pair{First: h.request, Second: second, Order: trial.AtOnce}, Fault: fault, Label: request.Label, Point: *point, Instance: h.acts[at].Instance}}
}

// slowCommit returns the best overlap in which the COMMIT of one of firsts is held, or nil.
//
// For example, a relay polls an outbox with WHERE id > last_sent. While the COMMIT of row 7 is held, row 8 is committed and sent.
// The relay then never sees row 7.
func (s *overlapSearch) slowCommit(firsts []int) (best []trial.Overlap) {
	bestFit := unfit
	for _, first := range firsts {
		h := s.handlingOf(first)
		tables := s.Polled // prefer the commit of a row that a relay polls for
		if !h.changes(tables...) {
			tables = lists.Filter(s.tables, func(table string) bool { return h.changes(table) })
		}
		commit := h.commitOf(h.firstChange(0, tables...))
		if len(tables) == 0 || commit < 0 {
			continue
		}
		for _, second := range s.seconds(first) {
			fit := s.fitOf(first, second, tables)
			if fit <= bestFit {
				continue
			}
			if found := s.overlap(trial.SlowCommit, h, commit, second); found != nil {
				best, bestFit = found, fit
			}
		}
	}
	return best
}

// A pairFit says how well a second request can overtake a held commit. Higher is better.
type pairFit int

const (
	unfit pairFit = iota // it has no effect
	otherTable
	sameRow // it may wait for the lock of the held row
	sameTableOtherRow
)

// fitOf rates the request second for a cell that holds the commit of first. tables are the tables of that commit.
func (s *overlapSearch) fitOf(first, second int, tables []string) pairFit {
	sharesRow := func(table string) bool { return s.Comparer.Rewrites(s.Whole.Steps, first, second, table) }
	switch {
	case len(s.Effects[second]) == 0:
		return unfit
	case !s.handlingOf(second).changes(tables...):
		return otherTable
	case slices.ContainsFunc(s.tables, sharesRow):
		return sameRow
	}
	return sameTableOtherRow
}

// lostUpdates returns the overlaps of up to two pairs for each table: two requests that change the same row, and two of which the second
// decides by what the first has written.
func (s *overlapSearch) lostUpdates(firsts []int) (all []trial.Overlap) {
	for _, table := range s.tables {
		shared := s.lostUpdate(firsts, table, s.bothUpdate)
		if shared == nil {
			shared = s.lostUpdate(firsts, table, s.firstCreates)
		}
		all = slices.Concat(all, shared, s.lostUpdate(firsts, table, s.secondDecides))
	}
	return all[:min(len(all), maxLostUpdates)]
}

// bothUpdate reports whether two requests change the same existing row, as two payments into one account do.
func (s *overlapSearch) bothUpdate(first, second int, table string) bool {
	return s.Comparer.Updates(s.Whole.Steps, first, table) && s.Comparer.Rewrites(s.Whole.Steps, first, second, table)
}

// firstCreates reports whether two requests of one route write the same row, which the first may have inserted.
func (s *overlapSearch) firstCreates(first, second int, table string) bool {
	return s.Requests[second].Route == s.Requests[first].Route && s.Comparer.Rewrites(s.Whole.Steps, first, second, table)
}

// secondDecides reports whether the second request seems to leave a table unchanged because of what the first has written there.
// For example, the first order takes the last item in stock, and the second is rejected.
func (s *overlapSearch) secondDecides(first, second int, table string) bool {
	onlyLooks := !slices.Contains(s.Effects[second], table) && s.handlingOf(second).uses(table)
	if !onlyLooks {
		return false
	}
	isRejected := !recording.IsGood(s.Whole.Statuses[second])
	makesSameCheck := s.Requests[second].Route == s.Requests[first].Route && s.handlingOf(first).firstRead(table) >= 0
	if !isRejected && !makesSameCheck {
		return false
	}
	return s.writerBefore(second, table) == first
}

// writerBefore guesses which earlier request has written the row of a table that a request reads. It prefers the nearest one whose row has
// a word of the request, such as the name of an item. Otherwise it returns the nearest one that changes the table, or -1.
func (s *overlapSearch) writerBefore(request int, table string) int {
	isShared := func(value string) bool {
		return strings.ContainsFunc(value, unicode.IsLetter) && s.base.Spec.RequestFile.MentionsIn(request, value)
	}
	last := -1
	for i := request - 1; i >= max(0, request-maxSeconds); i-- {
		if slices.ContainsFunc(s.Comparer.WrittenTo(s.Whole.Steps, i, table), isShared) {
			return i
		}
		if slices.Contains(s.Effects[i], table) {
			last = max(last, i)
		}
	}
	return last
}

// lostUpdate finds the first two requests that isPair accepts, and returns an overlap for each risky write of the earlier one.
func (s *overlapSearch) lostUpdate(firsts []int, table string, isPair func(first, second int, table string) bool) (all []trial.Overlap) {
	for _, first := range firsts {
		h := s.handlingOf(first)
		writes := h.riskyWrites(table)
		for _, second := range s.seconds(first) {
			if writes == nil || !isPair(first, second, table) {
				continue
			}
			for _, at := range writes {
				all = append(all, s.overlap(trial.LostUpdate, h, at, second)...)
			}
			return all
		}
	}
	return nil
}

func (h *handling) firstRead(table string) int {
	return h.first(0, func(a *trace.Act) bool { return !a.Writes && a.Access().Uses(phrase.UserName(table)) })
}

// riskyWrites returns the writes to hold for a lost update: the last change of a table in each transaction.
// Nothing shows which statement has the shared row, but before the last change another request still reads the old values of all rows.
func (h *handling) riskyWrites(table string) (all []int) {
	at := h.firstChange(h.firstRead(table), table) // prefer the writes after a read, which may use its value
	if at < 0 {
		at = h.firstChange(0, table)
	}
	for at >= 0 {
		next := h.firstChange(at+1, table)
		isLastOfTransaction := next < 0 || next > h.commitOf(at)
		if isLastOfTransaction {
			all = append(all, at)
		}
		at = next
	}
	return all
}
