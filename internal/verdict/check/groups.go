package check

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A Group is what one consumer group did with one topic. The numbers count visible records.
type Group struct {
	Name      string
	Topic     facts.Topic
	Consumed  int
	ReadAgain int
	Why       Rewind
	Passed    int // it went past them, and they were never sent to it
	Lag       int
	Skips     []Skip
	// Ambiguous means that another group may have been sent what counts for this one, or the reverse. Its skips then count as Passed.
	Ambiguous bool

	doubted  bool
	provoked bool // see reader
}

func (g *Group) reads(in facts.Input) bool { return in.Group == g.Name && in.Topic == g.Topic }

// A Rewind is why a group read input again.
type Rewind uint8

// The reasons to read again.
const (
	RewindSeek   Rewind = iota // the consumer went back by itself
	RewindReset                // after OFFSET_OUT_OF_RANGE
	RewindCommit               // a commit failed
	RewindJoin                 // a member joined
)

// A Skip is input that a reset of the position jumped over, and that the group then committed.
type Skip struct {
	Partition int32
	facts.Span
	Records    int
	OutOfRange bool // caused the reset; otherwise the group had no committed offset
	Rule       string
}

// A replay is input that was sent to a group again because a member joined or a commit failed.
type replay struct {
	topic        facts.Topic
	first, again time.Time
	rule         string
}

// groups has what the other rules need to know about consumer groups.
type groups struct {
	replays     []replay                     // sorted by again
	readAgainAt map[string]time.Time         // by group: when it was last sent input for the second time
	committedAt map[string]time.Time         // by group: its last commit
	offsetRead  map[facts.Position]time.Time // when a consumer last got the offset from OffsetFetch
}

// readAgain reports whether one of some groups, or any for nil, was sent input for the second time after a time.
func (c *checker) readAgain(after time.Time, of map[string]bool) bool {
	for group, at := range c.readAgainAt {
		if at.After(after) && (of == nil || of[group]) {
			return true
		}
	}
	return false
}

// replayBetween returns a replay for which d and e can be the output for one input record, or nil.
func (c *checker) replayBetween(d, e *facts.Delivery) *replay {
	i := sort.Search(len(c.replays), func(i int) bool { return c.replays[i].again.After(d.Arrived) })
	for ; i < len(c.replays) && !c.replays[i].again.After(e.Arrived); i++ {
		if r := &c.replays[i]; r.topic != d.Topic && !r.first.After(d.Arrived) {
			return r
		}
	}
	return nil
}

// A reader follows one group through one partition.
type reader struct {
	log *facts.PartitionLog

	ever, twice facts.Spans
	sent        facts.Spans         // since the group began
	firsts      []*facts.GroupEvent // that sent new offsets, sorted by To
	jumps       []Skip
	start       int64             // where the group began; what is before is not its business
	began       int64             // what a member committed before the group was sent anything, -1 for none
	position    int64             // after what was sent last
	committed   int64             // -1 for none
	failed      *facts.GroupEvent // the last commit that failed
	reset       *facts.GroupEvent // the consumer has no position, and takes that of auto.offset.reset
	replayed    *facts.GroupEvent // that caused the last replay
	why         Rewind
	fetched     bool
	provoked    bool // a fault may have made it read input again
}

// checkGroups follows each group through each partition that it was sent.
func (c *checker) checkGroups() {
	c.groups = groups{readAgainAt: map[string]time.Time{}, committedAt: map[string]time.Time{}, offsetRead: map[facts.Position]time.Time{}}
	events := make([]*facts.GroupEvent, len(c.GroupEvents))
	for i := range events {
		events[i] = &c.GroupEvents[i]
	}
	slices.SortStableFunc(events, func(a, b *facts.GroupEvent) int { return a.At.Compare(b.At) })
	readers, joined := map[facts.Input]*reader{}, map[string]*facts.GroupEvent{}
	var inputs []facts.Input
	for _, e := range events {
		if e.Kind == facts.Joined {
			joined[e.Group] = e
			continue
		}
		if readers[e.Input] == nil {
			readers[e.Input], inputs = &reader{log: c.log.Partitions[e.Partition], start: -1, began: -1, committed: -1}, append(inputs, e.Input)
		}
		c.follow(readers[e.Input], e, joined[e.Group])
	}
	transactional, byTopic := map[string]bool{}, map[facts.Input]*Group{}
	for _, of := range c.groupsOf {
		for group := range of {
			transactional[group] = true
		}
	}
	for _, in := range inputs {
		r, key := readers[in], facts.Input{Group: in.Group, Partition: facts.Partition{Topic: in.Topic}}
		if r.start < 0 || !r.fetched {
			continue
		}
		if byTopic[key] == nil {
			byTopic[key] = &Group{Name: in.Group, Topic: in.Topic}
			c.result.Groups = append(c.result.Groups, byTopic[key])
		}
		if c.Ambiguous[in] {
			r.jumps, byTopic[key].Ambiguous = nil, true
		}
		r.addTo(byTopic[key], in.Number)
	}
	for _, g := range c.result.Groups {
		if g.ReadAgain > 0 && !transactional[g.Name] {
			c.doubtReadAgain(g)
		}
		if t := c.topic(g.Topic); g.Passed > 0 {
			d := t.doubt(DoubtPassed, g.Passed, nil)
			d.Group, d.Ambiguous = g.Name, g.Ambiguous
		}
	}
}

