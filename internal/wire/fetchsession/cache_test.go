package fetchsession

import (
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// requestOf returns a request for n partitions of a topic.
func requestOf(topic string, n int) *kmsg.FetchRequest {
	t := kmsg.FetchRequestTopic{Topic: topic, Partitions: make([]kmsg.FetchRequestTopicPartition, n)}
	for i := range t.Partitions {
		t.Partitions[i].Partition = int32(i)
	}
	return &kmsg.FetchRequest{Version: 12, Topics: []kmsg.FetchRequestTopic{t}}
}

func newCache() *cache { return &cache{sessions: map[int32]*session{}} }

func TestCacheSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCache()
		first := c.add(newSession(requestOf("a", 1)))
		time.Sleep(time.Second)
		for range maxSessions - 1 {
			if c.add(newSession(requestOf("a", 1))) == 0 {
				t.Fatal("no space for a session")
			}
		}
		time.Sleep(idleTimeout - time.Second)
		if c.add(newSession(requestOf("a", 1))) != 0 {
			t.Error("a session was added although the cache is full")
		}
		time.Sleep(time.Second)
		if c.add(newSession(requestOf("a", 1))) == 0 || c.sessions[first] != nil {
			t.Error("the idle session was not replaced")
		}
		if len(c.sessions) != maxSessions {
			t.Errorf("%d sessions", len(c.sessions))
		}
	})
}

func TestCacheBytes(t *testing.T) {
	c := newCache()
	if c.add(newSession(requestOf("a", maxPartitions+1))) != 0 {
		t.Error("a session with too many partitions was added")
	}
	var last int32
	for id := c.add(newSession(requestOf("a", maxPartitions))); id != 0; id = c.add(newSession(requestOf("a", maxPartitions))) {
		last = id
	}
	if n := len(c.sessions); n < 10 || n > 30 || c.bytes > maxBytes {
		t.Errorf("there is space for %d sessions with %d bytes", n, c.bytes)
	}
	r := requestOf("b", 1)
	r.SessionID, r.SessionEpoch = last, 1
	if s, _, err := c.update(r, nil); s != nil || err != kerr.FetchSessionIDNotFound || c.sessions[last] != nil {
		t.Errorf("a session grew beyond %d partitions: %v", maxPartitions, err)
	}
	for id := range c.sessions {
		c.remove(id)
	}
	if c.bytes != 0 {
		t.Errorf("an empty cache counts %d bytes", c.bytes)
	}
}

// The limit is on estimated bytes, so the estimate must not be too low.
func TestSessionBytes(t *testing.T) {
	for _, n := range []int{1, 3, 9, 100, 900, 8000, maxPartitions} {
		sessions := make([]*session, 1+20_000/n)
		r := requestOf("a", n)
		before := heapBytes()
		for i := range sessions {
			sessions[i] = newSession(r)
		}
		used := heapBytes() - before
		var estimated int64
		for _, s := range sessions {
			estimated += s.bytes
		}
		if used > estimated {
			t.Errorf("%d sessions of %d partitions use %d bytes, estimated %d", len(sessions), n, used, estimated)
		}
		runtime.KeepAlive(sessions)
	}
	if s := newSession(requestOf(strings.Repeat("x", 30_000), 1)); s.bytes < 30_000 {
		t.Errorf("a session with a long topic name counts %d bytes", s.bytes)
	}
}

func heapBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
