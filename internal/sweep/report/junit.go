package report

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

type junitSuite struct {
	XMLName    xml.Name        `xml:"testsuite"`
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Seconds    string          `xml:"time,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Cases      []junitCase     `xml:"testcase"`
	Output     string          `xml:"system-out"` // the same as the properties, which few CI servers show
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Seconds string        `xml:"time,attr"`
	Failure *junitMessage `xml:"failure,omitempty"`
	Error   *junitMessage `xml:"error,omitempty"`
	Skipped *junitMessage `xml:"skipped,omitempty"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

func junitSeconds(s float64) string { return fmt.Sprintf("%.3f", s) }

func message(line, details string) *junitMessage {
	return &junitMessage{text.Printable(line), text.PrintableLines(details)}
}

func writeJUnit(w io.Writer, r *result.Result) error {
	var output textWriter
	output.table(allRows(r))
	output.result(r)
	suite := junitSuite{
		Name: "fencepost sweep of " + distinctName(r), Seconds: junitSeconds(r.Seconds),
		Properties: []junitProperty{{"result", resultLine(r)}}, Output: output.String(),
	}
	for _, row := range allRows(r) {
		suite.Properties = append(suite.Properties, junitProperty{row.Label, strings.Join(row.Items, "; ")})
	}
	for _, c := range append(casesOfSweep(r), casesOfCells(r)...) {
		suite.add(c, distinctName(r))
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(suite); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// add adds a case. Its name gets the program, because GitLab shows only the first of equal names in a job.
func (s *junitSuite) add(c junitCase, program string) {
	class, _, _ := strings.Cut(c.Name, "/")
	c.Class, c.Name = text.Printable("fencepost."+class), text.Printable(c.Name)+" of "+program
	c.Seconds = cmp.Or(c.Seconds, junitSeconds(0))
	s.Cases = append(s.Cases, c)
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
}

// casesOfSweep returns the cases for what no cell shows.
func casesOfSweep(r *result.Result) (cases []junitCase) {
	switch {
	case r.Error != "":
		line, _, _ := strings.Cut(r.Error, "\n")
		cases = append(cases, junitCase{Name: "sweep", Failure: message(line, r.Error)})
	case r.Interrupted && (len(r.NotRun) == 0 || r.FailedFast):
		cases = append(cases, junitCase{Name: "sweep", Error: message(resultLine(r), "")})
	case len(r.Cells)+len(r.NotRun)+len(r.Listed) == 0 && r.Passed(): // Jenkins rejects a file without cases
		cases = append(cases, junitCase{Name: "sweep", Skipped: message("no cell to run", "")})
	}
	seen := make(map[string]int)
	for _, n := range r.Notes {
		if !n.Forbidden && !n.IsOpen {
			continue
		}
		name := "note/" + n.Name
		if seen[n.Name]++; seen[n.Name] > 1 {
			name += fmt.Sprintf("/%d", seen[n.Name])
		}
		failure := message(n.Text, n.Text+" ("+n.Flag()+")")
		if n.IsOpen {
			failure = asUndecided(r, message(n.Text, n.Text))
		}
		cases = append(cases, junitCase{Name: name, Failure: failure})
	}
	return cases
}

// asUndecided returns the failure of a case that leaves the sweep undecided. A skipped case would leave the job green.
func asUndecided(r *result.Result, m *junitMessage) *junitMessage {
	m.Message = "UNDECIDED: " + m.Message
	if q := r.Question; q != nil {
		m.Text += text.PrintableLines(after("\n"+forbidLabel+": ", q.Forbid) + "\n" + allowLabel + ": " + q.Allow)
	}
	return m
}

// bugNumbers names the bugs of a cell by their numbers in the list of bugs, after a space.
func bugNumbers(c *result.CellResult) string {
	var names []string
	for _, p := range c.Problems {
		if p.IsBug() && p.Number > 0 {
			names = text.AppendNew(names, fmt.Sprint("bug ", p.Number))
		}
	}
	if names == nil {
		return ""
	}
	return " (" + strings.Join(names, ", ") + ")"
}

// findingsOfCell returns the heading of each finding that a cell has, with advice if the report of the cell has none.
func findingsOfCell(r *result.Result, c *result.CellResult) string {
	var lines []string
	for i := range r.Findings {
		f := &r.Findings[i]
		if !slices.Contains(f.Cells, c.Name()) {
			continue
		}
		lines = append(lines, heading(r, i))
		if f.Cells[0] == c.Name() && f.Log != nil {
			lines = append(lines, "  its log: "+strings.Join(logLines(f, c), "\n           "))
		}
		if !c.HasAdvice() {
			lines = append(lines, "  "+toDo(f)+": "+advice(f))
		}
	}
	return strings.Join(lines, "\n")
}

func casesOfCells(r *result.Result) (cases []junitCase) {
	for _, c := range r.Cells {
		jc := junitCase{Name: c.Name(), Seconds: junitSeconds(c.Seconds), Output: text.PrintableLines(c.Output)}
		m := message(string(c.Outcome)+": "+cmp.Or(shorten(c.Call), c.Rule, c.Name())+remark(&c)+bugNumbers(&c), strings.Join(nonEmpty(cellReport(c), findingsOfCell(r, &c), c.Note), "\n"))
		if c.Breaks {
			jc.Failure = m
		} else if c.IsOpen {
			jc.Failure = asUndecided(r, m)
		} else if c.Outcome == cell.NotReached || c.Outcome == cell.Undecided || isExcused(&c) {
			jc.Skipped = m
		}
		cases = append(cases, jc)
	}
	for _, c := range r.Listed {
		cases = append(cases, junitCase{Name: c.Name(), Skipped: message("not run, because of --list", "")})
	}
	for _, name := range r.NotRun {
		if r.FailedFast {
			cases = append(cases, junitCase{Name: name, Skipped: message("not run, because of --fail-fast", "")})
		} else {
			cases = append(cases, junitCase{Name: name, Error: message("not run: "+whyNotPassed(r, typedName(r)), "")})
		}
	}
	return cases
}
