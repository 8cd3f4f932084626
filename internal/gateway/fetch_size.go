package gateway

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// attemptTimeout is how long a Fetch of this process may take. If the broker hangs, another one may lead by then.
	attemptTimeout = requestTimeout / 3
	// firstFetchSize is the default of consumers.
	firstFetchSize = 1 << 20
)

// A fetchSize is how many bytes a Fetch of this process asks for. It grows only while large responses arrive quickly, because
// all of a response that times out is read again, and on a slow connection would time out again.
type fetchSize struct{ doublings atomic.Int32 }

// limit returns a copy of a request for one partition that asks for no more than that.
func (s *fetchSize) limit(req *kmsg.FetchRequest) *kmsg.FetchRequest {
	limited, topic, partition := *req, req.Topics[0], req.Topics[0].Partitions[0]
	partition.PartitionMaxBytes = int32(min(int64(partition.PartitionMaxBytes), firstFetchSize<<s.doublings.Load()))
	topic.Partitions = []kmsg.FetchRequestTopicPartition{partition}
	limited.Topics = []kmsg.FetchRequestTopic{topic}
	return &limited
}

// adapt takes note of a response and of how long it took. resp is nil if there was none.
func (s *fetchSize) adapt(resp *kmsg.FetchResponse, took time.Duration) {
	n := s.doublings.Load()
	switch {
	case took >= attemptTimeout:
		s.doublings.Store(0)
	case resp == nil || len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0:
	case took < attemptTimeout/8 && int64(len(resp.Topics[0].Partitions[0].RecordBatches)) > firstFetchSize<<n/2:
		s.doublings.CompareAndSwap(n, n+1)
	}
}
