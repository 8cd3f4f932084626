// Package authorize checks each request against the ACLs before the broker handles it, as Apache Kafka does.
//
// It rejects a request or the part of it that lacks a permission, and removes from listings what the client may not see. Package
// acl decides on one permission, and package wire has the shapes of the errors. A broker without an authorizer has no Handler.
package authorize

import (
	"context"
	"net/netip"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Broker serves the requests that are allowed.
type Broker interface {
	wire.Handler
	TopicName(id [16]byte) string
	// WouldCreate reports whether a Metadata request that allows it would try to create a topic.
	WouldCreate(topic string) bool
	// LogDenial is called for a permission whose lack fails a request.
	LogDenial(acl.Client, kmsg.ACLOperation, acl.Resource)
}

// A Handler is directly before the broker, so fault rules and the journal see its errors as those of the broker.
type Handler struct {
	Authorizer acl.Authorizer
	Broker     Broker
}

// Handle implements wire.Handler.
func (h *Handler) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if req.Mode == wire.Internal {
		return h.Broker.Handle(ctx, req)
	}
	client := acl.Client{Principal: "User:" + req.Conn.User(), Address: addressOf(req.Conn)}
	if h.Authorizer.IsSuperuser(client) {
		return h.Broker.Handle(ctx, req)
	}
	c := &call{Handler: h, ctx: ctx, client: client}
	restricted := *req
	restricted.Access = c
	return c.authorize(&restricted)
}

// addressOf returns the client's address. A connection in memory counts as one on loopback.
func addressOf(c *wire.Conn) netip.Addr {
	if remote, err := netip.ParseAddrPort(c.Remote); err == nil {
		return remote.Addr().Unmap()
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// A call is one request of a client that is no superuser.
type call struct {
	*Handler
	ctx    context.Context
	client acl.Client
}

// A serveFunc handles the part of a request that has passed a check.
type serveFunc = func(*wire.Request) wire.Reply

// Short names for the operations.
const (
	read            = kmsg.ACLOperationRead
	write           = kmsg.ACLOperationWrite
	create          = kmsg.ACLOperationCreate
	remove          = kmsg.ACLOperationDelete
	alter           = kmsg.ACLOperationAlter
	describe        = kmsg.ACLOperationDescribe
	clusterAction   = kmsg.ACLOperationClusterAction
	describeConfigs = kmsg.ACLOperationDescribeConfigs
	alterConfigs    = kmsg.ACLOperationAlterConfigs
	idempotentWrite = kmsg.ACLOperationIdempotentWrite
)

// authorize checks the permissions for the request as a whole, then those for its entries, and then those for its topics.
func (c *call) authorize(req *wire.Request) wire.Reply {
	if missing, ok := c.firstMissing(req.Body); ok {
		return c.reject(req, missing)
	}
	return c.checkEntries(req, c.checkTopics)
}

// serve passes what is left of the request to the broker.
func (c *call) serve(req *wire.Request) wire.Reply {
	reply := c.Broker.Handle(c.ctx, req)
	c.hide(req.Body, reply.Response)
	return reply
}

// may reports whether the client has a permission.
func (c *call) may(op kmsg.ACLOperation, r acl.Resource) bool {
	return c.Authorizer.Allows(c.client, op, r)
}

// lacks is the opposite of may, for a permission that the request needs. It logs the denial.
func (c *call) lacks(op kmsg.ACLOperation, r acl.Resource) bool {
	if c.may(op, r) {
		return false
	}
	c.Broker.LogDenial(c.client, op, r)
	return true
}

// MayUse implements wire.Access.
func (c *call) MayUse(op kmsg.ACLOperation, topic string) bool {
	switch op {
	case describe: // the broker asks for it to filter lists, which is no denial
		return c.may(op, acl.Topic(topic))
	case create, remove:
		return c.may(op, acl.Cluster) || !c.lacks(op, acl.Topic(topic))
	}
	return !c.lacks(op, acl.Topic(topic))
}
