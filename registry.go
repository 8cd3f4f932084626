package fencepost

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"

	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/web"
	"go.uber.org/zap"
)

// Registry serves a schema registry with Confluent's REST API on a free port of 127.0.0.1; see Broker.RegistryURL.
func Registry() Option {
	return func(c *config) error { c.registry.on = true; return nil }
}

// RegistryListen is Registry on an address such as "127.0.0.1:8081".
func RegistryListen(address string) Option {
	return func(c *config) error {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return invalidAddress(address)
		}
		c.registry.on, c.registry.address = true, address
		return nil
	}
}

// Schema gives the values of a topic a schema from a file: "orders=order.avsc" or "orders=order.proto:shop.Order". It is
// registered, which implies Registry, and Broker.Write encodes JSON with it. With "orders=bare:order.proto", records do not
// have the registry's framing.
func Schema(spec string) Option {
	return func(c *config) error { c.registry.flags.Values = append(c.registry.flags.Values, spec); return nil }
}

// KeySchema is Schema for keys. In place of a file it also takes short, int, long, float or double, as in "orders=long".
func KeySchema(spec string) Option {
	return func(c *config) error { c.registry.flags.Keys = append(c.registry.flags.Keys, spec); return nil }
}

// A registry has the schemas of a broker. Tests that share a broker share it, too, because clients remember the ids.
type registry struct {
	schemas *schema.Registry // nil without a registry and schemas
	server  *web.Server      // nil unless the registry is served
	url     string
}

// startRegistry loads the schemas, and serves the registry if it is needed.
func (b *Broker) startRegistry(c *registryConfig) error {
	set, err := schema.Load(c.flags, "")
	if err != nil || set == nil && !c.on {
		return err
	}
	if b.registry.schemas = schema.NewRegistry(set); !c.on && !set.NeedsRegistry() {
		return nil
	}
	address := cmp.Or(c.address, "127.0.0.1:0")
	l, err := net.Listen("tcp", address)
	if err != nil {
		return &listener.ListenError{Address: address, Registry: true, Err: err}
	}
	b.registry.url = "http://" + listener.ReachableAddr(l.Addr())
	b.registry.server = web.NewFor(b.registry.schemas, b.passwordCheck(), b.log)
	go b.serve(b.registry.server, l)
	return nil
}

// serve serves HTTP until the broker is closed.
func (b *Broker) serve(s *web.Server, l net.Listener) {
	if err := s.Serve(l); err != nil && !errors.Is(err, http.ErrServerClosed) {
		b.log.Error("HTTP listener failed", zap.Stringer("address", l.Addr()), zap.Error(err))
	}
}

func (r *registry) close(ctx context.Context) {
	if r.server != nil {
		r.server.Shutdown(ctx) //nolint:errcheck // it closes the remaining connections
	}
}

// RegistryURL returns the URL of the schema registry, such as "http://127.0.0.1:8081", or "" without the option Registry.
func (b *Broker) RegistryURL() string { return b.registry.url }
