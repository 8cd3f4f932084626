// Package kafkatest runs a Kafka broker in the process of a test. The broker fails on purpose, and reports whether every record
// was still written exactly once.
//
// [RunT] starts the broker for a test, and [Run] does so anywhere else. A [Fault] rule makes it drop responses, close
// connections or return errors:
//
//	b := kafkatest.RunT(t, kafkatest.Topic("orders", 3),
//		kafkatest.Fault("disconnect after produce attempt=1 times=all"))
//	... produce to b.Addr() with any client ...
//	b.CheckExactlyOnce(t, "orders")
//
// [RunSuite] drops acknowledgements in all tests of a package, and [github.com/fencepostmq/fencepost/virtual.Sweep] tries every fault on a producer.
//
// The options that need large libraries are in the package [github.com/fencepostmq/fencepost]: HTTP, Registry, Schema, Scenario and Upstream.
// Run takes those, too. The command "fencepost docs go-test" prints the manual.
package kafkatest

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
)

// A Broker is a running broker, or a cluster of them with the option Brokers. Its methods are safe for
// concurrent use.
type Broker struct {
	access
	server *server.Server
	member *member

	askedForVerdict atomic.Bool // then the test judges the records itself
}

// access lets server.Of return the parts of a Broker. The alias keeps the embedded field private.
type access = server.Access

// Run starts a broker. Unless there is a Listen option, it listens on a free port of
// 127.0.0.1; see Broker.Addr. Close stops it.
func Run(options ...Option) (*Broker, error) {
	m, c, err := newMember(options)
	if err != nil {
		return nil, err
	}
	s, err := server.New(c)
	if err != nil {
		return nil, err
	}
	s.Intercept.OnFailure = printNow // the client may retry for ever, and then the test never gets to Close
	b := &Broker{access: server.NewAccess(s), server: s, member: m}
	if err := s.Start(b); err != nil {
		s.Close()
		return nil, err
	}
	if err := m.begin(s); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

func printNow(err error) { fmt.Fprintf(os.Stderr, "fencepost: %v\n", err) }

// A ListenError is returned by Run if it cannot listen on an Address. HTTP or Registry is set if that is the one of this option.
//
//	Address string
//	HTTP, Registry bool
//	Err error
type ListenError = listener.ListenError

// Seed returns the seed of all random choices. Use it to repeat a run.
func (b *Broker) Seed() uint64 { return b.server.Config.Seed }

// Close stops the broker within a second, after RunSuite has judged it. Requests that are running get a response. Close may
// be called more than once. It returns an error only if a function of Intercept has panicked or returned an invalid response,
// or if the folder of DataDir has failed.
func (b *Broker) Close() error {
	b.member.beforeClose()
	b.server.Close()
	return errors.Join(b.server.Intercept.Err(), b.server.DataFailure())
}
