package group

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A messageError is a Kafka error with a message of its own for the client.
type messageError struct {
	kind    *kerr.Error
	message string
}

func errorf(kind *kerr.Error, format string, args ...any) error {
	return &messageError{kind, fmt.Sprintf(format, args...)}
}

func (e *messageError) Error() string { return e.message }
func (e *messageError) Unwrap() error { return e.kind }

// Apache Kafka does not have these limits. The error is POLICY_VIOLATION because clients do not
// retry after it.
var (
	errTooManyProtocols = errorf(kerr.PolicyViolation, "too many protocols: a member may offer at most %d", maxProtocols)
	errTooManyRegexes   = errorf(kerr.PolicyViolation, "too many regular expressions: the members of a group may have at most %d different ones", maxRegexes)
	errTooManyGroups    = errorf(kerr.PolicyViolation, "too many groups: the limit is %d; delete some with fencepost groups delete", maxGroups)
	errTooManyOffsets   = errorf(kerr.PolicyViolation, "too many committed offsets: the limit for all groups together is %d; delete groups or offsets", maxOffsets)
	errTooManyBytes     = errorf(kerr.PolicyViolation, "too many bytes: members and offsets of all groups together may need at most %d; delete groups", maxBytes)
)
