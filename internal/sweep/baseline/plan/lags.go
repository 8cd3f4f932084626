package plan

import (
	"bytes"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the requests whose events a cell lets change their order.

// An event is the records that a handler or a relay writes to one topic for a request.
type event struct {
	request   int
	topic     string
	records   []compare.Record
	sender    int // an instance
	isRelayed bool
	readers   []int // the instances that fetch it
}

// A lagSearch finds the lags of an application.
type lagSearch struct {
	*baseline.Application
	base     *baseline.Baseline
	events   map[int][]event // by request
	together []string        // the topics with related events whose different keys have one partition
	nearest  []trial.Lag     // one for each relay, and up to two for each consumer: of a topic, and of a partition
}

// FindLags sets Profile.Lags and Profile.UntriedLags.
func FindLags(b *baseline.Baseline) {
	s := lagSearch{Application: b.App, base: b, events: map[int][]event{}}
	for _, request := range b.Profile.Requests {
		for _, first := range request.Peers[:min(len(request.Peers), maxFirsts)] {
			for second := first + 1; second < len(s.Requests) && second <= first+maxSeconds; second++ {
				s.addRequests(first, second)
			}
		}
	}
	b.Profile.Lags = s.nearest
	for _, topic := range s.together {
		if !slices.ContainsFunc(s.nearest, func(l trial.Lag) bool { return l.OfPartition && l.Topic == topic }) {
			s.leaveOut("related events in " + phrase.PlaceName(topic) + " have different keys, which lead to the same partition; add requests with other ids")
		}
	}
}

func (s *lagSearch) addRequests(first, second int) {
	if !recording.IsGood(s.Whole.Statuses[second]) {
		return
	}
	for _, earlier := range s.eventsOf(first) {
		for _, later := range s.eventsOf(second) {
			s.addEvents(earlier, later)
		}
	}
}

// addEvents adds the lag of two events if they are about one entity, or the reason why no cell can change their order.
func (s *lagSearch) addEvents(earlier, later event) {
	hasSameKey := sharesKey(earlier, later)
	if !hasSameKey && !s.buildsOn(later.request, earlier.request) {
		return
	}
	switch {
	case earlier.topic != later.topic:
		for _, reader := range earlier.readers {
			if slices.Contains(later.readers, reader) {
				s.keepNearest(s.lagOf(earlier, later, reader))
			}
		}
	case !hasSameKey && s.hasSeveralPartitions(earlier.topic):
		s.addPartitions(earlier, later)
	case !hasSameKey:
		s.leaveOut("related events in " + phrase.PlaceName(earlier.topic) + " have different keys or none, so they keep their order only while it has one partition")
	case !earlier.isRelayed || earlier.sender != later.sender:
		// A handler that sends its event fails the request instead, and does not send it later.
	case len(earlier.readers) == 0:
		s.leaveOut("no process of the sweep reads " + phrase.PlaceName(earlier.topic))
	default:
		s.keepNearest(s.lagOf(earlier, later, earlier.sender))
	}
}

// addPartitions adds the lags of two events in one topic that do not have the same key.
func (s *lagSearch) addPartitions(earlier, later event) {
	if len(earlier.readers) == 0 {
		s.leaveOut("no process of the sweep reads " + phrase.PlaceName(earlier.topic))
		return
	}
	if len(earlier.records) == 0 || len(later.records) == 0 {
		return
	}
	isByChance := !s.hasFixedKey(earlier) || !s.hasFixedKey(later)
	if !isByChance && earlier.records[0].Partition == later.records[0].Partition {
		s.together = text.AppendNew(s.together, earlier.topic)
		return
	}
	for _, reader := range earlier.readers {
		if slices.Contains(later.readers, reader) {
			lag := s.lagOf(earlier, later, reader)
			lag.OfPartition, lag.IsByChance = true, isByChance
			s.keepNearest(lag)
		}
	}
}

// hasFixedKey reports whether an event has the same key in another run.
func (s *lagSearch) hasFixedKey(e event) bool {
	return sharesKey(e, event{records: s.base.First.Outputs[e.topic]})
}

// hasSeveralPartitions reports whether a process has written or read a partition of a topic other than the first.
func (s *lagSearch) hasSeveralPartitions(sink string) bool {
	topic, state := naming.InRun(phrase.UserName(sink), s.Usual.Name), &s.Usual.Trace
	partitions := slices.Collect(maps.Keys(state.Written))
	for _, life := range state.Lives {
		partitions = slices.AppendSeq(partitions, maps.Keys(life.Positions))
	}
	return slices.ContainsFunc(partitions, func(p trace.Partition) bool { return p.Topic == topic && p.Partition > 0 })
}

func (s *lagSearch) leaveOut(why string) {
	profile := &s.base.Profile
	profile.UntriedLags = text.AppendNew(profile.UntriedLags, trial.Untried{What: trial.LagTried, Why: why})
}

func (s *lagSearch) lagOf(earlier, later event, instance int) trial.Lag {
	return trial.Lag{
		First: earlier.request, Second: later.request, Topic: earlier.topic, SecondTopic: later.topic,
		Label: s.Requests[earlier.request].String(), Instance: instance,
	}
}

// keepNearest keeps the pair with the fewest requests between the two, because those are sent during the lag, too.
func (s *lagSearch) keepNearest(lag trial.Lag) {
	i := slices.IndexFunc(s.nearest, func(old trial.Lag) bool {
		return old.Instance == lag.Instance && old.IsAtRelay() == lag.IsAtRelay() && old.OfPartition == lag.OfPartition
	})
	if i < 0 {
		s.nearest = append(s.nearest, lag)
		return
	}
	distance, shortest := lag.Second-lag.First, s.nearest[i].Second-s.nearest[i].First
	// A relay gets the last of equal pairs, because a later update would hide the old value. A consumer gets the first, which creates the entity.
	if distance < shortest || distance == shortest && lag.IsAtRelay() {
		s.nearest[i] = lag
	}
}

func sharesKey(a, b event) bool {
	for _, record := range a.records {
		hasKey := func(other compare.Record) bool { return bytes.Equal(other.Key, record.Key) }
		if len(record.Key) > 0 && slices.ContainsFunc(b.records, hasKey) {
			return true
		}
	}
	return false
}

// buildsOn reports whether a request is about something that an earlier one has created, whatever the keys of their events are.
func (s *lagSearch) buildsOn(later, earlier int) bool {
	if s.base.Spec.RequestFile.LastNeeded(later) == earlier && !s.Usual.Requests.Exchanges[earlier].LogsIn {
		return true // such as POST /orders/{{order.response.body.$.id}}/pay
	}
	for _, table := range slices.Sorted(maps.Keys(s.base.Survey.Tables)) {
		if s.Comparer.Updates(s.Whole.Steps, earlier, table) {
			continue // unrelated orders update one row of the stock
		}
		if s.Comparer.Rewrites(s.Whole.Steps, earlier, later, table) {
			return true
		}
	}
	return false
}

// eventsOf returns the events of a request without faults. It caches the result.
func (s *lagSearch) eventsOf(request int) []event {
	all, isCached := s.events[request]
	if isCached {
		return all
	}
	acts := recording.ActsOf(s.Usual, request)
	for _, sink := range s.Effects[request] {
		at := baseline.IndexOfWrite(acts, sink, s.Usual.Name)
		if !phrase.IsTopic(sink) || at < 0 {
			continue
		}
		if baseline.IsByConsumer(acts, at) {
			continue // a reply in a saga cannot come before the event that causes it
		}
		all = append(all, event{
			request: request, topic: sink, records: s.Usual.Requests.Exchanges[request].Change[sink].Added,
			sender: acts[at].Instance, isRelayed: s.base.IsByRelay(acts, at), readers: s.readersOf(acts, sink),
		})
	}
	s.events[request] = all
	return all
}

func (s *lagSearch) readersOf(acts []trace.Act, topic string) (instances []int) {
	for i := range acts {
		if recording.Delivers(&acts[i], topic, s.Usual.Name) {
			instances = text.AppendNew(instances, acts[i].Instance)
		}
	}
	slices.Sort(instances)
	return instances
}
