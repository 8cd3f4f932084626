package group

import (
	"cmp"
	"maps"
	"slices"
)

// The assignors of the consumer protocol are Kafka's UniformAssignor, which is the
// default, and RangeAssignor.
const (
	uniformAssignor = "uniform"
	rangeAssignor   = "range"
)

// An assignor returns the partitions of each subscriber, in the same order.
type assignor func([]subscriber) []partitionSet

var assignors = map[string]assignor{uniformAssignor: assignUniform, rangeAssignor: assignRange}

// A subscriber is a member as assignors see it.
type subscriber struct {
	id     string // the instance id of a static member, so that its ranges survive a restart
	topics []Topic
	owned  partitionSet // its previous assignment
}

func (s *subscriber) isSubscribed(topicID [16]byte) bool {
	return slices.ContainsFunc(s.topics, func(t Topic) bool { return t.ID == topicID })
}

// subscribedTopics returns the topics of all subscribers, sorted by id.
func subscribedTopics(subscribers []subscriber) []Topic {
	topics := map[Topic]bool{}
	for _, s := range subscribers {
		for _, t := range s.topics {
			topics[t] = true
		}
	}
	return slices.SortedFunc(maps.Keys(topics), func(a, b Topic) int { return slices.Compare(a.ID[:], b.ID[:]) })
}

// assignRange gives each subscriber of a topic a range of its partitions, in the
// order of the subscribers' ids. The first ranges are one longer if the partitions
// do not divide evenly. Topics with the same subscribers and the same number of
// partitions have the same ranges.
func assignRange(subscribers []subscriber) []partitionSet {
	assigned := make([]partitionSet, len(subscribers))
	order := make([]int, len(subscribers))
	for i := range subscribers {
		assigned[i], order[i] = partitionSet{}, i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(subscribers[a].id, subscribers[b].id) })
	for _, t := range subscribedTopics(subscribers) {
		takers := slices.DeleteFunc(slices.Clone(order), func(i int) bool { return !subscribers[i].isSubscribed(t.ID) })
		next := int32(0)
		for rank, i := range takers {
			share := t.Partitions / int32(len(takers))
			if int32(rank) < t.Partitions%int32(len(takers)) {
				share++
			}
			for range share {
				assigned[i][TopicPartition{t.ID, next}] = true
				next++
			}
		}
	}
	return assigned
}

// assignUniform lets subscribers keep their partitions up to their fair share, and
// gives each remaining partition to the subscriber with the fewest. If all are
// subscribed to the same topics, their numbers differ by at most one.
func assignUniform(subscribers []subscriber) []partitionSet {
	u := uniform{subscribers: subscribers, assigned: make([]partitionSet, len(subscribers)), byTopic: map[[16]byte][]int{}}
	for i := range subscribers {
		for _, t := range subscribers[i].topics {
			u.byTopic[t.ID] = append(u.byTopic[t.ID], i)
		}
	}
	for _, p := range u.keepOwned() {
		u.assigned[u.leastLoaded(p.TopicID)][p] = true
	}
	u.balance()
	return u.assigned
}

// uniform is the state of assignUniform.
type uniform struct {
	subscribers []subscriber
	assigned    []partitionSet     // by subscriber
	byTopic     map[[16]byte][]int // the subscribers of each topic
}

// keepOwned lets each subscriber keep partitions that it owns, and returns the
// partitions that nobody keeps.
func (u *uniform) keepOwned() (free []TopicPartition) {
	all := partitionSet{}
	for _, t := range subscribedTopics(u.subscribers) {
		for n := range t.Partitions {
			all[TopicPartition{t.ID, n}] = true
		}
	}
	share, remainder := 0, 0
	if n := len(u.subscribers); n > 0 {
		share, remainder = len(all)/n, len(all)%n
	}
	for i := range u.subscribers {
		s, quota := &u.subscribers[i], share
		if i < remainder {
			quota++
		}
		u.assigned[i] = partitionSet{}
		for _, p := range s.owned.sorted() {
			if all[p] && s.isSubscribed(p.TopicID) && len(u.assigned[i]) < quota {
				u.assigned[i][p] = true
				delete(all, p)
			}
		}
	}
	return all.sorted()
}

// leastLoaded returns the index of the topic's subscriber with the fewest partitions in all.
func (u *uniform) leastLoaded(topicID [16]byte) int {
	return slices.MinFunc(u.byTopic[topicID], func(a, b int) int { return cmp.Compare(len(u.assigned[a]), len(u.assigned[b])) })
}

// balance moves partitions until no move makes two subscribers more equal. Moves
// are only needed if subscriptions differ. It ends because every move reduces the
// sum of the squares of the numbers of partitions.
func (u *uniform) balance() {
	for moved := true; moved; {
		moved = false
		for i := range u.assigned {
			moved = u.movePartitions(i) || moved
		}
	}
}

// movePartitions moves partitions of one subscriber to those that have at least two
// fewer. It reports whether it moved any.
func (u *uniform) movePartitions(from int) (moved bool) {
	to, topicID := -1, [16]byte{} // the smallest subscriber of this topic, until the next move
	for _, p := range u.assigned[from].sorted() {
		if to < 0 || topicID != p.TopicID {
			to, topicID = u.leastLoaded(p.TopicID), p.TopicID
		}
		if len(u.assigned[to])+1 < len(u.assigned[from]) {
			delete(u.assigned[from], p)
			u.assigned[to][p] = true
			to, moved = -1, true
		}
	}
	return moved
}
