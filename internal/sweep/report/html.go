package report

import (
	_ "embed"
	"html/template"
	"io"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

//go:embed report.html
var pageSource string

// The drawing of a run has this many events before the fault, and this many from it on.
const (
	drawnBefore = 12
	drawnAfter  = 16
)

// page is parsed on first use, because that would slow down the start of every broker.
var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"introduction": introduction, "summary": summary, "headline": headline, "where": where, "fate": fate, "shape": shape,
		"printable": text.PrintableLines,
		"drawn":     func(events []trace.Event) []trace.Event { return around(events, drawnBefore, drawnAfter) },
		"tone": func(o sweep.Outcome, breaks bool) string {
			return map[string]string{red: "bad", green: "good", yellow: "warn"}[colorOf(o, breaks)]
		},
	}).Parse(pageSource))
})

// shape returns how an event is drawn: as an arrow there or back, or as a box on the side of the program or the broker.
func shape(e trace.Event) string {
	switch {
	case e.Kind == trace.Fed:
		return "broker"
	case e.Request == "":
		return "program"
	case e.Request == trace.NotDelivered:
		return "there lost"
	case e.Kind == trace.Fetched:
		return "back"
	}
	return "there"
}

func writeHTML(w io.Writer, r *sweep.Result) error { return page().Execute(w, r) }
