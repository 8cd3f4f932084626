package virtual

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// timing has the durations of a sweep.
type timing struct {
	delay, outage time.Duration // of the faults delay and long-outage
	baseLimit     time.Duration // after which the context of the run without faults ends
	slack         time.Duration // that a cell gets beyond the cost of its faults
	grace         time.Duration // that the function has to return after its context has ended
}

var (
	// The delay is longer than the default request timeouts of Go's Kafka clients, so that it causes a retry.
	virtualTiming = timing{delay: time.Minute, outage: ended.VirtualOutage, baseLimit: time.Hour, slack: time.Hour, grace: 5 * time.Minute}
	realTiming    = timing{delay: ended.DefaultDelay, outage: ended.RealOutage, baseLimit: 5 * time.Minute, slack: time.Minute, grace: 5 * time.Second}
)

// limitOf returns the time after which the context of a cell ends.
func limitOf(c cell.Cell, s *settings, base *result) time.Duration {
	if !s.RealTime { // a generous limit costs nothing
		return virtualTiming.slack + virtualTiming.outage + s.Lengths().OutageIn(c) + time.Duration(base.workload.Produces)*2*max(s.Delay, virtualTiming.delay)
	}
	hits := 1
	if c.Position == cell.Each {
		hits = base.workload.Produces
	}
	// Each hit may cost a request timeout and a backoff. By default, a long outage is shorter than that.
	return realTiming.slack + 2*base.took + s.Lengths().OutageIn(c) + time.Duration(hits)*max(s.Delay, verdict.DefaultRetryTimeout)
}

// realLimit is the real time after which a run in virtual time is abandoned. A usual run takes milliseconds.
const realLimit = 20 * time.Second

// maxRealLimits is how often a run may get realLimit, see watchdog. Together they stay below the default timeout of go test.
const maxRealLimits = 15

// maxOutageBytes keeps a long outage quick. For example, a client with a backoff of 10 ms compresses a record of 800 KB for each retry.
const maxOutageBytes = 64 << 20
