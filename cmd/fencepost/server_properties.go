package main

import (
	"errors"
	"fmt"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
	"go.uber.org/zap"
)

// propertyOptions returns the options for --server-property. hasAddress says that they choose where the brokers listen.
func (f *rootFlags) propertyOptions(cmd *cobra.Command, log *zap.Logger) (o []kafkatest.Option, hasAddress bool, _ error) {
	if len(f.serverProperties) == 0 {
		return nil, false, nil
	}
	if cmd.ArgsLenAtDash() >= 0 {
		return nil, false, errors.New("--server-property is for a broker without a program: use --broker-config and --listen")
	}
	p, err := configs.ParseServerProperties(f.serverProperties)
	if err != nil {
		return nil, false, err
	}
	for _, name := range p.Unknown {
		log.Warn(fmt.Sprintf("%.200q is no broker config of Kafka, and has no effect", name))
	}
	o = append(o, func(c *server.Config) error { c.Broker.InitialRebalanceDelay = p.InitialDelay; return nil })
	for _, setting := range p.Effective {
		o = append(o, kafkatest.BrokerConfig(setting))
	}
	for _, address := range p.Listen {
		o = append(o, kafkatest.Listen(address))
	}
	if len(p.Ports) > 0 {
		o = append(o, func(c *server.Config) error { c.AddListener(&listener.Custom{Ports: p.Ports}); return nil })
	}
	return o, len(p.Listen)+len(p.Ports) > 0, nil
}
