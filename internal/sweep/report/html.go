package report

import (
	_ "embed"
	"html/template"
	"io"
	"sync"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

//go:embed report.html
var pageSource string

// The drawing of a run has these events. Without a known cause, it has more.
var (
	drawnWindow     = window{12, 16}
	drawnWideWindow = window{20, 40}
)

// page is parsed on first use, because that would slow down the start of every broker.
var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"result": resultLine, "limits": limits, "background": background, "title": title, "lastLine": lastLine, "cellReport": cellReport,
		"heading": heading, "bugs": bugs, "advice": adviceInHTML, "remark": func(c result.CellResult) string { return remark(&c) },
		"details": details, "grids": grids, "showsVerdict": showsVerdict, "withoutAdvice": withoutAdvice, "causeUnknown": causeUnknown, "printable": text.PrintableLines,
		"drawsGrid": drawsGrid, "isCommand": isCommand, "plural": text.Plural[int],
		"draw": func(events []trace.Event, wide bool) drawing {
			if wide {
				return draw(events, drawnWideWindow)
			}
			return draw(events, drawnWindow)
		},
		"tone":        func(o cell.Outcome, breaks bool) string { return tones[colorOf(o, breaks)] },
		"toneOfSweep": func(r *result.Result) string { return tones[colorOfSweep(r)] },
	}).Parse(pageSource))
})

// tones has the CSS class for each colour of the text.
var tones = map[string]string{red: "bad", green: "good", yellow: "warn"}

func writeHTML(w io.Writer, r *result.Result) error { return page().Execute(w, r) }
