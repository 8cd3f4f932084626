package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An Access is what the ACLs allow to the sender of a request. The broker asks it about the topics that a request reaches
// without their names, such as those of a regular expression or of a share session.
type Access interface {
	MayUse(op kmsg.ACLOperation, topic string) bool
}

// TopicDenied is Kafka's message for TOPIC_AUTHORIZATION_FAILED.
const TopicDenied = "Topic authorization failed."

// MayUse reports whether the client may do an operation on a topic.
func (r *Request) MayUse(op kmsg.ACLOperation, topic string) bool {
	return r.Access == nil || r.Access.MayUse(op, topic)
}

var denials = codesOfErrors(kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed)

// IsDenial reports whether an error means that the client lacks a permission.
func IsDenial(code int16) bool { return slices.Contains(denials, code) }
