package wire

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// An errorFiller makes an error response for any API. It works by reflection: a list in the response gets an entry for each entry
// of the list with the same name in the request, and fields with the same name are copied.
type errorFiller struct {
	code    int16
	message string // "" leaves the messages null
	level   errorLevel
}

// An errorLevel says which error codes of a response are set, if entries with a code contain others.
type errorLevel uint8

const (
	// everyLevel sets all codes.
	everyLevel errorLevel = iota
	// outerLevel sets the code of the response or of a group, and leaves out the entries in it.
	outerLevel
	// innerLevel sets the codes of the topics, the partitions or the members, and not that of the response or of a group.
	innerLevel
)

func (e errorFiller) response(req kmsg.Request) kmsg.Response {
	resp := req.ResponseKind()
	e.fill(structOf(resp), structOf(req))
	return resp
}

// minusOneFields are -1 in Kafka's error responses. kmsg's defaults are 0.
var minusOneFields = map[string]bool{
	"BaseOffset": true, "LogAppendTime": true, "LogStartOffset": true, // Produce
	"HighWatermark": true, "LastStableOffset": true, // Fetch
	"Offset": true, "Timestamp": true, "EndOffset": true, // ListOffsets, OffsetForLeaderEpoch
	"ControllerID":  true,                            // Metadata, DescribeCluster
	"LowWatermark":  true,                            // DeleteRecords
	"NumPartitions": true, "ReplicationFactor": true, // CreateTopics
	"ProducerID": true, "ProducerEpoch": true, // InitProducerId
	"NodeID": true, "Port": true, // FindCoordinator
	"LeaderEpoch": true, "Generation": true, // OffsetFetch, JoinGroup
}

// successOnlyFields are not copied from the request to an error response as a whole.
var successOnlyFields = map[string]bool{
	"UnknownTags": true, "ProtocolType": true, "Protocol": true, // JoinGroup, SyncGroup
	"MemberID": true, "MemberEpoch": true, "EndpointInformationEpoch": true, // JoinGroup, the heartbeats of other groups
	"SessionID": true, // Fetch
}

// requestLists are the lists of the request that have another name than the list of the
// response.
var requestLists = map[string][]string{
	"Topics":            {"Topics", "TopicNames"}, // DeleteTopics
	"Groups":            {"Groups", "GroupIDs"},
	"Coordinators":      {"CoordinatorKeys"},
	"TransactionStates": {"TransactionalIDs"},
	"Results":           {"Users", "Deletions", "Upsertions", "Creations", "Filters"}, // of SCRAM credentials and ACLs
}

// fill sets the fields of a response, or of an entry of one, from the part of the request
// that it responds to.
func (e errorFiller) fill(dst, src reflect.Value) {
	if d, ok := dst.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
	for field, value := range dst.Fields() {
		if !e.omits(dst, field) {
			e.fillField(field.Name, value, src)
		}
	}
}

// omits reports whether a field of a response, or of an entry of one, keeps its default.
func (e errorFiller) omits(entry reflect.Value, field reflect.StructField) bool {
	if successOnlyFields[field.Name] {
		return entry.Type() != reflect.TypeFor[kmsg.LeaveGroupResponseMember]() || field.Name != "MemberID"
	}
	if field.Name == "ErrorCode" || field.Name == "ErrorMessage" {
		return e.level == innerLevel && isOuter(entry.Type())
	}
	return e.level == outerLevel && isListWithCodes(field) && entry.FieldByName("ErrorCode").IsValid()
}

// isOuter reports whether the error code of a response, or of an entry of one, is about several entries with codes of their own.
func isOuter(entry reflect.Type) bool {
	if _, isTopic := entry.FieldByName("Topic"); isTopic {
		return false // in Metadata, a topic with an error has no partitions
	}
	for field := range entry.Fields() {
		if isListWithCodes(field) {
			return true
		}
	}
	return false
}

func isListWithCodes(field reflect.StructField) bool {
	return field.Type.Kind() == reflect.Slice && hasErrorCode(field.Type.Elem())
}

func (e errorFiller) fillField(name string, f, src reflect.Value) {
	switch {
	case name == "ErrorCode":
		f.SetInt(int64(e.code))
	case name == "ErrorMessage" && f.Type() == reflect.TypeFor[*string]():
		if e.message != "" {
			f.Set(reflect.ValueOf(new(e.message)))
		}
	case name == "Metadata" && f.Type() == reflect.TypeFor[*string](): // of a committed offset
		f.Set(reflect.ValueOf(new("")))
	case minusOneFields[name] && f.CanInt():
		f.SetInt(-1)
	case f.Type() == reflect.TypeFor[[]byte](), name == "Configs" && f.Kind() == reflect.Slice:
		// Empty, as in Kafka, because clients fail on null: the records of a Fetch, and the
		// configs of a created topic.
		f.Set(reflect.MakeSlice(f.Type(), 0, 0))
	case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
		e.fillList(name, f, src)
	case name == "User":
		copyField(f, src.FieldByName("Name"))
	default:
		copyField(f, src.FieldByName(name))
	}
}

// fillList sets a list of the response. It stays empty if its entries have no error code.
// For example, ListPartitionReassignments lists only partitions that are moving.
func (e errorFiller) fillList(name string, f, src reflect.Value) {
	if !hasErrorCode(f.Type().Elem()) {
		return
	}
	if name == "Dirs" { // DescribeLogDirs names no directory
		e.appendEntry(f, reflect.ValueOf(struct{}{}))
		return
	}
	sources := requestLists[name]
	if sources == nil {
		sources = []string{name}
	}
	for _, source := range sources {
		list := src.FieldByName(source)
		if !list.IsValid() || list.Kind() != reflect.Slice {
			continue
		}
		for i := range list.Len() {
			e.appendEntry(f, list.Index(i))
		}
	}
}

// appendEntry appends an entry to a list of the response, for an entry of the request that
// is a struct, a name, or a number.
func (e errorFiller) appendEntry(list, requested reflect.Value) {
	entry := reflect.New(list.Type().Elem()).Elem()
	if requested.Kind() == reflect.Struct {
		e.fill(entry, requested)
	} else {
		e.fill(entry, reflect.ValueOf(struct{}{}))
		for _, id := range []string{"Topic", "Partition", "Key", "Group", "GroupID", "TransactionalID"} {
			if copyField(entry.FieldByName(id), requested) {
				break
			}
		}
	}
	list.Set(reflect.Append(list, entry))
}

// hasErrorCode reports whether an entry of a response, or an entry in it, has an error code.
func hasErrorCode(entry reflect.Type) bool {
	if entry.Kind() != reflect.Struct {
		return false
	}
	for i := range entry.NumField() {
		if f := entry.Field(i); f.Name == "ErrorCode" || isListWithCodes(f) {
			return true
		}
	}
	return false
}

// copyField copies a name, a number, or an ID, and reports whether the types allow it.
func copyField(dst, src reflect.Value) bool {
	switch {
	case !dst.IsValid() || !src.IsValid() || dst.Kind() == reflect.Slice || dst.Kind() == reflect.Map:
		return false
	case src.Type() == dst.Type():
		dst.Set(src)
	case dst.Type() == reflect.TypeFor[*string]() && src.Kind() == reflect.String:
		s := src.String()
		dst.Set(reflect.ValueOf(&s))
	case dst.Kind() == reflect.String && src.Type() == reflect.TypeFor[*string]() && !src.IsNil():
		dst.SetString(src.Elem().String())
	default:
		return false
	}
	return true
}
