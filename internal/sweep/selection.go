package sweep

import (
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Selection chooses cells. The zero value chooses all that run by default.
type Selection struct {
	Only, Skip []string // patterns, see Cell.Matches
	Shard      Shard
	Quick      bool // only the cells that find the most bugs

	needed    []string         // the cells that have shown a bug in an earlier report
	forbidden []ended.Selector // one that spells a fault out asks for its cells
}

// Includes reports whether the patterns choose a cell.
func (s Selection) Includes(c cell.Cell) bool {
	return ended.Selects(c, s.Only, s.Skip)
}

// flags names the flags that choose cells, apart from --quick.
func (s Selection) flags() string {
	var given []string
	if len(s.Only) > 0 {
		given = append(given, "--only")
	}
	if len(s.Skip) > 0 {
		given = append(given, "SweepSkip")
	}
	if s.Shard.Count > 0 {
		given = append(given, "--shard")
	}
	return text.JoinAnd(given)
}

// hasTimeFor reports whether Quick lets a trial run.
func (s Selection) hasTimeFor(t trial.Trial) bool {
	return !s.Quick || t.IsQuick || s.needs(t)
}

// needs reports whether a trial has shown a bug in the earlier report, see result.CellsWithBugs.
func (s Selection) needs(t trial.Trial) bool {
	return slices.Contains(s.needed, t.Name()) || slices.Contains(s.needed, cell.AtAnyCall(t.Cell))
}

// requests reports whether a pattern that matches the cell spells out a word.
func (s Selection) requests(c cell.Cell, word string) bool {
	return slices.ContainsFunc(s.Only, func(pattern string) bool { return spellsOut(pattern, c, word) })
}

func spellsOut(pattern string, c cell.Cell, word string) bool {
	return c.Matches(pattern) && slices.Contains(strings.Split(cell.WithoutKind(pattern), "/"), word)
}

// includesTrial reports whether a cell of any program runs, whatever the other cells show.
func (s Selection) includesTrial(b *baseline.Baseline, t trial.Trial) bool {
	if b.Program.KeepsRunning() {
		return s.includesService(&b.Profile, t)
	}
	return s.Includes(t.Cell)
}

// includesService reports whether a cell of a service runs, whatever the other cells show.
func (s Selection) includesService(profile *trial.Profile, t trial.Trial) bool {
	return s.selectsService(profile, t) && !s.postpones(t)
}

// selectsService reports whether a cell of a service may run. Later requests than the first have not found more bugs, so their cells run only if
// a pattern names them.
func (s Selection) selectsService(profile *trial.Profile, t trial.Trial) bool {
	if t.IsProven {
		return !slices.ContainsFunc(s.Skip, t.Matches)
	}
	f := faults.Of(t.Cell)
	isLenient := f.IsLenient(t.Cell)
	isOnRequest := f.OnRequest != nil && f.OnRequest(profile) || isLenient && profile.Upstream
	if isLenient && slices.ContainsFunc(s.Skip, func(pattern string) bool { return faults.MatchesKill(profile, t.Cell, pattern) }) {
		return false
	}
	if t.IsRedundant && len(s.Only) == 0 && !s.needs(t) {
		return false
	}
	namesKind := func(pattern string) bool { return t.Kind != "" && cell.KindIn(pattern) != "" && t.Matches(pattern) }
	forbidsFault := func(f ended.Selector) bool { return spellsOut(f.Pattern, t.Cell, t.Fault) }
	isRequested := s.requests(t.Cell, t.Fault) || slices.ContainsFunc(s.Only, namesKind) || slices.ContainsFunc(s.forbidden, forbidsFault)
	return s.Includes(t.Cell) && (t.IsFirst() || s.requests(t.Cell, t.Position)) && (!isOnRequest || isRequested)
}

// choose returns the chosen trials of a plan. possible has the cells that such a plan may have on any machine. The shard of
// a cell follows from them, because two machines may count different requests. It does not depend on the record of a kind either.
func (s Selection) choose(plan, possible []trial.Trial, includes func(trial.Trial) bool) (chosen []trial.Trial) {
	possible = slices.DeleteFunc(possible, func(t trial.Trial) bool { return !includes(t) })
	for _, t := range plan {
		name := t.Name()
		if t.Request == "" {
			name = cell.WithoutKind(name)
		}
		i := slices.IndexFunc(possible, func(p trial.Trial) bool { return p.Name() == name })
		if i < 0 {
			i = int(crc32.ChecksumIEEE([]byte(name)) % maxShards)
		}
		if includes(t) && (s.Shard.Count == 0 || i%s.Shard.Count == s.Shard.Index-1) {
			chosen = append(chosen, t)
		}
	}
	return chosen
}

// atAnyPosition returns a pattern of Only without its position and record, if only those keep it from matching. For example, a fix adds
// a BEGIN, and the INSERT of DATABASE_URL/after/kill/1 becomes call 2. Or a second delivery no longer doubles the record of kill@orders-3.
func (s Selection) atAnyPosition(plan []trial.Trial) (pattern string, ok bool) {
	for _, whole := range s.Only {
		wider, _, _ := strings.Cut(whole, cell.KindSign)
		if hasPosition := strings.Count(wider, "/") == 3; hasPosition {
			wider = path.Dir(wider)
		}
		if !hasCell(plan, whole) && hasCell(plan, wider) {
			return wider, true
		}
	}
	return "", false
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
func CheckPattern(p *spec.Program, pattern string) error {
	want := "produce/after/disconnect/first"
	anyTopic, _, hasTopic := strings.Cut(pattern, cell.FirstIn)
	general := cell.WithoutKind(pattern)
	if general == "" && pattern != "" {
		general = "*"
	}
	if hasTopic {
		general = anyTopic + cell.First
	}
	if p.Requests != "" {
		want, general = "produce/after/kill/POST-orders", withAnyRoute(pattern)
	}
	for _, t := range possibleTrials(p) {
		for _, t.Process = range append(p.ProcessNames(), "") {
			if t.Matches(pattern) || t.Matches(general) {
				return nil
			}
		}
	}
	if len(p.Processes) > 0 {
		want += ", also after " + strings.Join(p.ProcessNames(), ": or ") + ":"
	}
	return fmt.Errorf("%q matches no cell: want API/PHASE/FAULT/POSITION such as %s, with * for any, or one part such as kill; see fencepost docs cells#select-and-allow-cells", pattern, want)
}

// possibleTrials returns the trials that a program with these flags may have.
func possibleTrials(p *spec.Program) []trial.Trial {
	if p.Requests != "" {
		return faults.PossibleRequestTrials(p.DependencyNames())
	}
	return slices.Concat(trial.EndedTrials(ended.PossibleCells(2, false)), faults.PossibleServiceTrials(2, false, p.DependencyNames()...))
}

// routePattern matches the last part of a pattern if that begins with a method, as a route does.
var routePattern = text.Regexp(`(^|[/:])(` + strings.Join(httpfile.Methods, "|") + `|\*)[^/:]*$`)

func withAnyRoute(pattern string) string { return routePattern().ReplaceAllString(pattern, "${1}POST") }

// ParseSelector reads a value of --allow or --forbid.
func ParseSelector(p *spec.Program, entry string) (ended.Selector, error) {
	names := slices.Concat(cell.OutcomeNames(), []string{string(cell.Unproven)})
	selector, err := ended.ParseWithPlace(entry, slices.Concat(names, note.Names))
	if err != nil {
		_, name, _ := strings.Cut(entry, "=")
		return selector, fmt.Errorf("%q: unknown outcome %q: want %s, or a note of fencepost docs reports#notes", entry, name, strings.Join(names, ", "))
	}
	isFault := slices.ContainsFunc(faults.All(), func(f *faults.Fault) bool { return f.Name == selector.Pattern }) // also of another kind of program
	if isFault || selector.IsName(names) || selector.IsName(note.Names) {
		return selector, nil
	}
	err = CheckPattern(p, selector.Pattern)
	if err != nil && selector.Outcome == "" {
		err = fmt.Errorf("%w; it is no outcome or note either, such as stalled or blocked", err)
	}
	return selector, err
}

// leftOut returns the trials of a plan that do not run, apart from those at later requests.
func (s Selection) leftOut(b *baseline.Baseline, plan, chosen []trial.Trial) (left []trial.Untried) {
	deselected := 0
	for _, t := range plan {
		f := faults.Of(t.Cell)
		switch {
		case slices.ContainsFunc(chosen, func(c trial.Trial) bool { return c.Name() == t.Name() }) || b.Program.KeepsRunning() && !t.IsFirst():
		case f.Follows != nil, t.IsRedundant: // it may not apply
		case s.includesTrial(b, t): // it is in another shard
			deselected++
		case t.Kind != "" && b.Profile.Upstream:
			left = text.AppendNew(left, trial.Untried{What: "further kinds", Why: "the cluster is a real one", Flag: "--only '*' --only '@*'"})
		case f.OnRequest != nil && f.OnRequest(&b.Profile):
			left = text.AppendNew(left, offerOf(f, b))
		case b.Program.KeepsRunning() && f.IsLenient(t.Cell) && b.Profile.Upstream:
			left = text.AppendNew(left, trial.Untried{What: f.Tried, Why: "the cluster is a real one", Flag: "--only '*' --only " + f.Name})
		default:
			deselected++
		}
	}
	if deselected > 0 {
		left = slices.Insert(left, 0, trial.Deselected(deselected, s.flags()))
	}
	return left
}

// offerOf returns the entry for a fault that runs only on request.
func offerOf(f *faults.Fault, b *baseline.Baseline) trial.Untried {
	offer := trial.Untried{What: f.Tried, Flag: "--only '*' --only " + f.Name}
	if f.WhyRequest != nil {
		offer.Why = f.WhyRequest(b)
	}
	offer.IsUsual = offer.Why == ""
	return offer
}
