package lease

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file reads the times in a row. A time without a zone may be in UTC or in local time.

// A Period is a run so far.
type Period struct {
	Began, Now float64 // in seconds since 1970
	Zone       float64 // of this machine, in seconds east of UTC
}

// A stamp is a time in a row.
type stamp struct {
	recording.Lease
	seconds   float64 // since 1970, in its likely zone
	asUTC     float64 // the same if a missing zone is UTC
	lacksZone bool
}

func (p Period) clock() compare.Clock { return compare.Clock{Began: p.Now} }

// stampsOf returns the times of a row, the earliest first.
func (p Period) stampsOf(sink string, row compare.Record) (all []stamp) {
	for _, cell := range row.Headers {
		value := string(cell.Value)
		seconds, dayBefore, isTime := p.clock().DayBefore(value)
		if !isTime {
			continue
		}
		lease := recording.Lease{Sink: sink, Column: cell.Key, Time: value, Past: dayBefore}
		all = append(all, stamp{Lease: lease, seconds: seconds, asUTC: seconds, lacksZone: compare.LacksZone(value)})
	}
	if slices.ContainsFunc(all, p.isLocal) {
		for i, s := range all {
			// An old or a distant time does not show its zone, so it gets the zone of the row's other times.
			hasUnknownZone := s.lacksZone && !p.isRecent(s.asUTC)
			if p.isLocal(s) || hasUnknownZone {
				all[i].seconds -= p.Zone
			}
		}
	}
	slices.SortStableFunc(all, func(a, b stamp) int { return cmp.Compare(a.seconds, b.seconds) })
	return all
}

// usualLease is how long most leases are at most, in seconds.
const usualLease = 3600

// isRecent reports whether a time is in the run, or a usual lease later.
func (p Period) isRecent(seconds float64) bool {
	return p.Began <= seconds && seconds <= p.Now+usualLease
}

// isLocal reports whether a time fits the run better in the machine's zone than in UTC.
// For example, a run begins in New York at 10:00, which is 15:00 UTC. Then 10:05 is local, and 15:05 is not.
func (p Period) isLocal(s stamp) bool {
	asLocal := s.asUTC - p.Zone
	if !s.lacksZone || !p.isRecent(asLocal) {
		return false
	}
	return !p.isRecent(s.asUTC) || asLocal < s.asUTC
}

// westmostZone is in seconds east of UTC.
const westmostZone = -12 * 3600

// isAheadSomewhere reports whether a time is in the future in some zone. A program may have its own, as with -Duser.timezone.
func (p Period) isAheadSomewhere(s stamp) bool {
	if !s.lacksZone {
		return false
	}
	if p.Began <= s.seconds && s.seconds <= p.Now {
		return false // a moment of this run, such as the time up to which a relay has read
	}
	return s.asUTC-westmostZone > p.Now
}
