package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// This file reads and writes the files in testdata. They have these lines:
//
//	seeds 1 to 16 reach at least 520 cells
//	cell 7 produce/before/fatal/first
//	53; verdict=wrong fails; extra-finding=1; lost!: 3 7@orders-2
//	53 varies; produce/before/fatal/first; - | lost!
//
// A cell keeps its number, so that an update changes only the lines of the seeds that differ.

const savedHeader = "# The saved result of each seed, written by -accept. ../../README.md#saved-results explains the lines.\n"

const minReachedLine = "seeds %d to %d reach at least %d cells"

// savedResults are the contents of a file.
type savedResults struct {
	minReached map[simtest.Range]int // cells, of all seeds of a range together
	numbers    map[string]int        // of the cells, by their names without a kind
	seeds      map[uint64]facts
}

func parseSaved(text string) (*savedResults, error) {
	r, names := &savedResults{map[simtest.Range]int{}, map[string]int{}, map[uint64]facts{}}, map[string]string{}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		line = strings.TrimRight(line, "\r\n")
		if err := r.parseLine(line, names); err != nil {
			return nil, fmt.Errorf("%q: %w", line, err)
		}
	}
	return r, nil
}

// parseLine adds a line. names has the cells so far, by their numbers.
func (r *savedResults) parseLine(line string, names map[string]string) (err error) {
	if strings.HasPrefix(line, "seeds ") {
		var first, last uint64
		var cells int
		_, err = fmt.Sscanf(line, minReachedLine, &first, &last, &cells)
		r.minReached[simtest.Range{First: first, Count: int(last - first + 1)}] = cells
		return err
	}
	if legend, ok := strings.CutPrefix(line, "cell "); ok {
		number, name, _ := strings.Cut(legend, " ")
		names[number] = name
		r.numbers[name], err = strconv.Atoi(number)
		return err
	}
	parts := strings.Split(line, "; ")
	head, varies := strings.CutSuffix(parts[0], " varies")
	seed, err := strconv.ParseUint(head, 10, 64)
	if err != nil {
		return err
	}
	if r.seeds[seed] == nil {
		r.seeds[seed] = facts{}
	}
	if varies && len(parts) == 3 {
		r.seeds[seed][parts[1]] = strings.Split(parts[2], " | ")
		return nil
	}
	for _, part := range parts[1:] {
		if subject, value, ok := strings.Cut(part, "="); ok {
			r.seeds[seed][subject] = []string{value}
			continue
		}
		value, cells, _ := strings.Cut(part, ": ")
		for _, c := range strings.Split(cells, " ") {
			number, kind := splitKind(c)
			if names[number] == "" {
				return fmt.Errorf("unknown cell %q", c)
			}
			r.seeds[seed][names[number]+kind] = []string{value}
		}
	}
	return nil
}

// splitKind returns the parts of 7@orders-2 before and from the @.
func splitKind(name string) (plain, kind string) {
	plain, _, _ = strings.Cut(name, "@")
	return plain, name[len(plain):]
}

func (r *savedResults) String() string {
	var seeds strings.Builder
	used := map[int]string{}
	for _, seed := range slices.Sorted(maps.Keys(r.seeds)) {
		seeds.WriteString(r.linesOf(seed, used))
	}
	text := savedHeader
	byFirst := func(a, b simtest.Range) int { return cmp.Compare(a.First, b.First) }
	for _, s := range slices.SortedFunc(maps.Keys(r.minReached), byFirst) {
		text += fmt.Sprintf(minReachedLine+"\n", s.First, s.First+uint64(s.Count)-1, r.minReached[s])
	}
	for _, number := range slices.Sorted(maps.Keys(used)) {
		text += fmt.Sprintf("cell %d %s\n", number, used[number])
	}
	return text + seeds.String()
}

// linesOf returns the lines of a seed, and adds its cells to used.
func (r *savedResults) linesOf(seed uint64, used map[int]string) string {
	type numbered struct {
		number int
		kind   string
	}
	parts, cells, varying := []string{fmt.Sprint(seed)}, map[string][]numbered{}, ""
	for _, subject := range subjectsOf(r.seeds[seed]) {
		switch values := r.seeds[seed][subject]; {
		case len(values) > 1:
			varying += fmt.Sprintf("%d varies; %s; %s\n", seed, subject, strings.Join(values, " | "))
		case subject == verdictKey:
			parts = slices.Insert(parts, 1, subject+"="+values[0])
		case isCell(subject):
			name, kind := splitKind(subject)
			number := r.numberOf(name)
			used[number] = name
			cells[values[0]] = append(cells[values[0]], numbered{number, kind})
		default:
			parts = append(parts, subject+"="+values[0])
		}
	}
	for _, value := range slices.Sorted(maps.Keys(cells)) {
		part := value + ":"
		slices.SortStableFunc(cells[value], func(a, b numbered) int { return cmp.Compare(a.number, b.number) })
		for _, c := range cells[value] {
			part += fmt.Sprintf(" %d%s", c.number, c.kind)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "; ") + "\n" + varying
}

// numberOf gives a new cell the next number.
func (r *savedResults) numberOf(name string) int {
	if _, ok := r.numbers[name]; !ok {
		r.numbers[name] = slices.Max(append(slices.Collect(maps.Values(r.numbers)), 0)) + 1
	}
	return r.numbers[name]
}
