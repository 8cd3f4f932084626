package journal

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file records what explains the sequence numbers of a producer, apart from its batches.

// maxMetadataErrors is the number of the latest errors that are kept.
const maxMetadataErrors = 1000

// initialized records that a producer without a transactional id has got its id.
func (j *Journal) initialized(r *request, resp *kmsg.InitProducerIDResponse) {
	j.mu.Lock()
	defer j.mu.Unlock()
	h := &j.state.history
	if r.state == j.state && resp.ErrorCode == 0 && len(h.NewProducers) < maxProducers {
		h.NewProducers[resp.ProducerID] = true
	}
}

// recordMetadataErrors records the topics that a fault rule has kept from a client.
func (j *Journal) recordMetadataErrors(r *request, reply *wire.Reply) {
	resp, isMetadata := reply.Response.(*kmsg.MetadataResponse)
	if !isMetadata || len(reply.Fired) == 0 || r.status != Returned {
		return
	}
	var found []facts.MetadataError
	add := func(topic string, code int16) {
		found = append(found, facts.MetadataError{Topic: topic, Client: r.req.Client, At: r.responded, Code: code, Rule: firedRules(reply.Fired)})
	}
	listed := map[string]bool{}
	for _, t := range resp.Topics {
		if t.Topic == nil {
			continue
		}
		listed[*t.Topic] = true
		if t.ErrorCode != 0 {
			add(*t.Topic, t.ErrorCode)
		}
	}
	for _, f := range reply.Fired {
		for _, hit := range f.Partitions {
			if !listed[hit.Topic] {
				add(hit.Topic, 0)
			}
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if h := &j.state.history; r.state == j.state {
		all := slices.Concat(h.MetadataErrors, found)
		h.MetadataErrors = all[max(0, len(all)-maxMetadataErrors):]
	}
}
