package virtual

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what to do about goroutines that stop the time, or that are left behind.

const (
	useRealTime  = "add the option virtual.RealTime(0)"
	adviceOnSpin = "if it retries for ever without a pause, return an error that no retry cures, and stop when the context ends; if it is only slow, send fewer records"

	// maxListed is the number of goroutines that a message names.
	maxListed = 6
)

type goroutines []goroutine

// String has one indented line for each different goroutine.
func (all goroutines) String() string {
	return "  " + strings.Join(text.FirstFew(all.distinct(goroutine.String), maxListed), "\n  ")
}

func (all goroutines) distinct(describe func(goroutine) string) (lines []string) {
	for _, g := range all {
		lines = text.AppendNew(lines, describe(g))
	}
	return lines
}

func (all goroutines) withAdvice(advise func(goroutine) string) string {
	return all.String() + "\nto do: " + strings.Join(all.distinct(advise), "\nto do: ")
}

// whyTimeStops names the goroutines of a bubble that do not let its time pass.
func (all goroutines) whyTimeStops() string {
	active := slices.DeleteFunc(slices.Clone(all), func(g goroutine) bool { return g.isDurable })
	if len(active) == 0 { // the broker was handling a request, or the time was just advancing
		return "the function is still at work:\n" + all.String() + "\nto do: " + adviceOnSpin
	}
	return "virtual time does not pass because of:\n" + active.withAdvice(adviceOnStop)
}

func adviceOnStop(g goroutine) string {
	waitsForMutex := strings.Contains(g.state, "Mutex")
	switch {
	case g.has("rcrowley/go-metrics"):
		return "set metrics.UseNilMetrics = true before the sweep, because the ticker of github.com/rcrowley/go-metrics is not virtual"
	case waitsForMutex && g.has("franz-go/pkg/kgo"):
		return "run go test -tags synctests, which gives franz-go mutexes that let the time pass; or " + useRealTime
	case waitsForMutex:
		return "a wait for a mutex needs real time: " + useRealTime
	case g.state == "running", g.state == "runnable":
		return adviceOnSpin
	case g.state == "IO wait", g.state == "syscall":
		return "the network needs real time: connect with b.Dial, or " + useRealTime
	}
	return "it waits for something from outside the function: create that in the function, or " + useRealTime
}

func adviceOnLeak(g goroutine) string {
	if g.has("segmentio/kafka-go.(*connPool)") || g.has("segmentio/kafka-go.(*conn)") {
		return "close the kafka.Writer, and then call CloseIdleConnections on its Transport, because Writer.Close does not"
	}
	return "close what has started them before the function returns; it was probably never closed. If you cannot, " + useRealTime
}
