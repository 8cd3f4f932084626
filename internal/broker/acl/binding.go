// Package acl stores access control lists, and decides by them as Apache Kafka's StandardAuthorizer does.
//
// It knows no requests. Package authorize knows which permissions a request needs.
package acl

//lint:file-ignore ST1005 The error texts are those of Apache Kafka.

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Wildcard stands for every resource of a type, and for every host.
const Wildcard = "*"

// A Resource is a topic, a group, a transactional id, or the cluster.
type Resource struct {
	Type kmsg.ACLResourceType
	Name string
}

// Cluster is the only resource of its type.
var Cluster = Resource{kmsg.ACLResourceTypeCluster, "kafka-cluster"}

// Topic returns the resource of a topic.
func Topic(name string) Resource { return Resource{kmsg.ACLResourceTypeTopic, name} }

// Group returns the resource of a group.
func Group(id string) Resource { return Resource{kmsg.ACLResourceTypeGroup, id} }

// Transaction returns the resource of a transactional id.
func Transaction(id string) Resource { return Resource{kmsg.ACLResourceTypeTransactionalId, id} }

// A Binding is one ACL. It allows or denies an operation on the resources of a pattern to a principal at a host.
type Binding struct {
	Resource
	Pattern    kmsg.ACLResourcePatternType // literal or prefixed
	Principal  string                      // such as User:alice, or User:* for all
	Host       string                      // an IP address, a range such as 10.0.0.0/8, or Wildcard
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
}

const (
	// maxText limits the memory of a binding. It applies to the name, the principal and the host.
	maxText = 1000
	// lastOperation is TWO_PHASE_COMMIT.
	lastOperation = 15
)

// Validate returns why Kafka would not create the binding, or nil.
func (b *Binding) Validate() error {
	switch {
	case b.Type == Cluster.Type && b.Name != Cluster.Name:
		return errors.New("The only valid name for the CLUSTER resource is " + Cluster.Name)
	case b.Name == "":
		return errors.New("Invalid empty resource name")
	case b.Type < kmsg.ACLResourceTypeTopic || b.Type > kmsg.ACLResourceTypeUser:
		return fmt.Errorf("Invalid resourceType %v", b.Type)
	case b.Pattern != kmsg.ACLResourcePatternTypeLiteral && b.Pattern != kmsg.ACLResourcePatternTypePrefixed:
		return fmt.Errorf("Invalid patternType %v", b.Pattern)
	case b.Operation < kmsg.ACLOperationAll || b.Operation > lastOperation:
		return fmt.Errorf("Invalid operation %v", b.Operation)
	case b.Permission != kmsg.ACLPermissionTypeAllow && b.Permission != kmsg.ACLPermissionTypeDeny:
		return fmt.Errorf("Invalid permissionType %v", b.Permission)
	case max(len(b.Name), len(b.Principal), len(b.Host)) > maxText:
		return fmt.Errorf("The resource name, the principal or the host has more than %d bytes", maxText)
	case !strings.Contains(b.Principal, ":"):
		return fmt.Errorf("Could not parse principal from `%s` (no colon is present separating the principal type from the principal name)", b.Principal)
	}
	return validateHost(b.Host)
}

func validateHost(host string) error {
	if host == "" {
		return errors.New("Host pattern cannot be null or empty")
	}
	if _, err := netip.ParsePrefix(host); err != nil && strings.Contains(host, "/") {
		return fmt.Errorf("Invalid CIDR notation '%s': Could not parse [%s]", host, host)
	}
	return nil
}

// covers reports whether the pattern of the binding includes the resource with this name.
func (b *Binding) covers(name string) bool {
	if b.Pattern == kmsg.ACLResourcePatternTypePrefixed {
		return strings.HasPrefix(name, b.Name)
	}
	return b.Name == name || b.Name == Wildcard
}

// compare orders bindings so that those of one pattern are together.
func compare(a, b Binding) int {
	return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Principal, b.Principal),
		cmp.Compare(a.Host, b.Host), cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Permission, b.Permission))
}
