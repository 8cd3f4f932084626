package journal

import (
	"context"
	"slices"
)

// subscriberBuffer is the number of events that wait for a slow subscriber.
const subscriberBuffer = 1024

// A subscriber reads events as they happen.
type subscriber struct {
	events chan Event
	wants  func(*Event) bool // nil for all
	missed uint64            // events since the last one that fitted into the buffer
}

// Subscribe returns a channel of events as they happen. It is closed when ctx ends. A
// subscriber that is more than 1024 events behind misses some: the field Missed of the next
// event counts them. To get earlier events too, subscribe first, then call Events, and skip
// the numbers that come twice. Each reset is an event of KindReset.
func (j *Journal) Subscribe(ctx context.Context) <-chan Event { return j.subscribe(ctx, nil) }

// SubscribeToFaults is Subscribe for the events with a fault rule or a retry. The other events cost nothing.
func (j *Journal) SubscribeToFaults(ctx context.Context) <-chan Event {
	return j.subscribe(ctx, isFaultOrRetry)
}

// SubscribeToFaultsAndRejections is SubscribeToFaults, and also has the batches that the broker rejects.
func (j *Journal) SubscribeToFaultsAndRejections(ctx context.Context) <-chan Event {
	return j.subscribe(ctx, func(e *Event) bool { return isFaultOrRetry(e) || IsRejection(e.Result.Outcome) })
}

func isFaultOrRetry(e *Event) bool {
	return len(e.Rules) > 0 || e.Attempt > 1 || e.Result.Outcome == Duplicate
}

func (j *Journal) subscribe(ctx context.Context, wants func(*Event) bool) <-chan Event {
	s := &subscriber{wants: wants, events: make(chan Event, subscriberBuffer)}
	j.withLock(func() { j.subscribers = append(j.subscribers, s) })
	context.AfterFunc(ctx, func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.subscribers = slices.DeleteFunc(j.subscribers, func(other *subscriber) bool { return other == s })
		close(s.events)
	})
	return s.events
}

// addLocked records the event in eventLog.next, and sends it to the subscribers whose buffer is not full.
func (j *Journal) addLocked(e *Event) {
	j.state.events.add(e)
	j.changed = true
	for _, s := range j.subscribers {
		if s.wants != nil && !s.wants(e) {
			continue
		}
		sent := *e
		sent.ProducerID, sent.Missed = j.ProducerTag.Short(e.ProducerID), s.missed
		select {
		case s.events <- sent:
			s.missed = 0
		default:
			s.missed++
		}
	}
}

// announceResetLocked sends an event of KindReset to the subscribers of all events. A subscriber must not miss it,
// so a full buffer loses its other events instead.
func (j *Journal) announceResetLocked() {
	for _, s := range j.subscribers {
		if s.wants != nil {
			continue
		}
		if len(s.events) == cap(s.events) {
			s.drain()
		}
		s.events <- Event{Kind: KindReset} // it does not block, because all senders hold the lock
		s.missed = 0
	}
}

func (s *subscriber) drain() {
	for {
		select {
		case <-s.events:
		default:
			return
		}
	}
}
