package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/broker/authorize"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// Authorized returns the handler for the requests of clients: the broker, behind the check of its ACLs. Handle checks nothing.
func (b *Broker) Authorized() wire.Handler {
	configs := b.options.Configs
	return &authorize.Handler{Broker: b, Authorizer: acl.Authorizer{Store: &b.acls, Superusers: configs.Superusers(), AllowIfNoACL: configs.AllowsIfNoACL()}}
}

// ResetACLs removes the changes of clients, so that the broker has the ACLs of its options.
func (b *Broker) ResetACLs() { b.acls.Replace(b.options.ACLs) }

// WouldCreate implements authorize.Broker.
func (b *Broker) WouldCreate(topic string) bool {
	return b.options.AutoCreate && b.topicByName(topic) == nil
}

type denial struct {
	principal string
	op        kmsg.ACLOperation
	resource  acl.Resource
}

// LogDenial warns once for each permission that a principal lacks, because the error does not say which ACL is missing.
func (b *Broker) LogDenial(c acl.Client, op kmsg.ACLOperation, r acl.Resource) {
	if b.denials.add(denial{c.Principal, op, r}) {
		b.options.Log.Warn("the ACLs deny a request", zap.String("principal", c.Principal), zap.Stringer("host", c.Address),
			zap.Stringer("operation", op), zap.Stringer("resource", r.Type), zap.String("name", r.Name))
	}
}
