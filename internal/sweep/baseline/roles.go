package baseline

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file tells the HTTP handler, the relay and the consumer of an application apart. A call that may belong to two of them gets the cells of both.

func hasAct(acts []trace.Act, kind trace.Kind, instance int) bool {
	return slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Kind == kind && a.Instance == instance })
}

// IsByConsumer reports whether acts[i] is surely the work of a consumer, and not of the HTTP handler. acts are those of one request.
func IsByConsumer(acts []trace.Act, i int) bool {
	return hasAct(acts[:i], trace.Fetched, acts[i].Instance) && !mayBeByHandler(acts, i)
}

// IsAfterResponse reports whether acts[i] began after the HTTP response. acts are those of one request.
func IsAfterResponse(acts []trace.Act, i int) bool {
	return slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Responded && a.Seconds < acts[i].Seconds })
}

// mayBeByConsumer reports whether acts[i] may be the work of a consumer. acts are those of one request.
// If a process reads its own record, a call after the Produce races with the Fetch. It counts whichever comes first, so that each sweep has the same cells.
func mayBeByConsumer(acts []trace.Act, i int) bool {
	own := acts[i].Instance
	if hasAct(acts[:i], trace.Fetched, own) {
		return true
	}
	return hasAct(acts[:i], trace.Written, own) && hasAct(acts, trace.Fetched, own)
}

// MayBeRelays reports whether an act names a table that is polled. A relay may share its process with a consumer.
func (a *Application) MayBeRelays(act trace.Act) bool {
	return slices.ContainsFunc(a.Polled, func(table string) bool { return act.Access().Uses(phrase.UserName(table)) })
}

// RolesAt returns RequestProfile.Roles from all runs without faults. A call that follows the response in any of them is not the handler's.
func (a *Application) RolesAt(request int) map[trial.Caller]trial.Roles {
	all, isAfterResponse := map[trial.Caller]trial.Roles{}, map[trial.Caller]bool{}
	for _, r := range a.plainRuns {
		acts := recording.ActsOf(r, request)
		for i, act := range acts {
			if act.Kind != trace.Called || !mayBeByConsumer(acts, i) {
				continue
			}
			caller := trial.Caller{Instance: act.Instance, Shape: act.Shape}
			isAfterResponse[caller] = isAfterResponse[caller] || !mayBeByHandler(acts, i)
			all[caller] = trial.Roles{
				IsAfterFetch: true,
				MayBeHandler: !isAfterResponse[caller],
				MayBeRelay:   a.MayBeRelays(act) && !act.Access().Inserts() && hasAct(acts, trace.Written, act.Instance),
			}
		}
	}
	return all
}

// mayBeByHandler reports whether acts[i] comes before the response, from the process of the request's first write.
func mayBeByHandler(acts []trace.Act, i int) bool {
	firstWrite := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Writes })
	return firstWrite >= 0 && acts[firstWrite].Instance == acts[i].Instance && !IsAfterResponse(acts, i)
}

// firstWork returns the first write of a process as a consumer, or nil. It prefers one that can be neither the handler's nor a relay's.
func (a *Application) firstWork(request *trial.RequestProfile, acts []trace.Act, instance int) *trial.Point {
	first := func(is func(i int) bool) *trial.Point {
		return request.FirstWrite(acts, a.Usual.Name, func(i int) bool {
			return acts[i].Instance == instance && is(i)
		})
	}
	return cmp.Or(
		first(func(i int) bool { return IsByConsumer(acts, i) && !a.MayBeRelays(acts[i]) }),
		first(func(i int) bool { return hasAct(acts[:i], trace.Fetched, instance) && !a.MayBeRelays(acts[i]) }),
		first(func(i int) bool { return IsByConsumer(acts, i) }),
		first(func(i int) bool { return mayBeByConsumer(acts, i) }),
	)
}
