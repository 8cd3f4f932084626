package kafka

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The users of a broker with ACLs, and their password.
const (
	admin    = "admin" // a superuser
	app      = "app"
	password = "secret"
)

// as switches to the connection of a user, and authenticates if it is new.
func as(user string) step {
	return prepareStep("as "+user, func(s *scriptState) error { return s.login(user) })
}

func (s *scriptState) login(user string) error {
	if s.connection = user; s.conns[user] != nil {
		return nil
	}
	for _, req := range []kmsg.Request{
		&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"},
		&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00" + user + "\x00" + password)},
	} {
		if err := s.mustAsk(req); err != nil {
			return err
		}
	}
	return nil
}

// mustAsk sends a request, and returns the first error in its response.
func (s *scriptState) mustAsk(req kmsg.Request) error {
	resp, err := s.ask(req)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(wire.FirstError(resp))
}

// parseACL reads PERMISSION OPERATION TYPE NAME [PRINCIPAL [HOST]], such as "allow read topic t". A name that ends with "..." is a
// prefix. The defaults are the user app and all hosts.
func (s *scriptState) parseACL(text string) kmsg.CreateACLsRequestCreation {
	words := strings.Fields(text)
	words = append(words, []string{"User:" + app, "*"}[len(words)-4:]...)
	permission, err1 := kmsg.ParseACLPermissionType(words[0])
	operation, err2 := kmsg.ParseACLOperation(words[1])
	kind, err3 := kmsg.ParseACLResourceType(words[2])
	if err := errors.Join(err1, err2, err3); err != nil {
		panic(err)
	}
	alias, isPrefix := strings.CutSuffix(words[3], "...")
	c := kmsg.CreateACLsRequestCreation{
		ResourceType: kind, ResourceName: s.name(alias), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: words[4], Host: words[5], Operation: operation, PermissionType: permission,
	}
	if isPrefix {
		c.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	}
	return c
}

func (s *scriptState) creatingACLs(version int16, acls []string) *kmsg.CreateACLsRequest {
	r := &kmsg.CreateACLsRequest{Version: version}
	for _, text := range acls {
		r.Creations = append(r.Creations, s.parseACL(text))
	}
	return r
}

// anyACL is the filter for all ACLs.
var anyACL = kmsg.DeleteACLsRequestFilter{
	ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
	Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
}

func describingACLs(version int16, f kmsg.DeleteACLsRequestFilter) *kmsg.DescribeACLsRequest {
	return &kmsg.DescribeACLsRequest{
		Version: version, ResourceType: f.ResourceType, ResourceName: f.ResourceName, ResourcePatternType: f.ResourcePatternType,
		Principal: f.Principal, Host: f.Host, Operation: f.Operation, PermissionType: f.PermissionType,
	}
}

// only replaces all ACLs, and goes on as the user app.
func only(acls ...string) step {
	return prepareStep("only "+strings.Join(acls, ", "), func(s *scriptState) error {
		return errors.Join(
			s.login(admin),
			s.mustAsk(&kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{anyACL}}), s.awaitACLs(0),
			s.mustAsk(s.creatingACLs(3, acls)), s.awaitACLs(len(acls)),
			s.login(app))
	})
}

// awaitACLs waits until the broker has so many ACLs, because Kafka responds when its controller has them.
func (s *scriptState) awaitACLs(want int) error {
	return s.await(fmt.Sprint(want, " ACLs"), func() (bool, error) {
		resp, err := s.ask(describingACLs(3, anyACL))
		if err != nil {
			return false, err
		}
		n := 0
		for _, r := range resp.(*kmsg.DescribeACLsResponse).Resources {
			n += len(r.ACLs)
		}
		return n == want, nil
	})
}

func awaitACLs(want int) step {
	return prepareStep(fmt.Sprint(want, " ACLs"), func(s *scriptState) error { return s.awaitACLs(want) })
}

func createACLs(version int16, acls ...string) step {
	return step{name: fmt.Sprintf("CreateAcls v%d %s", version, strings.Join(acls, ", ")), play: func(s *scriptState) (kmsg.Response, error) {
		return s.ask(s.creatingACLs(version, acls))
	}}
}

// An aclFilter selects ACLs. Its name is an alias.
type aclFilter struct {
	words  string
	change func(f *kmsg.DeleteACLsRequestFilter)
}

func (a aclFilter) resolve(s *scriptState) kmsg.DeleteACLsRequestFilter {
	f := anyACL
	a.change(&f)
	if f.ResourceName != nil {
		f.ResourceName = new(s.name(*f.ResourceName))
	}
	return f
}

var allACLs = aclFilter{"all", func(*kmsg.DeleteACLsRequestFilter) {}}

func topicACLs(pattern kmsg.ACLResourcePatternType, alias string) aclFilter {
	return aclFilter{fmt.Sprint(pattern, " ", alias), func(f *kmsg.DeleteACLsRequestFilter) {
		f.ResourceType, f.ResourcePatternType, f.ResourceName = kmsg.ACLResourceTypeTopic, pattern, &alias
	}}
}

func describeACLs(version int16, filter aclFilter) step {
	st := step{name: fmt.Sprintf("DescribeAcls v%d %s", version, filter.words), play: func(s *scriptState) (kmsg.Response, error) {
		return s.ask(describingACLs(version, filter.resolve(s)))
	}}
	return edited(st, func(r *kmsg.DescribeACLsResponse) {
		for _, resource := range r.Resources {
			sortByText(resource.ACLs)
		}
		sortByText(r.Resources)
	})
}

func deleteACLs(version int16, filters ...aclFilter) step {
	st := step{name: fmt.Sprintf("DeleteAcls v%d", version), play: func(s *scriptState) (kmsg.Response, error) {
		r := &kmsg.DeleteACLsRequest{Version: version}
		for _, f := range filters {
			r.Filters = append(r.Filters, f.resolve(s))
		}
		return s.ask(r)
	}}
	for _, f := range filters {
		st.name += " | " + f.words
	}
	return edited(st, func(r *kmsg.DeleteACLsResponse) {
		for _, result := range r.Results {
			sortByText(result.MatchingACLs)
		}
	})
}

func sortByText[E any](all []E) {
	slices.SortFunc(all, func(a, b E) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}

// operationsOn asks which operations the client may do on topics.
func operationsOn(aliases ...string) step {
	return metadataWith(12, "with operations", func(r *kmsg.MetadataRequest) { r.IncludeTopicAuthorizedOperations = true }, aliases...)
}

var authorizationErrors = []*kerr.Error{
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
}

// denialIn returns the authorization error in a response, or nil.
func denialIn(r response) *kerr.Error {
	for _, err := range authorizationErrors {
		if strings.Contains(r.String(), "\tErrorCode="+err.Message) {
			return err
		}
	}
	return nil
}

// onlyDenial reduces a response to its authorization error.
func onlyDenial(st step) step {
	ask := st.play
	st.play = func(s *scriptState) (kmsg.Response, error) {
		resp, err := ask(s)
		reduced := new(kmsg.HeartbeatResponse) // it has only an error code
		if denial := denialIn(s.describe("", resp, err)); denial != nil {
			reduced.ErrorCode = denial.Code
		}
		return reduced, err
	}
	return st
}
