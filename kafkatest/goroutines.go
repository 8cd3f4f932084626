package kafkatest

import (
	"iter"
	"path"
	"runtime"
	"slices"
	"strings"
)

// This file finds the test that calls Run, which gets no testing.T. Go shows the parent of a goroutine only in a stack trace.

// A goroutine is a parsed stack trace.
type goroutine struct {
	id, parent string  // parent is "" if it is unknown
	inBubble   bool    // of testing/synctest
	frames     []frame // the outermost first, beginning with the go statement
}

// A frame is a call, such as "example.com/orders.TestSend.func1" at "/src/orders_test.go:41".
type frame struct{ function, position string }

// lineage returns this goroutine, its parent and so on, up to the first that has ended.
func lineage() iter.Seq[goroutine] {
	return func(yield func(goroutine) bool) {
		g := ownGoroutine()
		if !yield(g) {
			return
		}
		all := "\n" + stackTrace(true) // it stops the world, so only for a caller that needs more
		for g.parent != "" {
			start := strings.Index(all, "\ngoroutine "+g.parent+" ")
			if start < 0 {
				return
			}
			trace, _, _ := strings.Cut(all[start+1:], "\n\n")
			g = parseGoroutine(trace)
			if !yield(g) {
				return
			}
		}
	}
}

func ownGoroutine() goroutine { return parseGoroutine(stackTrace(false)) }

func stackTrace(ofAll bool) string {
	for size := 32 << 10; ; size *= 4 {
		buffer := make([]byte, size)
		if n := runtime.Stack(buffer, ofAll); n < size {
			return string(buffer[:n])
		}
	}
}

func parseGoroutine(trace string) (g goroutine) {
	lines := strings.Split(trace, "\n")
	g.id, _, _ = strings.Cut(strings.TrimPrefix(lines[0], "goroutine "), " ")
	g.inBubble = strings.Contains(lines[0], "synctest bubble")
	for i := 1; i+1 < len(lines); i++ {
		position, isCall := strings.CutPrefix(lines[i+1], "\t")
		if !isCall {
			continue
		}
		position, _, _ = strings.Cut(position, " +0x")
		if creator, ok := strings.CutPrefix(lines[i], "created by "); ok {
			creator, g.parent, _ = strings.Cut(creator, " in goroutine ")
			g.frames = append(g.frames, frame{creator, position})
			break
		}
		if arguments := strings.LastIndexByte(lines[i], '('); arguments > 0 {
			g.frames = append(g.frames, frame{lines[i][:arguments], position})
		}
	}
	slices.Reverse(g.frames)
	return g
}

// positionInTest returns the outermost line of a test file, or "".
func (g goroutine) positionInTest() string {
	for _, f := range g.frames {
		if strings.Contains(f.position, "_test.go:") {
			return path.Base(f.position)
		}
	}
	return ""
}

// testFunction returns the outermost function or method that is named like a test, or "".
func (g goroutine) testFunction() string {
	for _, f := range g.frames {
		if f.function == "testing.(*M).Run" {
			return "" // TestMain is an ancestor of all tests
		}
	}
	for _, f := range g.frames {
		if !strings.Contains(f.position, "_test.go:") {
			continue
		}
		for _, name := range strings.Split(path.Base(f.function), ".")[1:] {
			if isTestName(name) {
				return name
			}
		}
	}
	return ""
}

func isTestName(name string) bool {
	return slices.ContainsFunc([]string{"Test", "Benchmark", "Fuzz", "Example"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
