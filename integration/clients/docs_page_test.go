package clients

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "write the results to README.md")

// recoveryColumn has times, which are never compared.
const recoveryColumn = "recovered after"

const pageFile = "README.md"

// A page is README.md. It has a table after each comment "table NAME".
type page struct {
	mu   sync.Mutex
	text string
	seen map[string]*table
}

// A table has a cell for each row and column. On the page, equal rows are one with all their names, and so are equal columns.
type table struct {
	corner        string
	columns, rows []string
	cells         map[[2]string]string // by row and column
}

var tablePattern = regexp.MustCompile(`(?m)^<!-- table (\w+) -->\n((?:\|.*\n)*)`)

func openPage(t *testing.T) *page {
	t.Helper()
	text, err := os.ReadFile(pageFile)
	if err != nil {
		t.Fatal(err)
	}
	p := &page{text: string(text), seen: map[string]*table{}}
	for _, found := range tablePattern.FindAllStringSubmatch(p.text, -1) {
		p.seen[found[1]] = readTable(found[2])
	}
	for _, name := range []string{"lost", "before", "after"} {
		if p.seen[name] == nil {
			t.Fatalf("%s has no table %s", pageFile, name)
		}
	}
	return p
}

// complete fails the test unless the page has exactly the clients of stockClients.
func (p *page) complete(t *testing.T) {
	t.Helper()
	for name, known := range map[string][]string{
		"lost": p.seen["lost"].rows, "before": p.seen["before"].columns, "after": p.seen["after"].columns,
	} {
		var want []string
		for _, c := range stockClients {
			if name == "lost" || !c.isTool {
				want = append(want, c.name)
			}
		}
		if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(known))); diff != "" {
			t.Errorf("the clients in the tests (-) and in the table %s of %s (+):\n%s", name, pageFile, diff)
		}
	}
}

// set compares a cell with the page, or with -update changes it.
func (p *page) set(t *testing.T, name, row, column, value string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	was := p.seen[name].cells[[2]string{row, column}]
	if *update {
		p.seen[name].set(row, column, value)
		return
	}
	fail := t.Errorf
	switch {
	case was == value || column == recoveryColumn:
		return
	case name != "lost" && boldPart(was) == boldPart(value):
		fail = t.Logf // the reaction to an error may depend on the requests in flight
	}
	fail("%s, %s: got %q, but README.md has %q", row, column, value, was)
}

// boldPart returns the part of a cell that must not change.
func boldPart(cell string) string { return boldPattern.FindString(cell) }

var boldPattern = regexp.MustCompile(`\*\*.*\*\*`)

// close writes the page with -update.
func (p *page) close(t *testing.T) {
	t.Helper()
	if !*update {
		p.complete(t)
		return
	}
	var order []string
	for _, c := range stockClients {
		order = append(order, c.name)
	}
	text := tablePattern.ReplaceAllStringFunc(p.text, func(old string) string {
		name := tablePattern.FindStringSubmatch(old)[1]
		return fmt.Sprintf("<!-- table %s -->\n%s", name, p.seen[name].text(order))
	})
	if err := os.WriteFile(pageFile, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readTable(text string) *table {
	tb := &table{cells: map[[2]string]string{}}
	var header []string
	for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
		cells := strings.Split(strings.Trim(line, "| "), "|")
		for j := range cells {
			cells[j] = strings.TrimSpace(cells[j])
		}
		if i == 0 {
			tb.corner, header = cells[0], cells
		}
		for j := 1; i > 1 && j < min(len(header), len(cells)); j++ {
			for row := range strings.SplitSeq(cells[0], nameSeparator) {
				for column := range strings.SplitSeq(header[j], nameSeparator) {
					tb.set(row, column, cells[j])
				}
			}
		}
	}
	return tb
}

const nameSeparator = "; "

// merge groups the names whose cells are equal across the other dimension.
func merge(names, across []string, cell func(name, other string) string) (groups [][]string) {
	for _, name := range names {
		i := slices.IndexFunc(groups, func(g []string) bool {
			return !slices.ContainsFunc(across, func(other string) bool { return cell(name, other) != cell(g[0], other) })
		})
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], name)
	}
	return groups
}

func (tb *table) set(row, column, value string) {
	if !slices.Contains(tb.rows, row) {
		tb.rows = append(tb.rows, row)
	}
	if !slices.Contains(tb.columns, column) {
		tb.columns = append(tb.columns, column)
	}
	tb.cells[[2]string{row, column}] = value
}

// text formats the table with the clients in this order.
func (tb *table) text(order []string) string {
	compareOrder := func(a, b string) int { return slices.Index(order, a) - slices.Index(order, b) }
	slices.SortStableFunc(tb.rows, compareOrder)
	slices.SortStableFunc(tb.columns, compareOrder)
	cell := func(row, column string) string { return tb.cells[[2]string{row, column}] }
	columns := merge(tb.columns, tb.rows, func(column, row string) string { return cell(row, column) })
	var s strings.Builder
	fmt.Fprintf(&s, "| %s |", tb.corner)
	for _, names := range columns {
		fmt.Fprintf(&s, " %s |", strings.Join(names, nameSeparator))
	}
	fmt.Fprintf(&s, "\n|%s\n", strings.Repeat("---|", len(columns)+1))
	for _, rows := range merge(tb.rows, tb.columns, cell) {
		fmt.Fprintf(&s, "| %s |", strings.Join(rows, nameSeparator))
		for _, names := range columns {
			fmt.Fprintf(&s, " %s |", cell(rows[0], names[0]))
		}
		s.WriteByte('\n')
	}
	return s.String()
}

// TestPageTables checks that a table keeps all its cells when equal rows and columns are merged.
func TestPageTables(t *testing.T) {
	const whole = "| x | a | b | c |\n|---|---|---|---|\n| 1 | p | q | p |\n| 2 | p | r | p |\n| 3 | p | q | p |\n"
	const merged = "| x | a; c | b |\n|---|---|---|\n| 1; 3 | p | q |\n| 2 | p | r |\n"
	if diff := cmp.Diff(merged, readTable(whole).text(nil)); diff != "" {
		t.Errorf("the merged table differs (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(readTable(whole).cells, readTable(merged).cells); diff != "" {
		t.Errorf("the cells differ (-whole +merged):\n%s", diff)
	}
	openPage(t).complete(t)
}
