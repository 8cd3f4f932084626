package broker

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// integration/kafka compares the responses of the ACL APIs with those of Kafka.

func withAuthorizer(acls ...acl.Binding) Options {
	return Options{Configs: config.Static{"authorizer.class.name": config.StandardAuthorizer}, ACLs: acls}
}

func readACL(topic string) acl.Binding {
	return acl.Binding{
		Resource: acl.Topic(topic), Pattern: kmsg.ACLResourcePatternTypePrefixed,
		Principal: "User:app", Host: "10.0.0.1", Operation: kmsg.ACLOperationRead, Permission: kmsg.ACLPermissionTypeDeny,
	}
}

// createReadACLs returns the error of the first one.
func (c *client) createReadACLs(topics ...string) string {
	req := &kmsg.CreateACLsRequest{Version: 3}
	for _, topic := range topics {
		b := readACL(topic)
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: b.Type, ResourceName: b.Name, ResourcePatternType: b.Pattern, Principal: b.Principal, Host: b.Host, Operation: b.Operation, PermissionType: b.Permission,
		})
	}
	return codeName(c.do(req).(*kmsg.CreateACLsResponse).Results[0].ErrorCode)
}

func (c *client) deleteACLsOf(topic string) {
	c.do(&kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: &topic, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}}})
}

func wantReadACLs(t *testing.T, b *testBroker, topics ...string) {
	t.Helper()
	var all []acl.Binding
	for _, topic := range topics {
		all = append(all, readACL(topic))
	}
	want(t, "ACLs", fmt.Sprint(b.acls.All()), fmt.Sprint(all))
}

// TestFormat2WithACLs has ACLs in a snapshot and in a log.
func TestFormat2WithACLs(t *testing.T) {
	testFormat(t, "../saved/testdata/format2-acls", func(t *testing.T, path string) {
		b, c, stop := startIn(t, path, withAuthorizer(readACL("option")))
		c.createReadACLs(notUTF8, "deleted")
		want(t, "snapshot", b.snapshot(), nil)
		c.createReadACLs("later")
		c.deleteACLsOf("deleted")
		stop()
	}, func(t *testing.T, path string) {
		b, _, stop := startIn(t, path, Options{}) // without an authorizer
		want(t, "snapshot", b.snapshot(), nil)
		stop()
		b, _, _ = startIn(t, path, withAuthorizer(readACL("new option")))
		wantReadACLs(t, b, notUTF8, "later", "new option", "option")
	})
}

func TestResetACLs(t *testing.T) {
	path := t.TempDir()
	b, c, stop := startIn(t, path, withAuthorizer(readACL("option")))
	c.createReadACLs("created")
	c.deleteACLsOf("option")
	b.ResetACLs()
	wantReadACLs(t, b, "option")
	stop()
	b, _, _ = startIn(t, path, withAuthorizer())
	wantReadACLs(t, b, "option")
}

func TestACLLimit(t *testing.T) {
	b := newTestBroker(t, withAuthorizer())
	c := b.connect()
	var topics []string
	for i := range acl.MaxBindings {
		topics = append(topics, strconv.Itoa(i))
	}
	want(t, "as many as fit", c.createReadACLs(topics...), "NONE")
	want(t, "one that exists", c.createReadACLs("0"), "NONE")
	want(t, "one more", c.createReadACLs("more"), "POLICY_VIOLATION")
}
