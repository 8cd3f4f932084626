package fencepost

import (
	"slices"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
)

// BrokerConfig sets a config of Apache Kafka for all brokers, such as "group.min.session.timeout.ms=1000" or "log.retention.ms=60000".
// "node.id=0" sets the id of the first broker. A config that has no effect in Fencepost gets a warning in the log, and a name that
// Kafka does not have is an error. BrokerConfig may be given more than once.
func BrokerConfig(setting string) Option {
	return func(c *config) error {
		if err := configs.CheckSetting(setting); err != nil {
			return err
		}
		c.brokerConfigs = append(slices.Clip(c.brokerConfigs), setting)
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
				c.users.Lifetime = one.Millis(name)
			}
		}
		return nil
	}
}
