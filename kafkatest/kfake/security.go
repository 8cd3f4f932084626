package kfake

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// security has the options for authentication and authorization.
type security struct {
	sasl, acls bool
	users      []user
}

// A user has a password for one mechanism.
type user struct {
	mechanism, name, password string
	isSuper                   bool
	acls                      []ACL
}

// An ACL allows or denies one operation to the user of the option User.
type ACL struct {
	Principal string // as in kfake, the option User replaces it with its user
	Resource  kmsg.ACLResourceType
	Name      string                      // of the resource, or "*" for all of its type
	Pattern   kmsg.ACLResourcePatternType // literal or prefixed
	Operation kmsg.ACLOperation
	Allow     bool   // false denies the operation, whatever other ACLs allow
	Host      string // the client's IP address; "" and "*" are all
}

// EnableSASL makes clients authenticate. Without the options Superuser and User, there is the superuser "admin" with the password
// "admin" for SCRAM-SHA-256.
func EnableSASL() Opt { return func(s *settings) { s.security.sasl = true } }

// EnableACLs lets a client do only what an ACL allows, unless it is a superuser. See [kafkatest.ACLs].
func EnableACLs() Opt { return func(s *settings) { s.security.acls = true } }

// Superuser adds a user to whom no ACL applies, for one mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.
func Superuser(mechanism, name, password string) Opt {
	return addUser(user{mechanism: mechanism, name: name, password: password, isSuper: true})
}

// User adds a user for one mechanism, see Superuser. With EnableACLs, the cluster begins with its ACLs.
func User(mechanism, name, password string, acls ...ACL) Opt {
	return addUser(user{mechanism: mechanism, name: name, password: password, acls: acls})
}

func addUser(u user) Opt { return func(s *settings) { s.security.users = append(s.security.users, u) } }

// options returns the options for kafkatest.Run.
func (s *security) options() (all []kafkatest.Option) {
	users := s.users
	if s.sasl && len(users) == 0 {
		users = []user{{mechanism: "SCRAM-SHA-256", name: "admin", password: "admin", isSuper: true}}
	}
	if s.sasl {
		all = append(all, func(c *server.Config) error { c.SASL = true; return nil })
	}
	if s.acls {
		all = append(all, kafkatest.ACLs())
	}
	for _, u := range users {
		all = append(all, func(c *server.Config) error { return c.Users.SetFor(u.mechanism, u.name, u.password) })
		if s.acls {
			all = append(all, u.permissions()...)
		}
	}
	return all
}

func (u *user) permissions() (all []kafkatest.Option) {
	if u.isSuper {
		all = append(all, kafkatest.Superuser(u.name))
	}
	for _, a := range u.acls {
		isPrefixed := a.Pattern == kmsg.ACLResourcePatternTypePrefixed
		if !isPrefixed && a.Pattern != kmsg.ACLResourcePatternTypeLiteral {
			return []kafkatest.Option{failing(fmt.Errorf("invalid ACL %+v: want a Pattern that is literal or prefixed", a))}
		}
		all = append(all, kafkatest.ACLs(kafkatest.ACL{
			User: u.name, Operation: a.Operation, Resource: a.Resource, Name: a.Name, Prefixed: isPrefixed, Host: a.Host, Deny: !a.Allow,
		}))
	}
	return all
}
