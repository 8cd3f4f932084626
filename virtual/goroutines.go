package virtual

import (
	"fmt"
	"path"
	"reflect"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// A goroutine is one entry of a stack dump. The dump also decides whether a run has left goroutines behind, so the tests must notice a new format.
type goroutine struct {
	bubble    string // its number, "" for none
	state     string // such as "select" or "sync.Mutex.Lock"
	isDurable bool   // it lets virtual time pass
	calls     []call // the innermost first
	startedBy call
}

// A call is a function with its package, and a place in it such as writer.go:12.
type call struct {
	function, place string
	isStandard      bool // it is in Go's library
}

func (c call) String() string {
	return fmt.Sprintf("%s (%s)", shortName.FindString(c.function), c.place)
}

var (
	header    = regexp.MustCompile(`^goroutine \d+ [^[]*\[([^,\]]*?)( \(durable\))?,.*synctest bubble (\d+)`)
	frame     = regexp.MustCompile(`(?m)^(?:created by (\S+).*|(\S+)\(.*\))\n\t(.*:\d+)`)
	shortName = regexp.MustCompile(`[^/]*(/v\d+\.[^/]*)?$`)
)

// parseGoroutine returns the zero value for a goroutine outside any bubble.
func parseGoroutine(stack string) (g goroutine) {
	h := header.FindStringSubmatch(stack)
	if h == nil {
		return g
	}
	g.state, g.isDurable, g.bubble = h[1], h[2] != "", h[3]
	for _, f := range frame.FindAllStringSubmatch(stack, -1) {
		creator, function, file := f[1], f[2], f[3]
		c := call{function: creator + function, place: path.Base(file), isStandard: isStandard(file)}
		if creator != "" {
			g.startedBy = c
		} else {
			g.calls = append(g.calls, c)
		}
	}
	return g
}

// isStandard reports whether a file of a stack is in Go's library.
func isStandard(file string) bool {
	pc := reflect.ValueOf(strings.Cut).Pointer()
	known, _ := runtime.FuncForPC(pc).FileLine(pc)
	if root := path.Dir(path.Dir(known)); root != "." {
		return strings.HasPrefix(file, root+"/")
	}
	host, _, _ := strings.Cut(file, "/") // with -trimpath, a file has the path of its package
	return !strings.Contains(host, ".")
}

// ownBubble returns the number of the caller's bubble.
func ownBubble() string { return parseGoroutine(string(debug.Stack())).bubble }

// maxDump limits the stacks of all goroutines, in bytes. It is enough for 100,000.
const maxDump = 256 << 20

func dumpStacks() string {
	for size := 1 << 20; ; size *= 4 {
		dump := make([]byte, size)
		if n := runtime.Stack(dump, true); n < size || size >= maxDump {
			return string(dump[:n])
		}
	}
}

const (
	ourInternals = "github.com/fencepostmq/fencepost/internal/"
	ourCaller    = "github.com/fencepostmq/fencepost/virtual.run.call" // starts the user's function
)

// goroutinesOf returns the goroutines of the user's function and of its clients.
func goroutinesOf(bubble string) (all goroutines) {
	for stack := range strings.SplitSeq(dumpStacks(), "\n\n") {
		g := parseGoroutine(stack)
		if g.bubble == "" || g.bubble != bubble || g.isOurs() {
			continue
		}
		if g.startedBy.function == ourCaller {
			all = slices.Insert(all, 0, g)
		} else {
			all = append(all, g)
		}
	}
	return all
}

// isOurs reports whether the goroutine belongs to the broker, or runs the bubble.
func (g goroutine) isOurs() bool {
	return strings.HasPrefix(g.origin().function, ourInternals) || g.has("testing/synctest.Test") || g.has("testing.tRunner")
}

// has reports whether the name of a function in the stack contains a text.
func (g goroutine) has(text string) bool {
	return slices.ContainsFunc(g.calls, func(c call) bool { return strings.Contains(c.function, text) })
}

// origin returns the function that has started the goroutine. If that is only a helper such as WaitGroup.Go, it returns the function that was started.
func (g goroutine) origin() call {
	if g.startedBy.isStandard {
		for _, c := range slices.Backward(g.calls) {
			if !c.isStandard {
				return c
			}
		}
	}
	return g.startedBy
}

func (g goroutine) String() string {
	who := "a goroutine started by " + g.origin().String()
	if g.startedBy.function == ourCaller {
		who = "your function"
	}
	for _, c := range g.calls {
		if !c.isStandard && !strings.HasPrefix(c.function, ourInternals) {
			return fmt.Sprintf("%s: %s in %s", who, g.state, c)
		}
	}
	return who + ": " + g.state
}
