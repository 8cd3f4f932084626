package acl

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// An Authorizer decides what clients may do.
type Authorizer struct {
	Store      *Store
	Superusers []string // principals, as in super.users
	// AllowIfNoACL allows everything on a resource to which no binding applies (allow.everyone.if.no.acl.found).
	AllowIfNoACL bool
}

// A Client is the sender of a request.
type Client struct {
	Principal string // such as User:alice
	Address   netip.Addr
}

// anyUser is the principal of a binding for all clients.
const anyUser = "User:*"

// IsSuperuser reports whether a client may do everything.
func (a *Authorizer) IsSuperuser(c Client) bool { return slices.Contains(a.Superusers, c.Principal) }

// Allows reports whether a client may do an operation on a resource. A binding that denies it outranks all that allow it.
func (a *Authorizer) Allows(c Client, op kmsg.ACLOperation, r Resource) bool {
	if a.IsSuperuser(c) {
		return true
	}
	hasBindings, isAllowed := false, false
	for b := range a.Store.covering(r) {
		hasBindings = true
		if !b.isFor(c) {
			continue
		}
		if b.denies(op) {
			return false
		}
		isAllowed = isAllowed || b.allows(op)
	}
	return isAllowed || !hasBindings && a.AllowIfNoACL
}

// AllowsOnSomeTopic reports whether there may be a topic on which a client may do an operation.
func (a *Authorizer) AllowsOnSomeTopic(c Client, op kmsg.ACLOperation) bool {
	if a.Allows(c, op, Topic(unnamedTopic)) {
		return true
	}
	for _, b := range a.Store.All() {
		if b.Type != kmsg.ACLResourceTypeTopic || !b.isFor(c) || !b.allows(op) {
			continue
		}
		example := b.Name
		if b.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			example += unnamedTopic
		}
		if a.Allows(c, op, Topic(example)) {
			return true
		}
	}
	return false
}

// unnamedTopic is not a valid name, so no binding is meant for it in particular.
const unnamedTopic = "\x00"

func (b *Binding) isFor(c Client) bool {
	return (b.Principal == c.Principal || b.Principal == anyUser) && matchesHost(b.Host, c.Address)
}

func matchesHost(host string, address netip.Addr) bool {
	if host == Wildcard {
		return true
	}
	if prefix, err := netip.ParsePrefix(host); err == nil {
		return prefix.Contains(address)
	}
	return host == javaText(address)
}

// javaText writes an address as Java does. Kafka compares texts, so a binding for ::1 matches nothing: it needs 0:0:0:0:0:0:0:1.
func javaText(address netip.Addr) string {
	if address.Is4() {
		return address.String()
	}
	var groups []string
	for pair := range slices.Chunk(address.AsSlice(), 2) {
		groups = append(groups, fmt.Sprintf("%x", int(pair[0])<<8|int(pair[1])))
	}
	return strings.Join(groups, ":")
}

func (b *Binding) names(op kmsg.ACLOperation) bool {
	return b.Operation == op || b.Operation == kmsg.ACLOperationAll
}

func (b *Binding) denies(op kmsg.ACLOperation) bool {
	return b.Permission == kmsg.ACLPermissionTypeDeny && b.names(op)
}

func (b *Binding) allows(op kmsg.ACLOperation) bool {
	return b.Permission == kmsg.ACLPermissionTypeAllow && (b.names(op) || slices.Contains(impliedBy[op], b.Operation))
}

// impliedBy has the operations that also allow another one. A denial implies nothing.
var impliedBy = map[kmsg.ACLOperation][]kmsg.ACLOperation{
	kmsg.ACLOperationDescribe:        {kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDelete, kmsg.ACLOperationAlter},
	kmsg.ACLOperationDescribeConfigs: {kmsg.ACLOperationAlterConfigs},
}
