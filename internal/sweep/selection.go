package sweep

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A Selection chooses cells. The zero value chooses all that run by default.
type Selection struct {
	Only, Skip []string // patterns, see Cell.Matches
	Shard      Shard
}

// Includes reports whether the patterns choose a cell.
func (s Selection) Includes(c Cell) bool {
	return (len(s.Only) == 0 || slices.ContainsFunc(s.Only, c.Matches)) && !slices.ContainsFunc(s.Skip, c.Matches)
}

// requests reports whether a pattern that matches the cell spells out a word.
func (s Selection) requests(c Cell, word string) bool {
	return slices.ContainsFunc(s.Only, func(p string) bool { return c.Matches(p) && slices.Contains(strings.Split(p, "/"), word) })
}

// includesService reports whether a cell of a service runs, whatever the other cells show.
func (s Selection) includesService(l *Load, t Trial) bool {
	return s.selectsService(l, t) && !s.postpones(t)
}

// selectsService reports whether a cell of a service may run. Later requests than the first have not found more bugs, so their cells run only if
// a pattern names them.
func (s Selection) selectsService(l *Load, t Trial) bool {
	isGentle := t.fault.isGentle(t.Cell)
	isOnRequest := t.fault.OnRequest != nil && t.fault.OnRequest(l) || isGentle && l.Upstream
	if isGentle && slices.ContainsFunc(s.Skip, func(pattern string) bool { return l.matchesKill(t.Cell, pattern) }) {
		return false
	}
	return s.Includes(t.Cell) && (t.isFirst() || s.requests(t.Cell, t.Position)) && (!isOnRequest || s.requests(t.Cell, t.Fault))
}

// matchesKill reports whether a pattern matches a kill that covers a cell. In a service that is any kill at a request to the broker. In an
// application it is one of the same process, at the same route.
func (l *Load) matchesKill(c Cell, pattern string) bool {
	if l.Requests == nil {
		kills, _ := killCells(l)
		return slices.ContainsFunc(kills, func(t Trial) bool { return t.Rule != "" && t.Matches(pattern) })
	}
	all, _ := l.plan()
	return slices.ContainsFunc(all, func(t Trial) bool {
		isBeside := t.Process == c.Process && (t.Request == c.Request || c.isBeforeFirstCommit())
		return t.Fault == faultKill && !t.isBeforeFirstCommit() && isBeside && t.Matches(pattern)
	})
}

// choose returns the chosen trials of a plan. possible has the cells that such a plan may have on any machine. The shard of
// a cell follows from them, because two machines may count different requests.
func (s Selection) choose(plan, possible []Trial, includes func(Trial) bool) (chosen []Trial) {
	possible = slices.DeleteFunc(possible, func(t Trial) bool { return !includes(t) })
	for _, t := range plan {
		i := slices.IndexFunc(possible, func(p Trial) bool { return p.Name() == t.Name() })
		if i < 0 {
			i = int(crc32.ChecksumIEEE([]byte(t.Name())) % maxShards)
		}
		if includes(t) && (s.Shard.Count == 0 || i%s.Shard.Count == s.Shard.Index-1) {
			chosen = append(chosen, t)
		}
	}
	return chosen
}

// unmatched returns the patterns of Only for which a plan has no cell.
func (s Selection) unmatched(plan []Trial) (all []Untried) {
	for _, pattern := range s.Only {
		if !slices.ContainsFunc(plan, func(t Trial) bool { return t.Matches(pattern) }) {
			all = append(all, Untried{What: "--only " + stage.ShellWord(pattern), Why: "the program has no such cell"})
		}
	}
	return all
}

// A Shard is one of several parts of a sweep. The zero value is the whole sweep.
type Shard struct{ Index, Count int }

// maxShards is far more than the cells of any sweep.
const maxShards = 1000

// ParseShard reads INDEX/COUNT.
func ParseShard(text string) (Shard, error) {
	index, count, _ := strings.Cut(text, "/")
	i, _ := strconv.Atoi(index)
	n, _ := strconv.Atoi(count)
	if i < 1 || i > n || n > maxShards {
		return Shard{}, fmt.Errorf("invalid --shard %q: want I/N with I from 1 to N, and N up to %d, such as 2/8", text, maxShards)
	}
	return Shard{i, n}, nil
}

// CheckPattern returns an error if a pattern matches no cell that a program with these flags may have.
func (p *Program) CheckPattern(pattern string) error {
	trials, want := slices.Concat(endedTrials(possibleCells(2, false)), possibleServiceTrials(2, false, p.dependencyNames()...)), "produce/after/disconnect/first"
	anyTopic, _, hasTopic := strings.Cut(pattern, firstIn)
	general := pattern
	if hasTopic {
		general = anyTopic + first
	}
	if p.Requests != "" {
		trials, want, general = possibleRequestTrials(p.dependencyNames()), "produce/after/kill/POST-orders", withAnyRoute(pattern)
	}
	for _, t := range trials {
		for _, t.Process = range append(p.ProcessNames(), "") {
			if t.Matches(pattern) || t.Matches(general) {
				return nil
			}
		}
	}
	if len(p.Processes) > 0 {
		want += ", also after " + strings.Join(p.ProcessNames(), ": or ") + ":"
	}
	return fmt.Errorf("%q matches no cell: want API/PHASE/FAULT/POSITION such as %s, with * for any, or one part such as kill; see fencepost docs running#select-and-allow-cells", pattern, want)
}
