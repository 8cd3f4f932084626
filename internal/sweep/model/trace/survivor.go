package trace

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file finds a client that a kill has not reached.

// survivalTime is how long after the end of a life the broker may still read requests that the life has sent.
const survivalTime = 500 * time.Millisecond

// readerRequests are what a consumer sends for as long as it lives.
var readerRequests = []kmsg.Key{
	kmsg.Fetch, kmsg.ShareFetch, kmsg.Heartbeat, kmsg.JoinGroup, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat,
}

// afterEndLocked looks at a request of a life that has ended. Its client has survived if it has fetched a partition of that life again,
// and is still sending requests.
func (t *Trace) afterEndLocked(x *exchange) {
	end, positions := &t.ends[x.life], t.state.Lives[x.life].Positions
	switch body := x.req.Body.(type) {
	case *kmsg.FetchRequest:
		for tp := range wire.FetchOffsets(body) {
			if _, ok := positions[Partition(tp)]; ok {
				end.fetchers = appendSurvivor(end.fetchers, Survivor{x.req.Client, tp.Topic})
			}
		}
	case *kmsg.ShareFetchRequest:
		for tp := range positions { // a share session leaves its partitions out
			end.fetchers = appendSurvivor(end.fetchers, Survivor{x.req.Client, tp.Topic})
		}
	}
	isLate := x.req.Arrived.Sub(end.at) > survivalTime && !x.req.Estimated
	if isLate && slices.Contains(readerRequests, kmsg.Key(x.req.Body.Key())) {
		for _, s := range end.fetchers {
			t.state.Survivors = appendSurvivor(t.state.Survivors, s)
		}
	}
}

// recognizeLocked looks at a request on a connection that is newer than the lives that have ended. A client that has one of their member ids has
// survived, and has connected again.
func (t *Trace) recognizeLocked(x *exchange) {
	id := memberID(x.req.Body)
	for i := range t.state.Lives {
		l := &t.state.Lives[i]
		if id == "" || !l.Ended || !slices.ContainsFunc(l.Members, func(m Member) bool { return m.ID == id }) {
			continue
		}
		for tp := range l.Positions {
			t.state.Survivors = appendSurvivor(t.state.Survivors, Survivor{x.req.Client, tp.Topic})
		}
	}
}

func appendSurvivor(all []Survivor, s Survivor) []Survivor {
	if slices.Contains(all, s) {
		return all
	}
	return add(all, s)
}

func memberID(req kmsg.Request) string {
	switch req := req.(type) {
	case *kmsg.HeartbeatRequest:
		return req.MemberID
	case *kmsg.JoinGroupRequest:
		return req.MemberID
	case *kmsg.OffsetCommitRequest:
		return req.MemberID
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return req.MemberID
	case *kmsg.ShareGroupHeartbeatRequest:
		return req.MemberID
	case *kmsg.StreamsGroupHeartbeatRequest:
		return req.MemberID
	}
	return ""
}
