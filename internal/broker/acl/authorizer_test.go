package acl

import (
	"net/netip"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// integration/kafka compares most decisions with Kafka's. These need another broker or another client.

func allowRead(topic, principal, host string) Binding {
	return Binding{Topic(topic), kmsg.ACLResourcePatternTypeLiteral, principal, host, kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow}
}

func TestAllowIfNoACL(t *testing.T) {
	a := Authorizer{Store: new(Store), AllowIfNoACL: true}
	app := Client{Principal: "User:app"}
	a.Store.Replace([]Binding{allowRead("taken", "User:other", Wildcard)})
	if !a.Allows(app, kmsg.ACLOperationWrite, Topic("free")) || !a.AllowsOnSomeTopic(app, kmsg.ACLOperationWrite) {
		t.Error("a topic without an ACL is denied")
	}
	if a.Allows(app, kmsg.ACLOperationWrite, Topic("taken")) {
		t.Error("a topic with an ACL for another user and operation is allowed")
	}
	a.Store.Replace([]Binding{allowRead(Wildcard, "User:other", Wildcard)})
	if a.Allows(app, kmsg.ACLOperationWrite, Topic("free")) {
		t.Error("a topic is allowed, although an ACL applies to all topics")
	}
	if !a.Allows(app, kmsg.ACLOperationRead, Group("free")) {
		t.Error("a group is denied because of an ACL for topics")
	}
}

func TestIPv6Host(t *testing.T) {
	app := Client{Principal: "User:app", Address: netip.IPv6Loopback()}
	for host, want := range map[string]bool{"0:0:0:0:0:0:0:1": true, "::/64": true, "::1": false, "127.0.0.1": false, "0.0.0.0/0": false} {
		a := Authorizer{Store: new(Store)}
		a.Store.Replace([]Binding{allowRead("t", app.Principal, host)})
		if got := a.Allows(app, kmsg.ACLOperationRead, Topic("t")); got != want {
			t.Errorf("host %s: allowed is %v, want %v", host, got, want)
		}
	}
}
