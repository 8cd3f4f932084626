package acl

import "github.com/twmb/franz-go/pkg/kmsg"

// A Filter selects bindings for DescribeAcls and DeleteAcls. A field that is nil or ANY selects all.
type Filter struct {
	Type       kmsg.ACLResourceType
	Name       *string
	Pattern    kmsg.ACLResourcePatternType // MATCH selects the bindings that apply to the resource Name
	Principal  *string
	Host       *string
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
}

// Matches reports whether the filter selects a binding.
func (f *Filter) Matches(b Binding) bool {
	switch {
	case f.Type != kmsg.ACLResourceTypeAny && f.Type != b.Type:
		return false
	case f.Principal != nil && *f.Principal != b.Principal:
		return false
	case f.Host != nil && *f.Host != b.Host:
		return false
	case f.Operation != kmsg.ACLOperationAny && f.Operation != b.Operation:
		return false
	case f.Permission != kmsg.ACLPermissionTypeAny && f.Permission != b.Permission:
		return false
	}
	return f.matchesPattern(&b)
}

func (f *Filter) matchesPattern(b *Binding) bool {
	switch f.Pattern {
	case kmsg.ACLResourcePatternTypeMatch:
		return f.Name == nil || b.covers(*f.Name)
	case kmsg.ACLResourcePatternTypeAny, b.Pattern:
		return f.Name == nil || *f.Name == b.Name
	}
	return false
}
