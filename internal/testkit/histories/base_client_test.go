package histories

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const readTimeout = 2 * time.Second

// perfect returns a connection that does not break.
func perfect() simtest.Network { return simtest.Network{Resets: true} }

// A baseClient has what all clients need that do not produce.
type baseClient struct {
	*world
	*simtest.Client
}

func newBaseClient(w *world, name string) baseClient {
	return baseClient{w, w.NewClient(&simtest.Behavior{Name: name, Timeout: readTimeout, Tick: time.Millisecond}, w.plan.generator(name), perfect)}
}

// request sends a request to the broker that leads all partitions. It returns nil if no response arrives.
func (c *baseClient) request(req kmsg.Request) kmsg.Response {
	return c.Request(simtest.LeaderOf(0), req, nil)
}

func (c *baseClient) disconnect() { c.Disconnect("the client ended") }

// pause waits for a random time, and reports whether producers are still running.
func (c *baseClient) pause(most time.Duration) bool {
	select {
	case <-time.After(c.UpTo(most)):
	case <-c.producersDone:
	}
	return !c.allProduced()
}
