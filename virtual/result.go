package virtual

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	adviceOnDial = "the broker has no port, so each client has to connect with b.Dial, as in fencepost docs go-test#other-clients. If yours takes no dialer, " + useRealTime
	leftBehind   = "goroutines were left behind:\n"

	adviceOnHang     = "return an error that no retry cures, and give each request a timeout. If a call of the client never returns, look for a later version of it"
	adviceOnKeeping  = "if the function keeps a failed record for its next run, and consumers drop duplicates, kafkatest.SweepAllow(%q) accepts that"
	adviceOnReplaced = "another record may stand for one that is not stored; if that is a second attempt, name the part that stays with kafkatest.Identity"
	adviceOnFailure  = "; if the function may give up, as when retries are off to keep the order, add kafkatest.SweepAllow(%q)"
)

// A result is what has happened in a run. It is plain data, because a broker cannot be used outside its bubble.
type result struct {
	gaps           []gap // during the call, in real time
	isWaitUnproven bool  // the process was starved in this run and in the one before

	err         error // of the function
	hung        bool  // the function was still running at the limit
	limit       time.Duration
	realTime    bool
	took        time.Duration
	left        goroutines // they have outlived a run in virtual time
	connections int64
	returnedAt  time.Time
	reaction    fault.Reaction // to the cell's rule
	verdict     verdict.Report
	criteria    verdict.Criteria
	counted     []string // see run

	// These are set only without faults.
	workload ended.Workload
	writes   map[string]count.Writes
}

// checkWithoutFaults returns an error unless the run has done everything right.
func (r *result) checkWithoutFaults() error {
	problem := r.problemWithoutFaults()
	if problem == "" {
		return nil
	}
	lines := append([]string{problem}, verdict.MissingTopicsInGo(&r.verdict)...)
	switch {
	case r.connections == 0 && r.realTime:
		lines = append(lines, "no client has connected: give it b.Addr()")
	case r.connections == 0:
		lines = append(lines, "no client has connected: "+adviceOnDial)
	case r.hung && !r.realTime:
		lines = append(lines, "if it has several clients: "+adviceOnDial)
	}
	return errors.New(strings.Join(lines, "\n"))
}

func (r *result) problemWithoutFaults() string {
	switch {
	case r.hung && r.left != nil:
		return r.ending() + "\n" + r.left.String()
	case r.hung, r.err != nil:
		return r.ending()
	case r.left != nil && r.connections > 0:
		return leftBehind + r.left.withAdvice(adviceOnLeak)
	case r.workload.Produces == 0 && verdict.Denial(&r.verdict) != "":
		return "the function produced nothing: " + verdict.Denial(&r.verdict)
	case r.workload.Produces == 0 && verdict.MissesTopic(&r.verdict):
		return "the function produced nothing"
	case r.workload.Produces == 0: // many clients connect only for their first batch
		return "the function produced nothing: does it return before it flushes its producer?"
	case !r.verdict.State.Passed():
		return "not every record is written exactly once:\n" + strings.TrimSpace(verdict.InGo(r.verdict).String())
	case len(r.verdict.Topics) == 0:
		return verdict.AllIgnored
	case !r.verdict.Stored():
		return verdict.SentenceInGo(verdict.NothingStored)
	}
	return ""
}

// ending says how the function has ended.
func (r *result) ending() string {
	if r.hung {
		clock := "virtual"
		if r.realTime {
			clock = "real"
		}
		return fmt.Sprintf("the function did not return within %s of %s time, so it probably retries or waits for ever", r.limit.Round(time.Second), clock)
	}
	if r.err != nil {
		return fmt.Sprintf("the function returned an error: %v", r.err)
	}
	return "the function returned no error"
}

// topics returns those that have got records without faults.
func (r *result) topics() (all []ended.Topic) {
	for _, name := range slices.Sorted(maps.Keys(r.workload.Records)) {
		if r.workload.Records[name] > 0 {
			all = append(all, ended.Topic{Name: name, Pattern: name, Batches: r.writes[name].Batches, Acks1: r.writes[name].Acks1})
		}
	}
	return all
}

// sharedPartition takes the first topic by name that has one.
func (r *result) sharedPartition() ended.SharedPartition {
	for _, topic := range slices.Sorted(maps.Keys(r.writes)) {
		if number, exists := r.writes[topic].SharedPartition(); exists {
			return ended.SharedPartition{Topic: topic, Number: number}
		}
	}
	return ended.SharedPartition{}
}

func (r *result) hasWeakAcks() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.writes)), func(w count.Writes) bool { return w.WeakAcks })
}

func (r *result) hasAcks1() bool {
	return slices.ContainsFunc(r.topics(), func(t ended.Topic) bool { return t.Acks1 })
}
