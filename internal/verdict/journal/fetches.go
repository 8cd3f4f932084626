package journal

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxReaders is the number of entries in each map of consumers. If one is full, it begins again.
const maxReaders = 100_000

// maxGroupsOfClient is the number of groups that are kept for one client id in one partition.
const maxGroupsOfClient = 16

// consumers finds the group that a Fetch request belongs to, because the request names none. It is a group whose offsets the same client id
// has read or committed. Consumers go on after a Reset, so Reset keeps this.
type consumers struct {
	readers   map[named]*reader    // by group
	byTopic   map[string][]*reader // the same readers
	known     map[named][]*reader  // by client id, the newest last
	positions map[onConnection]*position
	ungrouped map[wire.TopicPartition]bool // a Fetch has belonged to no known group, and may have been that of any
}

// named is a partition with the name of a group or a client id.
type named struct {
	name string
	wire.TopicPartition
}

type onConnection struct {
	connection int64
	wire.TopicPartition
}

// A reader is a group in one partition.
type reader struct {
	group     string
	committed int64 // -1 for none
	next      int64 // after what it was sent last, -1 for nothing
	first     int64 // the lowest offset at which it has fetched, if next is set
	starting  int   // OffsetFetch requests that no Fetch has followed yet
}

// A position is where a connection reads a partition. A request in a fetch session (KIP-227) names it only if it has changed.
type position struct {
	offset int64
	reader *reader   // nil for a consumer without a group
	rivals []*reader // other groups that fit as well
	bound  bool
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil || len(*m) >= maxReaders {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// asked records that a client has read or committed an offset of a group.
func (c *consumers) asked(client, group string, tp wire.TopicPartition) *reader {
	r := c.readers[named{group, tp}]
	if r == nil {
		r = &reader{group: group, committed: -1, next: -1}
		put(&c.readers, named{group, tp}, r)
		if len(c.readers) == 1 { // put has begun a new map
			c.byTopic = map[string][]*reader{}
		}
		c.byTopic[tp.Topic] = append(c.byTopic[tp.Topic], r)
	}
	if all := c.known[named{client, tp}]; len(all) == 0 || all[len(all)-1] != r {
		all = slices.DeleteFunc(all, func(o *reader) bool { return o == r })
		put(&c.known, named{client, tp}, append(all[max(0, len(all)+1-maxGroupsOfClient):], r))
	}
	return r
}

// moved records that a Fetch request names a partition, and decides which group reads it on that connection.
func (c *consumers) moved(req *wire.Request, tp wire.TopicPartition, offset int64) {
	p := c.positions[onConnection{req.Conn.ID, tp}]
	if p == nil {
		p = &position{}
		put(&c.positions, onConnection{req.Conn.ID, tp}, p)
	}
	if p.offset = offset; p.reader != nil && p.reader.next == offset {
		p.reader.starting = 0
		return
	}
	known := c.known[named{req.Client, tp}]
	for _, fits := range []func(*reader) bool{
		func(r *reader) bool { return r.starting > 0 && (r.committed == offset || r.committed < 0) },
		func(r *reader) bool { return r == p.reader },
		func(r *reader) bool { return r.starting > 0 || !p.bound && r.next == offset },
		func(r *reader) bool { return !p.bound && offset >= r.committed }, // a consumer that begins before it is another program
	} {
		if slices.ContainsFunc(known, fits) {
			p.bind(slices.DeleteFunc(slices.Clone(known), func(r *reader) bool { return !fits(r) }))
			return
		}
	}
	p.bound = len(known) > 0
	put(&c.ungrouped, tp, true)
}

// isUnsent reports whether a group has not been sent anything of a partition. A consumer that asks for no offset fetches before its group is known.
func (c *consumers) isUnsent(r *reader, tp wire.TopicPartition) bool {
	return r.next < 0 && (r.starting > 0 || !c.ungrouped[tp])
}

// bind chooses the newest of the groups that fit. The others are its rivals, and so is the group that the connection had before.
func (p *position) bind(fitting []*reader) {
	chosen := fitting[len(fitting)-1]
	for _, r := range append(fitting, p.reader) {
		if r != nil && r != chosen && !slices.Contains(p.rivals, r) && len(p.rivals) < maxGroupsOfClient {
			p.rivals = append(p.rivals, r)
		}
	}
	p.reader, p.bound, chosen.starting = chosen, true, 0
}

// A fetched partition is one that matters for the verdict.
type fetched struct {
	wire.TopicPartition
	ledger   *ledger
	reader   *reader                           // may be nil
	rivals   []*reader                         // see position
	response *kmsg.FetchResponseTopicPartition // nil if only the position is known
	facts.Span
}

// fetched records what a Fetch response has sent to a consumer.
func (j *Journal) fetched(ctx context.Context, r *request, fetch *kmsg.FetchRequest, reply *wire.Reply) {
	conn := r.req.Conn
	resp, _ := reply.Response.(*kmsg.FetchResponse)
	if resp != nil && (resp.ErrorCode != 0 && resp.ErrorCode != kerr.OffsetOutOfRange.Code || r.status != Returned) {
		resp = nil
	}
	var all []fetched
	j.withLock(func() {
		if j.state.keepsRecords {
			r.state = j.state // a Fetch may wait from before the reset, and return the records after it
		}
		all = j.findFetchedLocked(r, fetch, resp)
	})
	if len(all) == 0 {
		return
	}
	if r.isAbandoned(ctx) {
		all = slices.DeleteFunc(all, func(f fetched) bool { return f.response != nil })
	}
	for i := range all {
		switch f := &all[i]; {
		case f.response == nil:
		case f.response.ErrorCode == 0:
			f.To = max(f.To, conn.FetchedEnd(f.response))
		default:
			f.To, _, _ = j.ReadBack(f.Topic, false).Bounds(ctx, f.Partition)
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := 0; i < len(all) && r.state == j.state; i++ {
		j.addFetchedLocked(r, &all[i], fetch.IsolationLevel == 0, reply.Fired)
	}
}

// isAbandoned reports whether a consumer has closed its connection before the response. However soon that comes, a record may be newer than the close.
func (r *request) isAbandoned(ctx context.Context) bool {
	return ctx.Err() != nil || r.req.Conn.HasClosed()
}

// findFetchedLocked updates the positions of a connection. It returns the partitions that a group reads or that have transactions. resp
// is nil if the client does not get it.
func (j *Journal) findFetchedLocked(r *request, fetch *kmsg.FetchRequest, resp *kmsg.FetchResponse) (all []fetched) {
	c, id := &j.consumers, r.req.Conn.ID
	add := func(tp wire.TopicPartition, response *kmsg.FetchResponseTopicPartition) {
		at := c.positions[onConnection{id, tp}]
		if at == nil || at.reader == nil && (j.logs[tp.Topic] == nil || fetch.IsolationLevel != 0) {
			return
		}
		if l := j.ledgerLocked(tp.Topic, tp.Partition); l != nil && (at.reader != nil || len(l.open)+len(l.Aborted) > 0) {
			all = append(all, fetched{tp, l, at.reader, at.rivals, response, facts.Span{From: at.offset, To: at.offset}})
		}
	}
	silent := map[wire.TopicPartition]bool{} // a fetch session leaves out partitions without news
	for tp, offset := range wire.FetchOffsets(fetch) {
		c.moved(r.req, tp, offset)
		if fetch.SessionEpoch > 0 {
			silent[tp] = true
		}
		if reader := c.positions[onConnection{id, tp}].reader; reader != nil && reader.next < 0 {
			add(tp, nil) // the group begins here, whatever becomes of the request
		}
	}
	if resp == nil {
		return all
	}
	for tp, p := range wire.FetchResults(resp) {
		delete(silent, tp)
		if p.ErrorCode == 0 || p.ErrorCode == kerr.OffsetOutOfRange.Code {
			add(tp, p)
		}
	}
	for tp := range silent {
		add(tp, nil)
	}
	return all
}

func (j *Journal) addFetchedLocked(r *request, f *fetched, uncommitted bool, fired []wire.Firing) {
	l, e := f.ledger, facts.GroupEvent{Kind: facts.Sent, At: r.responded, From: f.From, To: f.To}
	switch {
	case f.response == nil:
	case f.response.ErrorCode != 0:
		e.Kind, e.Rule = facts.OutOfRange, firedRules(fired)
	default:
		if l.End = max(l.End, f.response.HighWatermark); uncommitted && f.Len() > 0 {
			if l.dirtyReader == "" {
				l.dirty = f.Span
			}
			l.dirtyReader, l.dirty = r.req.Client, facts.Span{From: min(l.dirty.From, f.From), To: max(l.dirty.To, f.To)}
		}
	}
	if len(f.rivals) > 0 {
		j.state.history.ambiguous(l.Partition, f.reader)
		j.state.history.ambiguous(l.Partition, f.rivals...)
	}
	if f.reader == nil || e.Kind == facts.Sent && f.Len() == 0 && f.From == f.reader.next && l.read {
		return
	}
	if e.Kind == facts.Sent {
		if f.reader.next < 0 || f.From < f.reader.first {
			f.reader.first = f.From
		}
		h := &j.state.history
		h.disturbed, f.reader.next, l.read = h.disturbed || f.From < f.reader.next, f.To, true
	}
	e.Input = facts.Input{Group: f.reader.group, Partition: l.Partition}
	j.addGroupEventLocked(e)
}
