package fencepost

import (
	"cmp"
	"context"
	"net"

	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/web"
)

// Registry serves a schema registry with Confluent's REST API on a free port of 127.0.0.1; see Broker.RegistryURL.
func Registry() Option {
	return changeRegistry(func(r *registry) { r.on = true })
}

// RegistryListen is Registry on an address such as "127.0.0.1:8081".
func RegistryListen(address string) Option {
	return func(c *server.Config) error {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return server.InvalidAddress(address)
		}
		return changeRegistry(func(r *registry) { r.on, r.address = true, address })(c)
	}
}

// Schema gives the values of a topic a schema from a file: "orders=order.avsc" or "orders=order.proto:shop.Order". It is
// registered, which implies Registry, and Broker.Write encodes JSON with it. With "orders=bare:order.proto", records do not
// have the registry's framing.
func Schema(spec string) Option {
	return changeRegistry(func(r *registry) { r.flags.Values = append(r.flags.Values, spec) })
}

// KeySchema is Schema for keys. In place of a file it also takes short, int, long, float or double, as in "orders=long".
func KeySchema(spec string) Option {
	return changeRegistry(func(r *registry) { r.flags.Keys = append(r.flags.Keys, spec) })
}

// A registry is the server.Service of these options. Tests that share a broker share its schemas, too, because clients remember the ids.
type registry struct {
	on      bool
	address string // "" for a free port
	flags   schema.Flags
}

// registryOf returns what the options have set so far.
func registryOf(c *server.Config) registry {
	r, _ := c.Registry.(registry)
	return r
}

func changeRegistry(change func(*registry)) Option {
	return func(c *server.Config) error {
		r := registryOf(c)
		change(&r)
		c.Registry = r
		return nil
	}
}

// Start loads the schemas, and serves the registry if it is needed.
func (r registry) Start(b server.Broker) (stop func(context.Context), err error) {
	set, err := schema.Load(r.flags, "")
	if err != nil {
		return nil, err
	}
	s, schemas := server.Of(b), schema.NewRegistry(set)
	s.Schemas = schemas
	if !r.on && !set.NeedsRegistry() {
		return nil, nil
	}
	address := cmp.Or(r.address, "127.0.0.1:0")
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, &ListenError{Address: address, Registry: true, Err: err}
	}
	s.RegistryURL = "http://" + listener.ReachableAddr(l.Addr())
	return serve(web.NewFor(schemas, passwordCheck(s.Config), s.Config.Log), l, s.Config.Log), nil
}
