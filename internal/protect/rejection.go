package protect

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A Kind is a kind of resource, as messages name it.
type Kind string

// The kinds of resources.
const (
	Topic           Kind = "topic"
	Group           Kind = "group"
	TransactionalID Kind = "transactional id"
	WholeCluster    Kind = "cluster" // its name is that of the API that would change it, such as CreateAcls
)

// A Resource is something that a request can change.
type Resource struct {
	Kind Kind
	Name string
}

// A Rejection is the error for a change that was not sent to the cluster.
type Rejection struct {
	Resource
	Doubt error // why it is not known whether the resource is new; nil if it is known to be old
}

// Problem says what was rejected, without advice.
func (r *Rejection) Problem() string {
	if r.Kind == WholeCluster {
		return fmt.Sprintf("the request %s was rejected, because it may change the whole real cluster", r.Name)
	}
	why := "the real cluster had it before this test"
	if r.Doubt != nil {
		why = "Fencepost cannot tell whether the real cluster had it before this test: " + text.Printable(r.Doubt.Error())
	}
	return fmt.Sprintf("a change of the %s %q was rejected, because %s", r.Kind, r.Name, why)
}

func (r *Rejection) Error() string {
	flag := "--may-change " + text.Printable(text.ShellWord(r.Name))
	if r.Kind == WholeCluster {
		return fmt.Sprintf("%s\nmake that change once, before the test; or let each run make it, with %s", r.Problem(), flag)
	}
	return fmt.Sprintf("%s\ngive each run its own %s: add the variable FENCEPOST_RUN to the name in the program, and {run} in flags; or let the runs change the real one, with %s",
		r.Problem(), r.Kind, flag)
}

// Code returns the error with which Kafka rejects a user without the right. Clients do not retry after it.
func (r *Rejection) Code() int16 {
	switch r.Kind {
	case Topic:
		return kerr.TopicAuthorizationFailed.Code
	case Group:
		return kerr.GroupAuthorizationFailed.Code
	case TransactionalID:
		return kerr.TransactionalIDAuthorizationFailed.Code
	default:
		return kerr.ClusterAuthorizationFailed.Code
	}
}