func (c *checker) doubtReadAgain(g *Group) {
	if !g.doubted {
		g.doubted, c.topic(g.Topic).doubt(DoubtReadAgain, g.ReadAgain, nil).Group = true, g.Name
	}
}

// follow applies an event. joined is the last time that a member joined, nil for never.
func (c *checker) follow(r *reader, e, joined *facts.GroupEvent) {
	switch e.Kind {
	case facts.CommitFailed:
		r.failed = e
	case facts.OffsetRead:
		if e.Stable {
			c.offsetRead[facts.Position{Input: e.Input, Offset: e.To}] = e.At
		}
		if e.To < 0 && r.start >= 0 && r.reset == nil {
			r.reset = e
		}
	case facts.OutOfRange:
		if r.start < 0 && (e.Rule != "" || e.From < e.To) { // else the offset is from another life of the topic
			r.start = e.From
		}
		r.jumpTo(e.From)
		r.fetched, r.reset, r.position = true, e, max(e.From, e.To) // what retention has removed cannot be sent
	case facts.Moved:
		r.start, r.position, r.committed, r.reset, r.sent, r.firsts = e.To, e.To, e.To, nil, nil, nil
		r.began = -1
	case facts.Began:
		if r.start < 0 && r.began < 0 {
			r.began = e.To
		}
	case facts.Committed:
		r.jumpTo(e.To)
		r.committed, c.committedAt[e.Group] = e.To, e.At
	case facts.Sent:
		c.sent(r, e, joined)
	}
}

func (c *checker) sent(r *reader, e, joined *facts.GroupEvent) {
	span := facts.Span{From: e.From, To: e.To}
	if r.start < 0 || e.From < r.start && len(r.sent) == 0 {
		r.start = e.From
	}
	r.jumpTo(e.From)
	if again := r.sent.Within(span); r.log.Count(again...) > 0 {
		first := r.firsts[sort.Search(len(r.firsts), func(i int) bool { return r.firsts[i].To > again[0].From })].At
		var cause *facts.GroupEvent
		switch {
		case r.failed != nil && !r.failed.At.Before(first):
			cause, r.why = r.failed, max(r.why, RewindCommit)
		case joined != nil && joined.At.After(first):
			cause, r.why = joined, RewindJoin
		case r.reset != nil && r.reset.Kind == facts.OutOfRange:
			r.why = max(r.why, RewindReset)
		}
		if cause != nil && (cause != r.replayed || e.From < r.position) {
			c.replays = append(c.replays, replay{e.Topic, first, e.At, cause.Rule})
		}
		r.replayed, c.readAgainAt[e.Group] = cause, e.At
		r.provoked = r.provoked || c.provokesReplay(e.At)
		for _, s := range again {
			r.twice.Add(s)
		}
	}
	if n := len(r.firsts); span.Len() > 0 && (n == 0 || r.firsts[n-1].To < e.To) {
		r.firsts = append(r.firsts, e)
	}
	r.sent.Add(span)
	r.ever.Add(span)
	r.position, r.reset, r.fetched = e.To, nil, true
}

// jumpTo records that a consumer without a position has gone on at an offset.
func (r *reader) jumpTo(offset int64) {
	if r.reset != nil && r.position < offset {
		r.jumps = append(r.jumps, Skip{Span: facts.Span{From: r.position, To: offset}, OutOfRange: r.reset.Kind == facts.OutOfRange, Rule: r.reset.Rule})
		r.position = offset
	}
}

// addTo adds the numbers of a partition to those of its topic. It finds the records that the group committed and was never sent.
func (r *reader) addTo(g *Group, partition int32) {
	g.Consumed += r.log.Count(r.ever...)
	g.ReadAgain += r.log.Count(r.twice...)
	g.Why, g.provoked = max(g.Why, r.why), g.provoked || r.provoked
	done := max(r.start, r.committed)
	g.Lag += r.log.Lag(done, nil)
	explained := slices.Clone(r.ever)
	for _, jump := range r.jumps {
		for _, s := range explained.Gaps(facts.Span{From: max(jump.From, r.start), To: min(jump.To, done)}) {
			explained.Add(s)
			if jump.Partition, jump.Span, jump.Records = partition, s, r.log.Count(s); jump.Records > 0 {
				g.Skips = append(g.Skips, jump)
			}
		}
	}
	end := max(done, r.position)
	if r.log != nil {
		end = min(end, r.log.End)
	}
	from := r.start
	if r.began >= 0 { // it is no Skip, because the program may seek on purpose
		from = min(from, r.began)
	}
	g.Passed += r.log.Count(explained.Gaps(facts.Span{From: from, To: end})...)
	slices.SortFunc(g.Skips, func(a, b Skip) int { return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.From, b.From)) })
}
