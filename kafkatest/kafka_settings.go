package kafkatest

import (
	"slices"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// BrokerConfig sets a config of Apache Kafka for all brokers, such as "group.min.session.timeout.ms=1000" or "log.retention.ms=60000".
// "node.id=0" sets the id of the first broker. A config that has no effect in Fencepost gets a warning in the log, and a name that
// Kafka does not have is an error. BrokerConfig may be given more than once.
func BrokerConfig(setting string) Option {
	return func(c *server.Config) error {
		if err := configs.CheckSetting(setting); err != nil {
			return err
		}
		c.BrokerConfigs = append(slices.Clip(c.BrokerConfigs), setting)
		one := configs.NewStatic([]string{setting})
		for name, value := range one { // these have options of their own
			switch name {
			case "auto.create.topics.enable":
				return AutoCreate(value == "true")(c)
			case "num.partitions":
				return Partitions(int(one.Number(name)))(c)
			case "max.connections":
				return MaxConnections(int(one.Number(name)))(c)
			case "connections.max.idle.ms":
				return IdleTimeout(one.Millis(name))(c)
			case "connections.max.reauth.ms":
				c.Users.Lifetime = one.Millis(name)
			}
		}
		return nil
	}
}

// GroupConfig sets a Kafka group config for all groups, such as "share.auto.offset.reset=earliest". After "GROUP:" it applies only
// to that group, and takes precedence. A config that a client sets for its group overrides both. GroupConfig may be given more than once.
func GroupConfig(setting string) Option {
	return func(c *server.Config) error {
		p, err := configs.ParsePreset(setting)
		c.GroupConfigs = append(slices.Clip(c.GroupConfigs), p)
		return err
	}
}

// KafkaVersion serves the request versions of a release of Apache Kafka: "4.4", the default, or "3.9". Old clients
// send versions that Kafka 4 has removed, and need "3.9". Topics may then also have the configs that 3.9 accepts.
func KafkaVersion(version string) Option {
	return func(c *server.Config) (err error) {
		c.Release, err = wire.ParseRelease(version)
		return err
	}
}

// Partitioner sets the hash by which a key chooses the partition in Write, in POST /records and in the input of a sweep:
// "murmur2" as in the Java client, the default, or "crc32" as in librdkafka.
func Partitioner(hash string) Option {
	return func(c *server.Config) (err error) {
		c.Partitioner, err = client.ParsePartitioner(hash)
		return err
	}
}
