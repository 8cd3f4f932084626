package fencepost

import (
	"fmt"
	"net"
	"strings"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/optional"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/realcluster"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// This file has the options that kafkatest lacks.

// HTTP serves the page, the HTTP API and the metrics on an address such as
// "127.0.0.1:9644". Without it there is no HTTP server.
func HTTP(address string) kafkatest.Option {
	return func(c *server.Config) error {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return server.InvalidAddress(address)
		}
		c.HTTP = optional.HTTP{Address: address, Version: Version}
		return nil
	}
}

// CommandFlags sets the flags of the command fencepost that equal the other options, for "Copy command" on the page. Leave
// out --seed and --fault, which the broker adds, and passwords. Without this option, the command has only the seed, the
// brokers, the topics and the fault rules.
func CommandFlags(flags ...string) kafkatest.Option {
	return func(c *server.Config) error { c.Flags = append([]string{}, flags...); return nil }
}

// Registry serves a schema registry with Confluent's REST API on a free port of 127.0.0.1; see Broker.RegistryURL.
func Registry() kafkatest.Option {
	return optional.ChangeRegistry(func(r *optional.Registry) { r.On = true })
}

// RegistryListen is Registry on an address such as "127.0.0.1:8081".
func RegistryListen(address string) kafkatest.Option {
	return func(c *server.Config) error {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return server.InvalidAddress(address)
		}
		return optional.ChangeRegistry(func(r *optional.Registry) { r.On, r.Address = true, address })(c)
	}
}

// Schema gives the values of a topic a schema from a file: "orders=order.avsc" or "orders=order.proto:shop.Order". It is
// registered, which implies Registry, and Broker.Write encodes JSON with it. With "orders=bare:order.proto", records do not
// have the registry's framing.
func Schema(spec string) kafkatest.Option {
	return optional.ChangeRegistry(func(r *optional.Registry) { r.Flags.Values = append(r.Flags.Values, spec) })
}

// KeySchema is Schema for keys. In place of a file it also takes short, int, long, float or double, as in "orders=long".
func KeySchema(spec string) kafkatest.Option {
	return optional.ChangeRegistry(func(r *optional.Registry) { r.Flags.Keys = append(r.Flags.Keys, spec) })
}

// Scenario reads options from a YAML file: the seed, the number of brokers, topics, fault rules, what is expected, the
// ignored topics, identities, broker and group configs, the policy for unknown producers, the Kafka version and the partitioner.
// "expect: nothing" has no effect here.
func Scenario(path string) kafkatest.Option {
	return func(c *server.Config) error {
		s, err := scenario.Read(path)
		if err != nil {
			return err
		}
		return optional.ApplyScenario(c, s)
	}
}

// Upstream passes all requests on to a real Kafka cluster instead of brokers in memory. addresses are those of some
// of its brokers, HOST:PORT,HOST:PORT. Clients connect to this process, which has a port for each broker.
//
// The files, at most one, are properties of a client that say how to connect, with fencepost's own credentials. See
// docs/gateway.md. Without addresses, those of the file apply.
//
// Only a sweep rejects changes of the topics and groups that the cluster already has. With Run or RunT, every request reaches the cluster.
func Upstream(addresses string, files ...string) kafkatest.Option {
	return func(c *server.Config) error {
		if len(files) > 1 {
			return fmt.Errorf("invalid number of properties files %d: want one, or none", len(files))
		}
		u, err := upstream.Read(strings.Join(files, ""), addresses)
		c.Upstream = realcluster.At(u)
		return err
	}
}
