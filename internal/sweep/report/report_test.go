package report

import (
	"encoding/xml"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// sample returns a result in which the program has chosen the text name.
func sample(name string) *sweep.Result {
	lost := sweep.Problem{Outcome: sweep.Lost, Breaks: true, Text: `orders "o-01": the cause`, Advice: "commit later"}
	return &sweep.Result{
		Command: []string{"./billing"}, Seed: 42, Broken: 1, Service: true, Input: 12, InputTopics: []string{"orders"}, NotCompared: []string{"a-changelog"},
		Compared: []compare.Sink{{Name: "invoices", Method: compare.ByWords, Records: 12}},
		Cells: []sweep.CellResult{
			{Cell: sweep.Cell{API: "fetch", Phase: "after", Fault: "kill", Position: "first"}, Outcome: sweep.ExactlyOnce},
			{
				Cell: sweep.Cell{API: "produce", Phase: "before", Fault: "kill", Position: "first"}, Outcome: sweep.Lost, Breaks: true, BrokeAgain: new(true),
				Report: lost.Text, Output: "billed " + name + "\n",
				Events: []trace.Event{
					{Seconds: 0.5, Kind: trace.Joined, Text: "joins group " + name, Request: trace.Delivered, Response: trace.Delivered},
					{Seconds: 0.75, Kind: trace.Written, Text: "Produce 1 record to invoices", Request: trace.NotDelivered, Fault: "kill before produce"},
				},
			},
		},
		Findings: []sweep.Finding{{Problem: lost, Cells: []string{"produce/before/kill/first"}, Moments: []string{"it was killed"}, Repeat: "fencepost sweep"}},
	}
}

func written(t *testing.T, r *sweep.Result, format Format, color bool) string {
	t.Helper()
	var s strings.Builder
	if err := Write(&s, r, format, color); err != nil {
		t.Fatal(err)
	}
	return s.String()
}

func TestText(t *testing.T) {
	const want = `./billing gets 12 records of orders
  invoices: 12 records without faults, traced to the input by its words
  not compared: a-changelog

  exactly once    fetch/after/kill/first
! lost            produce/before/kill/first

the program loses records
  lost  orders "o-01": the cause
    in 1 cell: it was killed (also in a second run)
        0.50 s  joins group g
        0.75 s  Produce 1 record to invoices: never handled
    the end of its output:
      billed g
    to do: commit later
    repeat with: fencepost sweep --only

1 of 2 cells break (seed 42)
`
	r := sample("g")
	r.Findings[0].Repeat += " --only"
	if got := written(t, r, Text, false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := written(t, r, Text, true); !strings.Contains(got, "\x1b[31mlost") {
		t.Errorf("no colour in %q", got)
	}
}

func TestUsersText(t *testing.T) {
	r := sample("<script>\x1b[2J\u202e\x00")
	for _, format := range []Format{Text, JSON, JUnit, HTML} {
		got := written(t, r, format, false)
		if strings.ContainsAny(got, "\x1b\u202e\x00") || format != Text && strings.Contains(got, "<script>") {
			t.Errorf("%s has the text as it is:\n%q", format, got)
		}
	}
	if page := written(t, r, HTML, false); strings.Contains(page, "src=") || strings.Contains(page, "href=") {
		t.Error("the page loads something")
	}
}

func TestJUnit(t *testing.T) {
	var suite junitSuite
	if err := xml.Unmarshal([]byte(written(t, sample("g"), JUnit, false)), &suite); err != nil {
		t.Fatal(err)
	}
	if suite.Tests != 2 || suite.Failures != 1 || len(suite.Cases) != 2 || suite.Cases[0].Failure != nil || suite.Cases[1].Failure == nil {
		t.Errorf("got suite %+v, want a failure of the second case", suite)
	}
}

func TestShellQuote(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs a shell")
	}
	words := []string{"sh", "-c", `echo "it's" | cat; $HOME`, "", "a b", "plain-word_1./:@%+=,"}
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+ShellQuote(words...)).Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"); !slices.Equal(got, words) {
		t.Errorf("the shell reads %s as %q", ShellQuote(words...), got)
	}
}
