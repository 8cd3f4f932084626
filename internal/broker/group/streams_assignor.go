package group

import (
	"cmp"
	"slices"
)

// stickyAssignor is the name of Kafka's assignor for Streams groups.
const stickyAssignor = "sticky"

// A worker is a member of a Streams group as the assignor sees it. The members of one process are its threads.
type worker struct {
	process  *process
	before   partitionSet
	assigned partitionSet
}

type process struct {
	threads int
	tasks   partitionSet // in any role, written as active ones
}

type sticky []*worker

// assignTasks returns the tasks of each member. Active tasks are balanced over the members, and stay where their state is if
// that allows. A process never has a task twice, so there are fewer standby tasks than wanted if processes are few.
func (g *consumerGroup) assignTasks() []partitionSet {
	s, processes, targets := sticky{}, map[string]*process{}, make([]partitionSet, len(g.members))
	for i, m := range g.members {
		if processes[m.streams.processID] == nil {
			processes[m.streams.processID] = &process{tasks: partitionSet{}}
		}
		targets[i] = partitionSet{}
		s = append(s, &worker{processes[m.streams.processID], m.target, targets[i]})
		s[i].process.threads++
	}
	if g.streams.layout.problem != nil || len(s) == 0 {
		return targets
	}
	var stateful, stateless []TopicPartition
	for i, n := range g.streams.layout.tasks {
		list := &stateless
		if len(g.streams.topology.Subtopologies[i].StateChangelogTopics) > 0 {
			list = &stateful
		}
		for partition := range n {
			*list = append(*list, task(active, i, partition))
		}
	}
	s.assign(active, stateful) // first, so that the state is balanced by itself
	s.assign(active, stateless)
	for range min(g.streams.standbys, len(processes)-1) {
		s.assign(standby, stateful)
	}
	return targets
}

// assign gives each task to one more worker.
func (s sticky) assign(r role, tasks []TopicPartition) {
	total := len(tasks)
	for _, w := range s {
		total += len(w.assigned)
	}
	// First all workers get what they had up to the share that each has, then some get one more.
	share, larger := total/len(s), total%len(s)
	for _, w := range s {
		if len(w.assigned) > share {
			larger--
		}
	}
	left := slices.Clone(tasks)
	for _, had := range []role{r, active + standby - r} {
		left = slices.DeleteFunc(left, func(t TopicPartition) bool {
			i := slices.IndexFunc(s, func(w *worker) bool {
				return w.before[as(had, t)] && !w.process.tasks[t] && (len(w.assigned) < share || len(w.assigned) == share && larger > 0)
			})
			if i >= 0 && s[i].take(r, t) > share {
				larger--
			}
			return i >= 0
		})
	}
	for _, t := range left {
		s.leastLoaded(t).take(r, t)
	}
}

// take returns how many tasks the worker has with this one.
func (w *worker) take(r role, t TopicPartition) int {
	w.assigned[as(r, t)], w.process.tasks[t] = true, true
	return len(w.assigned)
}

// leastLoaded returns the worker with the fewest tasks whose process does not have this one. There has to be such a process.
func (s sticky) leastLoaded(t TopicPartition) (best *worker) {
	for _, w := range s {
		if !w.process.tasks[t] && (best == nil ||
			cmp.Or(cmp.Compare(len(w.assigned), len(best.assigned)), cmp.Compare(len(w.process.tasks)*best.process.threads, len(best.process.tasks)*w.process.threads)) < 0) {
			best = w
		}
	}
	return best
}
