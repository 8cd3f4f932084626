package kafka

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A scriptState belongs to one script that is played on one broker. Each has its own prefix
// for the names of topics, groups and transactional IDs, so that scripts can run at the
// same time.
type scriptState struct {
	address string
	prefix  string    // of names on the broker
	base    time.Time // for the timestamps of records

	conns      map[string]*conn // by name; the default is ""
	connection string
	producers  map[string]identity
	topics     map[string][16]byte // IDs by name
	sessions   map[string]*session // by name
	members    map[string]member   // by name
	last       kmsg.Response

	sendOnly    bool                      // do not read the next response
	pending     map[string]pendingRequest // by connection
	pendingName string                    // the request whose response was read last, if it was pending
}

// An identity is a producer ID with its epoch.
type identity struct {
	id    int64
	epoch int16
}

// baseAge is how far the timestamps of records are in the past, so that they differ from
// the time at which the broker appends them.
const baseAge = 5 * time.Hour

func newScriptState(address string) *scriptState {
	return &scriptState{
		address: address, prefix: fmt.Sprintf("k%07x-", rand.Uint32N(1<<28)), base: time.Now().Add(-baseAge).Truncate(time.Millisecond),
		conns: map[string]*conn{}, producers: map[string]identity{}, topics: map[string][16]byte{}, sessions: map[string]*session{},
		members: map[string]member{}, pending: map[string]pendingRequest{},
	}
}

// conn returns the current connection. It opens a new one if the last one was closed.
func (s *scriptState) conn() (*conn, error) {
	if c := s.conns[s.connection]; c != nil {
		return c, nil
	}
	c, err := dial(s.address)
	if err != nil {
		return nil, err
	}
	s.conns[s.connection] = c
	return c, nil
}

// closeConnection closes the current connection.
func (s *scriptState) closeConnection() {
	if c := s.conns[s.connection]; c != nil {
		c.Close()
		delete(s.conns, s.connection)
	}
}

// end closes all connections and deletes the topics.
func (s *scriptState) end() {
	s.connection = "end"
	r := kmsg.NewPtrDeleteTopicsRequest()
	r.Version, r.TimeoutMillis = 5, 10_000
	for _, alias := range slices.Sorted(maps.Keys(s.topics)) {
		r.TopicNames = append(r.TopicNames, s.name(alias))
	}
	if len(r.TopicNames) > 0 {
		s.ask(r) // it may have been deleted
	}
	for _, c := range s.conns {
		c.Close()
	}
}

// ask sends a request without changes.
func (s *scriptState) ask(req kmsg.Request) (kmsg.Response, error) {
	c, err := s.conn()
	if err != nil {
		return nil, err
	}
	name := clientID
	resp, err := c.ask(req, requestHeader{client: &name}, responseTimeout)
	if err != nil {
		s.closeConnection()
	}
	return resp, err
}

// verbatimPrefix marks a name that is sent without the script's prefix.
const verbatimPrefix = "="

// emptyName is an empty name of a topic, group or transactional ID.
const emptyName = verbatimPrefix

// name returns the name on the broker of a topic, group or transactional ID.
func (s *scriptState) name(alias string) string {
	if plain, ok := strings.CutPrefix(alias, verbatimPrefix); ok {
		return plain
	}
	return s.prefix + alias
}

// hidePrefix removes the script's prefix and generated member IDs from a text.
func (s *scriptState) hidePrefix(text string) string {
	for name, m := range s.members {
		if m.generated() {
			text = strings.ReplaceAll(text, m.id, "("+name+")")
		}
	}
	return strings.ReplaceAll(text, s.prefix, "")
}

// idOf returns a placeholder for the ID of a topic. It is replaced when the request is
// sent.
func idOf(alias string) (id [16]byte) {
	sum := sha256.Sum256([]byte(alias))
	copy(id[:], sum[:])
	id[6] = id[6]&0x0f | 0x40
	return id
}

// madeUpID is an ID that no topic has.
var madeUpID = idOf("(made up)")

func (s *scriptState) id(placeholder [16]byte) [16]byte {
	for alias, id := range s.topics {
		if idOf(alias) == placeholder {
			return id
		}
	}
	return placeholder
}

// resolveNames replaces names and IDs of the script by those on the broker.
func (s *scriptState) resolveNames(req kmsg.Request) {
	s.resolveValue(reflect.ValueOf(req).Elem(), "")
}

func (s *scriptState) resolveValue(v reflect.Value, field string) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				s.resolveValue(v.Field(i), s.fieldName(v, i))
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			s.resolveValue(v.Index(i), field)
		}
	case reflect.Pointer:
		if v.IsNil() {
			return
		}
		if namedFields[field] { // others may hold the same pointer
			p := reflect.New(v.Type().Elem())
			p.Elem().Set(v.Elem())
			v.Set(p)
		}
		s.resolveValue(v.Elem(), field)
	case reflect.String:
		if namedFields[field] {
			v.SetString(s.name(v.String()))
		}
	case reflect.Array:
		if id, ok := v.Interface().([16]byte); ok && id != [16]byte{} {
			v.Set(reflect.ValueOf(s.id(id)))
		}
	}
}

// namedFields are the request fields that have names of the script.
var namedFields = map[string]bool{
	"Topic": true, "Topics": true, "TopicNames": true, "ResourceName": true, "TransactionalID": true, "TransactionID": true,
	"TransactionalIDs": true, "Group": true, "Groups": true, "SubscribedTopicNames": true,
	"GroupID": true, "GroupIDs": true, "SourceTopics": true, "RepartitionSinkTopics": true,
}

// fieldName returns the name of a field, or "" for the name of a resource that is not a
// topic.
func (s *scriptState) fieldName(v reflect.Value, i int) string {
	name := v.Type().Field(i).Name
	if kind := v.FieldByName("ResourceType"); name == "ResourceName" && kind.IsValid() && kind.Int() != int64(kmsg.ConfigResourceTypeTopic) {
		return ""
	}
	return name
}

// showText formats bytes that are text.
func (s *scriptState) showText(v reflect.Value) string {
	return strconv.Quote(s.hidePrefix(string(v.Bytes())))
}

// filterOwn removes the entries of other scripts from a list.
func filterOwn[T any](s *scriptState, all []T, name func(T) string) []T {
	return slices.DeleteFunc(all, func(one T) bool { return len(s.hidePrefix(name(one))) == len(name(one)) })
}

// onlyOwnEntries removes what other scripts created from the response to a list request.
func onlyOwnEntries(st step) step {
	ask := st.play
	st.play = func(s *scriptState) (kmsg.Response, error) {
		resp, err := ask(s)
		switch r := resp.(type) {
		case *kmsg.ListGroupsResponse:
			r.Groups = filterOwn(s, r.Groups, func(g kmsg.ListGroupsResponseGroup) string { return g.Group })
		case *kmsg.ListTransactionsResponse:
			r.TransactionStates = filterOwn(s, r.TransactionStates, func(t kmsg.ListTransactionsResponseTransactionState) string { return t.TransactionalID })
		}
		return resp, err
	}
	return st
}
