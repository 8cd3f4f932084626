package server

import (
	"errors"
	"fmt"
	"strings"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
)

// finishSecurity combines the options for ACLs and SASL with the broker configs for them.
func (c *Config) finishSecurity() error {
	if c.Upstream != nil && c.ACLs {
		return errors.New("a real cluster has its own ACLs: remove the option ACLs")
	}
	static := c.Broker.Configs
	if c.ACLs && !static.HasAuthorizer() {
		static["authorizer.class.name"] = configs.StandardAuthorizer
	}
	for _, user := range c.Superusers {
		static.AddSuperuser("User:" + user)
	}
	mechanisms, isSet := static.Mechanisms()
	if !isSet {
		return nil
	}
	c.Users.Enable(mechanisms)
	if c.SASL && len(c.Users.Mechanisms()) == 0 {
		return fmt.Errorf("no client can authenticate with sasl.enabled.mechanisms=%s: add one of %s", strings.Join(mechanisms, ","), strings.Join(sasl.Mechanisms(), ", "))
	}
	return nil
}
