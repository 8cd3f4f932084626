package wire

import (
	"iter"
	"reflect"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The functions in this file work for all APIs, by reflection, because Kafka's messages name
// partitions in the same way:
//
//	Topics []{Topic string, TopicID [16]byte, Partitions []{Partition int32}}
//
// A topic may be a plain string and a partition a plain number. In an OffsetFetch each of the
// Groups has such topics, and in an AddPartitionsToTxn each of the Transactions.

// Partitions returns the partitions that a request or response names, in the order of its
// body. A topic without partitions, as in a Metadata request, has partition -1.
func Partitions(msg any) iter.Seq[TopicPartition] {
	return func(yield func(TopicPartition) bool) {
		eachPartition(structOf(msg), yield)
	}
}

// eachPartition calls yield for the partitions of a message, or of an entry of one. It
// reports whether all calls returned true.
func eachPartition(entry reflect.Value, yield func(TopicPartition) bool) bool {
	topic := topicName(entry)
	for _, f := range partitionFields(entry.Type()) {
		list, leaves := entry.FieldByIndex(f.Index), !leadsToPartitions(f.Type.Elem())
		for i := range list.Len() {
			if leaves && !yield(partitionOf(topic, list.Index(i))) || !leaves && !eachPartition(list.Index(i), yield) {
				return false
			}
		}
	}
	return true
}

// HasTopics reports whether requests of an API name topics, and its responses have an error
// code for each.
func HasTopics(key int16) bool {
	if usesShareSession(key) {
		return false // they have only ids, and leave out the partitions of their session
	}
	req := kmsg.RequestForKey(key)
	return req != nil && leadsToPartitions(structOf(req).Type()) && slices.ContainsFunc(partitionFields(structOf(req.ResponseKind()).Type()), func(f reflect.StructField) bool {
		return hasErrorCode(f.Type.Elem())
	})
}

// HasPartitions reports whether requests of an API name partitions, and its responses have
// an error code for each.
func HasPartitions(key int16) bool {
	return HasTopics(key) && hasPartitions(structOf(kmsg.RequestForKey(key)).Type())
}

func hasPartitions(message reflect.Type) bool {
	return slices.ContainsFunc(partitionFields(message), func(f reflect.StructField) bool {
		return f.Name == "Partitions" || hasPartitions(f.Type.Elem())
	})
}

// SplitPartitions splits a request into one with the partitions that match and one with the
// others. A request without partitions is nil. req is not changed.
func SplitPartitions(req *Request, match func(TopicPartition) bool) (in, out *Request) {
	return selectPartitions(req, match), selectPartitions(req, not(match))
}

func selectPartitions(req *Request, keep func(TopicPartition) bool) *Request {
	body, found := filterPartitions(structOf(req.Body), keep)
	if !found {
		return nil
	}
	r := *req
	r.Body = body.Addr().Interface().(kmsg.Request)
	r.Batches, r.produceResponse = nil, nil
	for _, b := range req.Batches {
		if keep(TopicPartition{b.Topic, b.Partition}) {
			r.Batches = append(r.Batches, b)
		}
	}
	return &r
}

func not(match func(TopicPartition) bool) func(TopicPartition) bool {
	return func(tp TopicPartition) bool { return !match(tp) }
}

// ExcludePartitions returns a copy of a response without the partitions that match.
func ExcludePartitions(resp kmsg.Response, match func(TopicPartition) bool) kmsg.Response {
	body, _ := filterPartitions(structOf(resp), not(match))
	return body.Addr().Interface().(kmsg.Response)
}

// filterPartitions returns a copy of a message, or of an entry of one, with the partitions that
// keep accepts. Topics and groups that lose all their partitions are removed. found reports
// whether any partition is left.
func filterPartitions(entry reflect.Value, keep func(TopicPartition) bool) (filtered reflect.Value, found bool) {
	filtered = clone(entry)
	topic := topicName(entry)
	for _, list := range partitionLists(filtered) {
		kept := reflect.MakeSlice(list.Type(), 0, list.Len())
		for i := range list.Len() {
			if e, ok := filterEntry(topic, list.Index(i), keep); ok {
				kept = reflect.Append(kept, e)
			}
		}
		list.Set(kept)
		found = found || kept.Len() > 0
	}
	return filtered, found
}

func filterEntry(topic string, entry reflect.Value, keep func(TopicPartition) bool) (reflect.Value, bool) {
	for _, list := range partitionLists(entry) {
		if list.Len() > 0 {
			return filterPartitions(entry, keep)
		}
	}
	return entry, keep(partitionOf(topic, entry))
}

// MergeResponses returns a response with the partitions of a and b, and a's other fields.
// Either may be nil. Neither is changed.
func MergeResponses(a, b kmsg.Response) kmsg.Response {
	if a == nil {
		return b
	}
	if b == nil {
		return a
	}
	return mergePartitions(structOf(a), structOf(b)).Addr().Interface().(kmsg.Response)
}

// mergePartitions returns a copy of a message, or of an entry of one, with the partitions of a and
// b. A topic of both is listed once, because the Java client ignores all but the last entry
// of a topic.
func mergePartitions(a, b reflect.Value) reflect.Value {
	merged := clone(a)
	added := partitionLists(b)
	for i, list := range partitionLists(merged) {
		all := reflect.AppendSlice(reflect.MakeSlice(list.Type(), 0, list.Len()+added[i].Len()), list)
		if !leadsToPartitions(list.Type().Elem()) {
			list.Set(reflect.AppendSlice(all, added[i]))
			continue
		}
		index := map[entryKey]int{}
		for j := range all.Len() {
			index[keyOf(all.Index(j))] = j
		}
		for j := range added[i].Len() {
			entry := added[i].Index(j)
			if at, ok := index[keyOf(entry)]; ok {
				all.Index(at).Set(mergePartitions(all.Index(at), entry))
			} else {
				index[keyOf(entry)] = all.Len()
				all = reflect.Append(all, entry)
			}
		}
		list.Set(all)
	}
	return merged
}

// An entryKey identifies a topic, a group, or a transaction in a list.
type entryKey struct {
	name string
	id   [16]byte
}

func keyOf(entry reflect.Value) (key entryKey) {
	key.name = topicName(entry)
	for _, field := range []string{"Group", "GroupID", "TransactionalID"} {
		if f := entry.FieldByName(field); f.IsValid() {
			key.name = f.String()
		}
	}
	if f := entry.FieldByName("TopicID"); f.IsValid() {
		key.id = f.Interface().([16]byte)
	}
	return key
}

// partitionFields returns the fields of a message, or of an entry of one, that lead to
// partitions. TopicNames is in DeleteTopics before version 6.
func partitionFields(t reflect.Type) []reflect.StructField {
	if t.Kind() != reflect.Struct {
		return nil
	}
	if fields, ok := partitionFieldsCache.Load(t); ok {
		return fields.([]reflect.StructField)
	}
	var fields []reflect.StructField
	for _, name := range []string{"Topics", "TopicNames", "Partitions", "Groups", "Transactions"} {
		f, ok := t.FieldByName(name)
		if !ok || f.Type.Kind() != reflect.Slice {
			continue
		}
		if (name == "Groups" || name == "Transactions") && !leadsToPartitions(f.Type.Elem()) {
			continue // as in DescribeGroups
		}
		fields = append(fields, f)
	}
	partitionFieldsCache.Store(t, fields)
	return fields
}

var partitionFieldsCache sync.Map // reflect.Type to []reflect.StructField, because FieldByName is slow

// leadsToPartitions reports whether values of a type contain partitions, as topics do.
func leadsToPartitions(t reflect.Type) bool { return len(partitionFields(t)) > 0 }

func partitionLists(entry reflect.Value) (values []reflect.Value) {
	for _, f := range partitionFields(entry.Type()) {
		values = append(values, entry.FieldByIndex(f.Index))
	}
	return values
}

// partitionOf returns the TopicPartition of an entry, which is a partition of topic or a
// topic without partitions.
func partitionOf(topic string, entry reflect.Value) TopicPartition {
	if entry.Kind() == reflect.Struct {
		if f := entry.FieldByName("Partition"); f.IsValid() {
			entry = f
		}
	}
	if entry.CanInt() {
		return TopicPartition{topic, int32(entry.Int())}
	}
	return TopicPartition{topicName(entry), -1}
}

// topicName returns the name of a topic, which is a string or a struct with a string or a
// *string. It returns "" if the entry has none.
func topicName(entry reflect.Value) string {
	if entry.Kind() == reflect.Struct {
		entry = entry.FieldByName("Topic")
	}
	if entry.Kind() == reflect.Pointer {
		entry = entry.Elem()
	}
	if entry.Kind() != reflect.String {
		return ""
	}
	return entry.String()
}

// structOf returns the struct that msg points to.
func structOf(msg any) reflect.Value { return reflect.ValueOf(msg).Elem() }

// clone returns an addressable copy of a struct, with the same slices.
func clone(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	return c
}

// FillTopicNames sets the names of topics in requests that have only topic IDs, so that
// handlers can use names. It leaves Metadata and DeleteTopics requests as they are, because
// in these the client chooses between name and ID.
func FillTopicNames(req kmsg.Request, name func(id [16]byte) string) {
	fill := func(topic *string, id [16]byte) {
		if *topic == "" && id != [16]byte{} {
			*topic = name(id)
		}
	}
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		for i := range r.Topics {
			fill(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.FetchRequest:
		for i := range r.Topics {
			fill(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.OffsetCommitRequest:
		for i := range r.Topics {
			fill(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.TxnOffsetCommitRequest:
		for i := range r.Topics {
			fill(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.OffsetFetchRequest:
		for i := range r.Groups {
			for j := range r.Groups[i].Topics {
				t := &r.Groups[i].Topics[j]
				fill(&t.Topic, t.TopicID)
			}
		}
	}
}
