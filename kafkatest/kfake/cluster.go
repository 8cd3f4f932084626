// Package kfake has the names and defaults of franz-go's package kfake, and runs Fencepost's broker behind them. To move a test,
// change its import. [Cluster.Broker] then gives it fault rules and the verdict.
//
// What the broker cannot do has no name here, so a test that needs it does not compile. Where kfake and Apache Kafka respond
// differently, this broker follows Kafka:
//
//   - An OffsetFetch of an unknown group gets no error, and no offsets.
//   - A commit to a topic without a name, a batch with invalid gzip, and two changes of one user's SCRAM credentials in a request are rejected.
//   - The error of a [Fault] has the shape that Kafka gives it. Its Topic matches only a request that names the topic.
//   - Without [EnableACLs], the APIs for ACLs return SECURITY_DISABLED.
//   - Request versions are those of Kafka 4. An old client needs With(kafkatest.KafkaVersion("3.9")).
//
// A control function must not change a Produce that it passes on, or Close panics. With [EnableSASL], it gets only the login of a
// client until that has succeeded. [NewCluster] returns an error for more than 9 brokers, and for a broker config that has no effect.
//
// The command "fencepost docs go-test#move-from-kfake" prints the manual.
package kfake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Cluster is a running set of brokers, whose ids count from 0. Its methods are safe for concurrent use, also in a control function.
type Cluster struct {
	// Broker is the same cluster with the methods of kafkatest, such as Fault and CheckExactlyOnce. kfake has no such field.
	Broker *kafkatest.Broker

	server   *server.Server
	memory   *broker.Broker
	controls controls
	faults   faults
	closing  sync.Once
	removing sync.Mutex // keeps two calls of RemoveNode from removing the last two brokers
}

// NewCluster starts a cluster, by default with three brokers on free ports of 127.0.0.1.
func NewCluster(opts ...Opt) (*Cluster, error) {
	s := newSettings(opts)
	c := &Cluster{controls: controls{turn: make(chan struct{}, 1), closed: make(chan struct{})}}
	wrap := func(next wire.Handler, parts *server.Server) wire.Handler {
		c.faults.next, c.faults.topicName = next, parts.Backend.TopicName
		return limitVersions(&c.faults, s.versions)
	}
	var err error
	c.Broker, err = kafkatest.Run(append(s.options(), func(config *server.Config) error {
		if config.Upstream != nil {
			return errors.New("a Cluster has its own brokers: for Upstream, use kafkatest.Run")
		}
		config.Wrap = wrap
		return nil
	})...)
	if err != nil {
		return nil, errorInGo{err}
	}
	c.server = server.Of(c.Broker)
	c.memory, _ = c.server.Backend.Memory("kfake") // there is no Upstream
	c.server.Intercept.Add(c.controls.intercept, c.controls.wants)
	return c, nil
}

// An errorInGo names options in place of flags.
type errorInGo struct{ error }

func (e errorInGo) Error() string { return verdict.SentenceInGo(e.error.Error()) }
func (e errorInGo) Unwrap() error { return e.error }

// MustCluster is NewCluster with a panic in place of an error.
func MustCluster(opts ...Opt) *Cluster {
	c, err := NewCluster(opts...)
	if err != nil {
		panic(err)
	}
	return c
}

// ListenAddrs returns the address of each running broker, in the order of their ids.
func (c *Cluster) ListenAddrs() (all []string) {
	for _, b := range c.running() {
		all = append(all, b.Addresses[0])
	}
	return all
}

// Close stops the cluster, and ends all calls of SleepControl. It may be called more than once.
// It has no result, so it panics with an error of [kafkatest.Broker.Close], such as the panic of a control function.
func (c *Cluster) Close() {
	c.closing.Do(func() {
		close(c.controls.closed)
		if err := c.Broker.Close(); err != nil {
			panic(err)
		}
	})
}

// request sends a request of the test itself. No control function, fault or ACL applies to it.
func (c *Cluster) request(body kmsg.Request) kmsg.Response {
	return c.memory.Handle(context.Background(), &wire.Request{Conn: &wire.Conn{}, Body: body, Mode: wire.Internal}).Result
}

// errorOf returns the error in a response, or nil.
func errorOf(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || message == nil {
		return err
	}
	return fmt.Errorf("%w (%s)", err, *message)
}

// selects reports whether a value is in a list. An empty list has all values.
func selects[T comparable](list []T, value T) bool {
	return len(list) == 0 || slices.Contains(list, value)
}
