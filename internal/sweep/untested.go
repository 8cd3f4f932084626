package sweep

import (
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file finds the processes and topics that a sweep has not tested. No cell can break there, so the first line of a pass names them.

// untestedProcesses returns a phrase for each process that no fault is aimed at. all has the trials that --only and --shard leave out, too.
func untestedProcesses(s *Spec, all []Trial) (phrases []string) {
	names := s.instanceNames()
	if len(names) < 2 { // a sweep without any cell is an error
		return nil
	}
	for _, name := range names {
		isOwn := func(t Trial) bool { return t.Process == name && t.API != stage.RegistryVariable } // any process may ask the registry
		isAtWork := func(t Trial) bool { return isOwn(t) && t.point.Requests+t.point.Dependency != "" }
		if !slices.ContainsFunc(all, isOwn) {
			phrases = append(phrases, name+" got no cell")
		} else if !slices.ContainsFunc(all, isAtWork) {
			phrases = append(phrases, name+" did no work that a cell can hit")
		}
	}
	return phrases
}

// A topicUse collects the topics that the program writes in any cell. It is safe for concurrent use.
type topicUse struct{ written sync.Map }

// watch returns a function for Options.Recorded that also calls next, which may be nil.
func (u *topicUse) watch(next func(*Recording)) func(*Recording) {
	return func(r *Recording) {
		for name, topic := range r.Trace.Topics {
			if topic.Starts != nil && r.Cell.API != "" {
				u.written.Store(plainName(name, r.Name), true)
			}
		}
		if next != nil {
			next(r)
		}
	}
}

// untested returns the topics that are read or declared and got no record, not even in a cell. A topic that gets one only with a fault is for
// failures, whatever its name. Of the others only a name can tell that, and only if records flow somewhere else.
func (u *topicUse) untested(b *Baseline) (phrases []string, left []Untried) {
	hasFlow := b.Load.Records > 0 || len(b.Survey.Written) > 0
	var empty, spare []string
	for _, topic := range b.Survey.Unused {
		switch _, isWritten := u.written.Load(topic); {
		case isWritten:
		case hasFlow && isFrameworkOrSpare(topic):
			spare = append(spare, topic)
		default:
			empty = append(empty, topic)
		}
	}
	if empty != nil {
		phrases = []string{topicList(empty) + " got no record"}
	}
	if spare != nil {
		left = untried(topicList(spare), "no run writes there, and the name suggests failures or retries", "")
	}
	return phrases, left
}
