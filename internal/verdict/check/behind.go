package check

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// failures has the batches that failed, and that their clients may not have noticed yet.
type failures struct {
	rejected map[int64][]*batch  // by connection, the newest last
	lost     map[string][]*batch // by client id, without idempotence, the newest last
	awaited  map[uint64][]*batch // both, by the hash of their first record
	retried  map[*batch]bool     // a client that has sent a batch again has noticed
}

// findBehind finds the batches that were on their way when another one failed. Some clients then fail or repeat all that is in flight.
// A batch that arrives ClientTimeout or more after the error does not count, so a repeat of its records is only a doubt.
func findBehind(all []*batch) {
	f := failures{rejected: map[int64][]*batch{}, lost: map[string][]*batch{}, awaited: map[uint64][]*batch{}, retried: map[*batch]bool{}}
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[n].Request == all[0].Request {
			n++
		}
		f.findRetries(all[:n])
		f.findOvertaken(all[:n])
		f.findRejected(all[:n])
		all = all[n:]
	}
}

func (f *failures) findRetries(request []*batch) {
	for _, b := range request {
		if len(b.Records) == 0 || len(f.awaited) == 0 {
			continue
		}
		for _, failed := range f.awaited[b.Records[0].Hash] {
			f.retried[failed] = true
		}
		delete(f.awaited, b.Records[0].Hash)
	}
}

// findOvertaken sets batch.overtook.
func (f *failures) findOvertaken(request []*batch) {
	for _, b := range request {
		if idempotent := b.ID >= 0; idempotent || len(b.Records) == 0 {
			continue
		}
		lost := f.unnoticed(f.lost[b.Client], b.Arrived, AppTimeout)
		if len(lost) > 0 {
			b.overtook = lost[len(lost)-1]
		}
		if b.Response == facts.Closed {
			lost = f.await(lost, b)
		}
		f.lost[b.Client] = lost
	}
}

// findRejected sets batch.behind.
func (f *failures) findRejected(request []*batch) {
	connection := request[0].Connection
	rejected := f.rejected[connection]
	for _, b := range request {
		retriesInOrder := b.ID >= 0 && b.Retriable()
		if b.Response == facts.Failure && len(b.Records) > 0 && !retriesInOrder {
			rejected = f.await(rejected, b)
		}
	}
	if len(rejected) == 0 {
		return
	}
	rejected = f.unnoticed(rejected, request[0].Arrived, ClientTimeout)
	f.rejected[connection] = rejected
	if len(rejected) > 0 {
		for _, b := range request {
			b.behind = rejected[len(rejected)-1]
		}
	}
}

// await appends a batch that failed to a list, and looks out for its retry.
func (f *failures) await(list []*batch, b *batch) []*batch {
	f.awaited[b.Records[0].Hash] = append(f.awaited[b.Records[0].Hash], b)
	return append(list, b)
}

// unnoticed removes the last batches of a list while their client has sent them again, or has had the time to notice.
func (f *failures) unnoticed(list []*batch, now time.Time, toNotice time.Duration) []*batch {
	for len(list) > 0 {
		last := list[len(list)-1]
		if !f.retried[last] && now.Sub(last.Responded) < toNotice {
			break
		}
		list = list[:len(list)-1]
	}
	return list
}
