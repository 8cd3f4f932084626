package broker

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file saves and restores the ACLs. A start without an authorizer keeps them, and does not apply them.

func aclsChange(created, deleted []acl.Binding) saved.Change {
	return saved.Change{ACLs: &saved.ACLs{Created: toSavedACLs(created), Deleted: toSavedACLs(deleted)}}
}

// restoreACLs applies a change to a set. The store gets the set at the end.
func (r *restorer) restoreACLs(change *saved.ACLs) {
	for _, a := range change.Deleted {
		delete(r.acls, fromSavedACL(a))
	}
	for _, a := range change.Created {
		r.acls[fromSavedACL(a)] = true
	}
}

// resumeACLs gives the store the restored ACLs. It adds and saves those of the options that the folder lacks.
func (r *restorer) resumeACLs() {
	var restored []acl.Binding
	for binding := range r.acls {
		restored = append(restored, binding)
	}
	store := &r.b.acls
	store.Replace(restored)
	store.OnChange = func(created, deleted []acl.Binding) {
		r.b.saver.save(func() saved.Change { return aclsChange(created, deleted) })
	}
	store.Replace(slices.Concat(restored, r.b.options.ACLs))
}

func toSavedACLs(bindings []acl.Binding) (all []saved.ACL) {
	for _, b := range bindings {
		all = append(all, saved.ACL{
			ResourceType: int8(b.Type), Name: saved.Text(b.Name), PatternType: int8(b.Pattern),
			Principal: saved.Text(b.Principal), Host: saved.Text(b.Host), Operation: int8(b.Operation), Permission: int8(b.Permission),
		})
	}
	return all
}

func fromSavedACL(a saved.ACL) acl.Binding {
	return acl.Binding{
		Resource: acl.Resource{Type: kmsg.ACLResourceType(a.ResourceType), Name: string(a.Name)}, Pattern: kmsg.ACLResourcePatternType(a.PatternType),
		Principal: string(a.Principal), Host: string(a.Host), Operation: kmsg.ACLOperation(a.Operation), Permission: kmsg.ACLPermissionType(a.Permission),
	}
}
