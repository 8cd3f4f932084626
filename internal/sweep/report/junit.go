package report

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/text"
)

type junitSuite struct {
	XMLName  xml.Name    `xml:"testsuite"`
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Seconds string        `xml:"time,attr"`
	Failure *junitMessage `xml:"failure,omitempty"`
	Skipped *junitMessage `xml:"skipped,omitempty"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

func writeJUnit(w io.Writer, r *sweep.Result) error {
	suite := junitSuite{Name: "fencepost sweep", Tests: len(r.Cells), Failures: r.Broken}
	for _, c := range r.Cells {
		jc := junitCase{Class: "fencepost." + c.API, Name: c.Name(), Seconds: fmt.Sprintf("%.3f", c.Seconds), Output: text.PrintableLines(c.Output)}
		message := &junitMessage{Message: string(c.Outcome) + ": " + cmp.Or(c.Rule, c.Name()), Text: text.PrintableLines(c.Report)}
		if c.Breaks {
			jc.Failure = message
		} else if c.Outcome == sweep.NotReached {
			jc.Skipped = message
		}
		suite.Cases = append(suite.Cases, jc)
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
