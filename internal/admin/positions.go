package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// maxPositionBytes limits the memory of all positions, each with its names and positionOverhead. If it is reached,
	// all are forgotten: consumers that still run send theirs again with the next Fetch.
	maxPositionBytes = 32 << 20
	positionOverhead = 160
)

// A Position is the offset that a client asked for in its last Fetch request for a partition. It has received the records
// before it, or has skipped them. The application may not have handled them yet.
type Position struct {
	ClientID  string    `json:"client_id"`
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Time      time.Time `json:"time"` // of the request
}

// A reader is a client id with a partition that it reads.
type reader struct {
	client, topic string
	partition     int32
}

// Positions is a wire.Handler that remembers the positions in Fetch requests, because Kafka has no request for them. It
// must come after the fetch sessions, which leave out partitions.
type Positions struct {
	next wire.Handler

	mu    sync.Mutex // guards the fields below; no other lock is taken while it is held
	all   map[reader]Position
	bytes int
}

// NewPositions returns a handler in front of next.
func NewPositions(next wire.Handler) *Positions {
	return &Positions{next: next, all: map[reader]Position{}}
}

// Handle passes a request on.
func (p *Positions) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if fetch, ok := req.Body.(*kmsg.FetchRequest); ok && req.Mode != wire.Internal {
		p.add(req.Client, fetch)
	}
	return p.next.Handle(ctx, req)
}

func (p *Positions) add(client string, fetch *kmsg.FetchRequest) {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	for tp, offset := range wire.FetchOffsets(fetch) {
		if tp.Topic == "" {
			continue
		}
		key := reader{client, tp.Topic, tp.Partition}
		if _, known := p.all[key]; !known {
			if p.bytes >= maxPositionBytes {
				p.all, p.bytes = map[reader]Position{}, 0
			}
			p.bytes += positionOverhead + len(client) + len(tp.Topic)
		}
		p.all[key] = Position{client, tp.Topic, tp.Partition, offset, now}
	}
}

// All returns the positions, sorted by client id, topic and partition.
func (p *Positions) All() []Position {
	p.mu.Lock()
	all := slices.Collect(maps.Values(p.all))
	p.mu.Unlock()
	slices.SortFunc(all, func(a, b Position) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return all
}

// Reset forgets all positions.
func (p *Positions) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all, p.bytes = map[reader]Position{}, 0
}

// AddTo sets GroupPartition.Position in all groups of the cluster. A Fetch request names no group, so a position counts for
// the member that has its client id and is assigned its partition. If members of two groups match, it counts for none.
func (p *Positions) AddTo(groups []Group) {
	owners := map[reader][]*GroupPartition{}
	for _, g := range groups {
		clients := g.clients()
		for i := range g.Partitions {
			gp := &g.Partitions[i]
			if client, ok := clients[wire.TopicPartition{Topic: gp.Topic, Partition: gp.Partition}]; ok {
				key := reader{client, gp.Topic, gp.Partition}
				owners[key] = append(owners[key], gp)
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, partitions := range owners {
		if position, ok := p.all[key]; ok && len(partitions) == 1 {
			partitions[0].Position = position.Offset
		}
	}
}

// clients returns the client id of the member that each partition is assigned to.
func (g *Group) clients() map[wire.TopicPartition]string {
	all := map[wire.TopicPartition]string{}
	for _, m := range g.Members {
		for topic, partitions := range m.Partitions {
			for _, n := range partitions {
				all[wire.TopicPartition{Topic: topic, Partition: n}] = m.ClientID
			}
		}
	}
	return all
}
