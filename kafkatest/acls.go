package kafkatest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An ACL allows or denies one operation to a user.
type ACL struct {
	// User is the name from the option SASL, the subject of a client certificate such as "CN=billing", "ANONYMOUS" for clients
	// with neither, or "*" for all.
	User      string
	Operation kmsg.ACLOperation
	Resource  kmsg.ACLResourceType
	Name      string // of the resource, or "*" for all of its type. The cluster needs none.
	Prefixed  bool   // the ACL applies to all names that begin with Name
	Host      string // the client's IP address, or a range such as "10.0.0.0/8"; "" for all
	Deny      bool   // it outranks every ACL that allows the operation
}

// ACLs makes the brokers authorize each request as Kafka's standard authorizer does, beginning with these ACLs. A client
// may then do only what an ACL allows, unless it is a Superuser. Methods of Broker, such as Write, need no permission.
// ACLs may be given more than once.
func ACLs(acls ...ACL) Option {
	return func(c *server.Config) error {
		c.ACLs = true
		for _, a := range acls {
			binding := a.binding()
			if err := binding.Validate(); err != nil {
				return fmt.Errorf("invalid ACL %+v: %w", a, err)
			}
			if a.User == "" {
				return fmt.Errorf(`invalid ACL %+v: want a User, or "*" for all`, a)
			}
			if err := checkUser(a.User); err != nil {
				return err
			}
			c.Broker.ACLs = append(slices.Clip(c.Broker.ACLs), binding)
		}
		return nil
	}
}

func (a *ACL) binding() acl.Binding {
	b := acl.Binding{
		Resource: acl.Resource{Type: a.Resource, Name: a.Name}, Pattern: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:" + a.User, Host: cmp.Or(a.Host, acl.Wildcard), Operation: a.Operation, Permission: kmsg.ACLPermissionTypeAllow,
	}
	if a.Resource == acl.Cluster.Type && (a.Name == "" || a.Name == acl.Wildcard) {
		b.Resource = acl.Cluster
	}
	if a.Prefixed {
		b.Pattern = kmsg.ACLResourcePatternTypePrefixed
	}
	if a.Deny {
		b.Permission = kmsg.ACLPermissionTypeDeny
	}
	return b
}

// Superuser lets a user do everything, whatever the ACLs say. See ACL.User for the name. The option SASL gives it a password.
// Superuser may be given more than once.
func Superuser(user string) Option {
	return func(c *server.Config) error {
		if user == "" || strings.Contains(user, ";") {
			return fmt.Errorf("invalid superuser %q: want one name, such as admin", user)
		}
		c.Superusers = append(slices.Clip(c.Superusers), user)
		return checkUser(user)
	}
}

// checkUser rejects a principal in place of a name, because it would match no client.
func checkUser(user string) error {
	if name, isPrincipal := strings.CutPrefix(user, "User:"); isPrincipal {
		return fmt.Errorf("invalid user %q: want only the name, %q", user, name)
	}
	return nil
}
