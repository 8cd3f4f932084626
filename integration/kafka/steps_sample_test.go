package kafka

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sample sends a valid request of any API. It names the group g, the transactional id x, and partition 0 of each topic.
func sample(key kmsg.Key, version int16, topics []string, options ...requestOption) step {
	api, _ := wire.Lookup(key.Int16())
	words := fmt.Sprintf("%s v%d %s", api.Name, version, strings.Join(topics, ", "))
	return requestWithOptions(words, options, func(s *scriptState) kmsg.Request {
		req := key.Request()
		sampler{state: s, topics: topics}.fill(reflect.ValueOf(req).Elem())
		req.SetVersion(version)
		removeRedundantFields(req)
		return req
	})
}

// newest is sample in the newest version.
func newest(key kmsg.Key, topics []string, options ...requestOption) step {
	api, _ := wire.Lookup(key.Int16())
	return sample(key, api.Max, topics, options...)
}

// samples returns a sample for each version of the APIs.
func samples(apis []wire.API, topics ...string) (all []step) {
	for _, api := range apis {
		for version := api.Min; version <= api.Max; version++ {
			all = append(all, sample(kmsg.Key(api.Key), version, topics))
		}
	}
	return all
}

// sampleValues has the fields whose defaults are not valid, by name.
var sampleValues = map[string]any{
	"Group": "g", "GroupID": "g", "TransactionalID": "x", "MemberID": "m", "Name": "n", "ProtocolType": "consumer", "Protocol": "range",
	"ClientSoftwareName": "name", "ClientSoftwareVersion": "1.0", "Mechanism": 1, "Type": "user",
	"Acks": 1, "TimeoutMillis": 10_000, "ReplicaID": -1, "MaxBytes": 1000, "PartitionMaxBytes": 1000, "Timestamp": -1,
	"NumPartitions": 1, "ReplicationFactor": 1, "Count": 2, "ResponsePartitionLimit": 10,
	"SessionTimeoutMillis": 10_000, "RebalanceTimeoutMillis": 10_000, "TransactionTimeoutMillis": 10_000,
	"ResourceType": 2, "ResourcePatternType": 3, "Operation": 3, "PermissionType": 3, "Principal": "User:n", "Host": "*",
}

// sampleLists has the lists that get entries, with the entry of a list of names.
var sampleLists = map[string]string{
	"Groups": "g", "GroupIDs": "g", "TransactionalIDs": "x", "CoordinatorKeys": "", "Transactions": "", "Partitions": "",
	"Members": "", "Users": "", "Deletions": "", "Entries": "", "Entity": "", "Creations": "", "Filters": "",
}

// topicLists get an entry for each topic.
var topicLists = []string{"Topics", "TopicNames", "SubscribedTopicNames", "Resources"}

// A sampler fills a request.
type sampler struct {
	state  *scriptState
	topics []string
	topic  string // of the entry that is being filled
}

func (f sampler) fill(entry reflect.Value) {
	if defaults, ok := entry.Addr().Interface().(interface{ Default() }); ok {
		defaults.Default()
	}
	for field, v := range entry.Fields() {
		f.fillField(field.Name, v)
	}
}

func (f sampler) fillField(name string, v reflect.Value) {
	entryName, isList := sampleLists[name]
	switch {
	case slices.Contains(topicLists, name):
		for _, f.topic = range f.topics {
			f.appendEntry(v, f.topic)
		}
	case name == "CoordinatorKeys":
		f.appendEntry(v, f.state.name("g"))
	case isList:
		f.appendEntry(v, entryName)
	case name == "CoordinatorKey":
		setSample(v, f.state.name("g"))
	case name == "Topic", name == "ResourceName":
		setSample(v, cmp.Or(f.topic, f.topics[0]))
	case name == "TopicID":
		setSample(v, idOf(f.topic))
	case name == "Records":
		v.SetBytes(nonidempotent(1).encode(f.state))
	case sampleValues[name] != nil:
		setSample(v, sampleValues[name])
	}
}

func (f sampler) appendEntry(list reflect.Value, name string) {
	entry := reflect.New(list.Type().Elem()).Elem()
	switch entry.Kind() {
	case reflect.Struct:
		f.fill(entry)
	case reflect.String:
		entry.SetString(name)
	}
	list.Set(reflect.Append(list, entry))
}

// setSample sets a field, or what it points to.
func setSample(field reflect.Value, value any) {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	field.Set(reflect.ValueOf(value).Convert(field.Type()))
}

// removeRedundantFields removes the fields that exclude others.
func removeRedundantFields(req kmsg.Request) {
	switch r := req.(type) {
	case *kmsg.MetadataRequest:
		for i := range r.Topics {
			r.Topics[i].TopicID = [16]byte{}
		}
	case *kmsg.DeleteTopicsRequest:
		for i := range r.Topics {
			r.Topics[i].TopicID = [16]byte{}
		}
	case *kmsg.OffsetFetchRequest:
		r.Groups[0].MemberID = nil
	case *kmsg.ConsumerGroupHeartbeatRequest:
		r.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
}
