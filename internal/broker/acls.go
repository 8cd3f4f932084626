package broker

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeAcls, CreateAcls and DeleteAcls, versions 1 to 3.
//
// Behavior:
//   - Without authorizer.class.name they fail with SECURITY_DISABLED, and every client may do everything.
//   - Creating an ACL that exists is no error. An ACL that two filters of a request match is listed for both.
//
// Differences from Apache Kafka:
//   - A change applies to all brokers when the response is sent.
//   - An ACL with the type, pattern, operation or permission UNKNOWN or ANY gets INVALID_REQUEST, and a filter with UNKNOWN
//     matches nothing. Kafka fails the whole request.
//   - There are at most acl.MaxBindings ACLs.

// maxListedACLs limits the response to DeleteAcls, because a small request can have many filters that match all ACLs.
const maxListedACLs = 10 * acl.MaxBindings

const noAuthorizer = "No Authorizer is configured."

func (b *Broker) describeACLs(r *kmsg.DescribeACLsRequest) kmsg.Response {
	if !b.options.Configs.HasAuthorizer() {
		return wire.ErrorResponse(r, kerr.SecurityDisabled.Code, "No Authorizer is configured on the broker")
	}
	resp := r.ResponseKind().(*kmsg.DescribeACLsResponse)
	resp.ErrorMessage = new("") // as in Kafka
	filter := acl.Filter{
		Type: r.ResourceType, Name: r.ResourceName, Pattern: r.ResourcePatternType,
		Principal: r.Principal, Host: r.Host, Operation: r.Operation, Permission: r.PermissionType,
	}
	var previous acl.Binding
	for _, a := range lists.Filter(b.acls.All(), filter.Matches) {
		if a.Resource != previous.Resource || a.Pattern != previous.Pattern {
			resp.Resources = append(resp.Resources, kmsg.DescribeACLsResponseResource{ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern})
		}
		last := &resp.Resources[len(resp.Resources)-1]
		last.ACLs = append(last.ACLs, kmsg.DescribeACLsResponseResourceACL{Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission})
		previous = a
	}
	return resp
}

func (b *Broker) createACLs(r *kmsg.CreateACLsRequest) kmsg.Response {
	if !b.options.Configs.HasAuthorizer() {
		return wire.ErrorResponse(r, kerr.SecurityDisabled.Code, noAuthorizer)
	}
	resp := r.ResponseKind().(*kmsg.CreateACLsResponse)
	var valid []acl.Binding
	for _, c := range r.Creations {
		binding := acl.Binding{
			Resource: acl.Resource{Type: c.ResourceType, Name: c.ResourceName}, Pattern: c.ResourcePatternType,
			Principal: c.Principal, Host: c.Host, Operation: c.Operation, Permission: c.PermissionType,
		}
		result := kmsg.CreateACLsResponseResult{ErrorMessage: new("")}
		if err := binding.Validate(); err != nil {
			result.ErrorCode, result.ErrorMessage = kerr.InvalidRequest.Code, new(err.Error())
		} else {
			valid = append(valid, binding)
		}
		resp.Results = append(resp.Results, result)
	}
	if err := b.acls.Create(valid); err != nil {
		return wire.ErrorResponse(r, kerr.PolicyViolation.Code, err.Error())
	}
	return resp
}

func (b *Broker) deleteACLs(r *kmsg.DeleteACLsRequest) kmsg.Response {
	if !b.options.Configs.HasAuthorizer() {
		return wire.ErrorResponse(r, kerr.SecurityDisabled.Code, noAuthorizer)
	}
	if len(r.Filters) > acl.MaxBindings {
		return wire.ErrorResponse(r, kerr.PolicyViolation.Code, "The request has too many filters.")
	}
	var filters []acl.Filter
	for _, f := range r.Filters {
		filters = append(filters, acl.Filter{
			Type: f.ResourceType, Name: f.ResourceName, Pattern: f.ResourcePatternType,
			Principal: f.Principal, Host: f.Host, Operation: f.Operation, Permission: f.PermissionType,
		})
	}
	deleted := b.acls.Delete(func(a acl.Binding) bool {
		return slices.ContainsFunc(filters, func(f acl.Filter) bool { return f.Matches(a) })
	})
	resp, listed := r.ResponseKind().(*kmsg.DeleteACLsResponse), 0
	for _, f := range filters {
		var result kmsg.DeleteACLsResponseResult
		if listed < maxListedACLs {
			result.MatchingACLs = describeDeleted(lists.Filter(deleted, f.Matches))
		}
		listed += len(result.MatchingACLs)
		resp.Results = append(resp.Results, result)
	}
	return resp
}

func describeDeleted(deleted []acl.Binding) (all []kmsg.DeleteACLsResponseResultMatchingACL) {
	for _, a := range deleted {
		all = append(all, kmsg.DeleteACLsResponseResultMatchingACL{
			ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern,
			Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
		})
	}
	return all
}
