package report

import (
	"encoding/base64"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/webdriver"
)

var screenshots = flag.String("screenshots", "", "a directory for pictures of the pages")

// A rendered page is what a reader sees.
type rendered struct {
	Color    string   // of the heading
	Overflow bool     // it is wider than the window
	Arrows   []string // of the first drawing, each as FROM > TO by the lanes at which it begins and ends
	Paused   []string // the lanes that are drawn as paused, once for each row
	Marks    []string
	NotRun   int
	Height   int
}

const readPage = `
	const all = (selector, root = document) => root ? [...root.querySelectorAll(selector)] : [], box = e => e.getBoundingClientRect();
	const run = document.querySelector("section > .run"), names = all(".lanes b", run), lines = all("li:first-child .line", run).map(box);
	const lane = x => {
		const i = lines.findIndex(l => Math.abs(l.left + l.width / 2 - x) < 2);
		return i >= 0 && box(names[i]).left < x + 2 && x - 2 < box(names[i]).right ? names[i].innerText : "nowhere";
	};
	const [red, green] = getComputedStyle(document.querySelector("h1")).color.match(/\d+/g).map(Number);
	return {
		color: red > green ? "red" : "green", overflow: document.documentElement.scrollWidth > innerWidth,
		arrows: all(".arrow", run).map(a => {
			const ends = [lane(box(a).left), lane(box(a).right)];
			return (a.matches(".left") ? ends.reverse() : ends).join(" > ");
		}),
		paused: all(".line", run).filter(l => getComputedStyle(l).borderLeftStyle === "dotted").map(l => lane(box(l).left + 1)),
		marks: all("mark", run).map(m => m.innerText), notRun: all(".not-run .bad").length, height: Math.ceil(box(document.body).height),
	};`

// TestUndecidedPageInBrowser has a stall with an unknown cause, and commands that are wider than the window.
func TestUndecidedPageInBrowser(t *testing.T) {
	r := openStall()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		Write(w, r, HTML, Style{}) // the page would lack its end
	}))
	defer server.Close()
	b := webdriver.Open(t)
	b.Call("POST", "/goog/cdp/execute", map[string]any{"cmd": "Emulation.setDeviceMetricsOverride",
		"params": map[string]any{"width": 360, "height": 800, "deviceScaleFactor": 1, "mobile": false}}, nil)
	b.Call("POST", "/url", map[string]any{"url": server.URL}, nil)
	var got struct {
		Text     string
		Lines    []int // of each command
		Overflow bool
	}
	b.Call("POST", "/execute/sync", map[string]any{"args": []any{}, "script": `
		const lines = (e) => { const range = new Range(); range.selectNodeContents(e); return range.getClientRects().length; };
		const commands = [...document.querySelectorAll("dd *")].filter((e) => e.children.length === 0 && e.innerText.startsWith("fencepost sweep"));
		return { text: document.body.innerText, lines: commands.map(lines), overflow: document.documentElement.scrollWidth > innerWidth };`}, &got)
	if !slices.Equal(got.Lines, []int{1, 1}) || got.Overflow {
		t.Errorf("the commands have %v lines, and the page is too wide: %v", got.Lines, got.Overflow)
	}
	if strings.Contains(got.Text, "FILE.html") || !strings.Contains(got.Text, r.Findings[0].Text) {
		t.Errorf("the page says:\n%s", got.Text)
	}
}

