package broker

import (
	"github.com/fencepostmq/fencepost/internal/cluster"
)

// While a partition has fewer replicas in sync than min.insync.replicas, its high watermark stays where it is. Records
// with acks=1 are stored, and consumers cannot read them. So a replica that left the ISR in that time has all that
// consumers have seen, and is eligible as the leader (KIP-966), unless it has crashed.

// A watermark is how far consumers can read.
type watermark struct {
	high, stable int64 // the high watermark and the last stable offset
}

// within returns the watermark of a replica that has the log up to a checkpoint.
func (w watermark) within(c *checkpoint) watermark {
	return watermark{min(w.high, c.end), min(w.stable, c.stable)}
}

// minInSync returns how many replicas have to be in sync. As in Kafka, it is never more than there are.
func (p *partition) minInSync(lead *cluster.Partition) int {
	return min(p.topic.settings.Load().MinInSync, len(lead.Replicas))
}

// watermarkLocked returns how far consumers can read.
func (p *partition) watermarkLocked() watermark {
	if p.held == nil {
		return watermark{p.log.End(), p.stableLocked()}
	}
	start := p.log.Start() // retention may have passed it
	return watermark{max(p.held.high, start), max(p.held.stable, min(start, p.stableLocked()))}
}

// holdLocked holds or releases the watermark. It must be called after the ISR or min.insync.replicas has changed.
func (p *partition) holdLocked() {
	lead := p.lead.Load()
	switch tooFew := max(len(lead.ISR), 1) < p.minInSync(lead); {
	case tooFew && p.held == nil:
		p.held = new(p.watermarkLocked())
	case !tooFew && p.held != nil:
		p.held = nil
		p.wakeLocked()
	}
	if !p.delaysMarkersLocked() {
		p.txns.late = nil
	}
}

// delaysMarkersLocked reports whether Kafka could not write a transaction marker now, see lateMarker.
func (p *partition) delaysMarkersLocked() bool {
	return p.held != nil || p.lead.Load().Leader == cluster.NoLeader
}

// applyMinInSync must be called after min.insync.replicas has changed. As in Kafka, no replica stays eligible.
func (p *partition) applyMinInSync() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.eligible = 0
	p.holdLocked()
}

// eligibleReplicas returns the replicas outside the ISR that can lead without an unclean election.
func (p *partition) eligibleReplicas() cluster.Set {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.eligible
}

// distrust takes the eligibility from a replica that comes back from a crash, because it may have lost a part of its log.
func (p *partition) distrust(replica int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lead.Load().Behind.Has(replica) {
		p.eligible = p.eligible.Without(replica)
	}
}
