package fencepost

import (
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// KafkaVersion serves the request versions of a release of Apache Kafka: "4.4", the default, or "3.9". Old clients
// send versions that Kafka 4 has removed, and need "3.9". Topics may then also have the configs that 3.9 accepts.
func KafkaVersion(version string) Option {
	return func(c *config) (err error) {
		c.release, err = wire.ParseRelease(version)
		return err
	}
}

// Partitioner sets the hash by which a key chooses the partition in Write, in POST /records and in the input of a sweep:
// "murmur2" as in the Java client, the default, or "crc32" as in librdkafka.
func Partitioner(hash string) Option {
	return func(c *config) (err error) {
		c.partitioner, err = client.ParsePartitioner(hash)
		return err
	}
}

// suitClients applies KafkaVersion and Partitioner.
func (b *Broker) suitClients(c *config) {
	b.server.SetRelease(c.release)
	if memory, err := b.backend.Memory("a topic config"); err == nil {
		memory.AcceptKafka39(c.release == wire.Kafka39 || b.config.release == wire.Kafka39) // topics may outlive a test
	}
	b.inside.SetPartitioner(c.partitioner)
}