func TestPageInBrowser(t *testing.T) {
	b := webdriver.Open(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if r := results()[req.URL.Path[1:]]; r != nil {
			Write(w, r, HTML, Style{}) // the page would lack its end
		}
	}))
	defer server.Close()
	resize := func(width, height int) {
		b.Call("POST", "/goog/cdp/execute", map[string]any{"cmd": "Emulation.setDeviceMetricsOverride",
			"params": map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}}, nil)
	}
	zombie := rendered{
		Color: "red", Marks: []string{"a second time"}, Paused: slices.Repeat([]string{"Instance 1"}, 9),
		Arrows: []string{
			"Broker > Instance 1", "Instance 1 > DATABASE_URL", "Instance 2 > Broker", "Broker > Instance 2", "Instance 2 > DATABASE_URL", "Instance 2 > nowhere",
			"Instance 2 > Broker", "Instance 2 > Broker", "Instance 2 > Broker", "Instance 1 > DATABASE_URL", "Instance 1 > DATABASE_URL",
		},
	}
	for name, want := range map[string]rendered{
		"green": {Color: "green"}, "interrupted": {Color: "red", NotRun: 2}, "failed": {Color: "red"}, "zombie": zombie,
		"unknown": {Color: "red", Marks: []string{"too early"}, Arrows: slices.Repeat([]string{"Program > Broker"}, 29)},
	} {
		b.Call("POST", "/url", map[string]any{"url": server.URL + "/" + name}, nil)
		for _, width := range []int{1000, 360} {
			resize(width, 800)
			var got rendered
			b.Call("POST", "/execute/sync", map[string]any{"script": readPage, "args": []any{}}, &got)
			if want.Height = got.Height; fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s at %d px:\ngot  %+v\nwant %+v", name, width, got, want)
			}
			if *screenshots != "" {
				resize(width, got.Height)
				saveScreenshot(t, b, fmt.Sprintf("%s-%d.png", name, width))
			}
		}
	}
}

// show opens the report of a result, and returns the result of a script.
func show[T any](t *testing.T, b *webdriver.Browser, r *result.Result, script string) (value T) {
	page := written(t, r, HTML, false)
	b.Call("POST", "/url", map[string]any{"url": "data:text/html;base64," + base64.StdEncoding.EncodeToString([]byte(page))}, nil)
	b.Call("POST", "/execute/sync", map[string]any{"script": script, "args": []any{}}, &value)
	return value
}

func TestPageParts(t *testing.T) {
	b := webdriver.Open(t)

	lost := &compare.Finding{Records: 152}
	var want []string
	for i := range 150 { // more than Problem.Names has
		name := fmt.Sprintf("<b>o-%d", 2*i)
		lost.Subjects, want = append(lost.Subjects, compare.Subject{Name: name}), append(want, name)
	}
	r := passing()
	breakCell(r, "fetch/after/kill/last", judge.Problem{Outcome: cell.Lost, Sink: "invoices", Records: lost.Records, Names: judge.NamesOf(lost), Finding: lost})
	for _, in := range []string{"#finding-0", "section > details"} {
		got := show[[2]string](t, b, r, `const list = document.querySelector("`+in+` > .records");
			list.parentNode.open = true;
			const folded = list.innerText;
			list.querySelector("summary").click();
			return [folded, list.innerText]`)
		last, hasAll := strings.CutPrefix(got[1], got[0]+"\n"+strings.Join(want, "\n")+"\n")
		isSummary := strings.Contains(got[0], "152") && strings.Contains(got[0], "invoices") && !strings.Contains(got[0], "\n")
		if !isSummary || !hasAll || !slices.Contains(strings.Fields(last), "2") { // the last line counts the records without a name
			t.Errorf("%s has, folded and unfolded: %q", in, got)
		}
	}

	const readGrid = `return document.querySelector(".grid") !== null`
	for _, steps := range [][]result.CoveredStep{nil, {{Text: "Produce"}}} {
		r.Kinds = []result.CoveredKind{{Label: "orders", Steps: steps}}
		if got := show[bool](t, b, r, readGrid); got != (steps != nil) {
			t.Errorf("with %d steps, the grid is shown: %v", len(steps), got)
		}
	}
}

func saveScreenshot(t *testing.T, b *webdriver.Browser, name string) {
	var shot string
	b.Call("GET", "/screenshot", nil, &shot)
	png, _ := base64.StdEncoding.DecodeString(shot)
	if err := os.WriteFile(filepath.Join(*screenshots, name), png, 0o644); err != nil {
		t.Error(err)
	}
}
