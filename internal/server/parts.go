package server

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// This file has the interfaces through which other packages add their parts. A test without such a part does not compile its libraries.

// An Upstream is a real cluster, which takes the place of the brokers in memory.
type Upstream interface {
	Connect(host *listener.Host, c *Config) (backend.Backend, error)
}

// A Service has a port beside those of Kafka.
type Service interface {
	// Start is called before the broker handles a request, and stop when the broker is closed. stop may be nil.
	Start(b Broker) (stop func(context.Context), err error)
}

// Schemas convert between JSON and the format of a topic.
type Schemas interface {
	EncodeRecord(topic string, r readback.Record) (readback.Record, error)
	DecodeRecord(topic string, r readback.Record) readback.Record
}

// A Tracer is a handler directly before the fault rules.
type Tracer interface {
	wire.Handler
	Reset()
}

// A Broker is a *kafkatest.Broker, or embeds one.
type Broker interface{ parts() *Server }

// Of returns the parts of a broker, which are not public API.
func Of(b Broker) *Server { return b.parts() }

// Access makes a Broker of the type that embeds it.
type Access struct{ server *Server }

// NewAccess returns the Access to a server.
func NewAccess(s *Server) Access { return Access{s} }

//lint:ignore U1000 kafkatest.Broker embeds Access, and so implements Broker
func (a Access) parts() *Server { return a.server }
