package kafka

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// adminScripts use the APIs of ACLs, delegation tokens, quotas, reassignments and the quorum.
var adminScripts = []script{
	{name: "ACLs without an authorizer", steps: slices.Concat(acls(1), acls(2), acls(3))},
	{name: "delegation tokens without SASL", steps: slices.Concat(tokens(1), tokens(2), tokens(3))},
	{name: "quotas are stored", alone: true, steps: slices.Concat(setUp(removeQuotas()...), []step{
		alterQuotas(0, "user=a", "producer_byte_rate=1024", "request_percentage=12.5"), alterQuotas(1, "client-id=c", "consumer_byte_rate=7"),
		alterQuotas(1, "user=a client-id=c", "controller_mutation_rate=0.5"), alterQuotas(1, "user", "producer_byte_rate=1000000000"),
		alterQuotas(1, "ip=127.0.0.9", "connection_creation_rate=10"), alterQuotas(1, "user=a", "producer_byte_rate=2048", "consumer_byte_rate"), awaitQuotas(5),
		describeQuotas(0, false), describeQuotas(1, true), describeQuotas(1, false, "user=a"), describeQuotas(1, true, "user=a"), describeQuotas(1, true, "user"),
		describeQuotas(1, true, "user=*"), describeQuotas(1, false, "client-id=*"), describeQuotas(1, true, "user=*", "client-id=c"), describeQuotas(1, false, "ip=*"),
		describeQuotas(1, false, "user=nobody"),
	}, removeQuotas())},
	{name: "invalid quotas", alone: true, steps: []step{
		alterQuotas(1, "", "producer_byte_rate=1"), alterQuotas(1, "group=g", "producer_byte_rate=1"), alterQuotas(1, "user=a ip=127.0.0.9", "producer_byte_rate=1"),
		alterQuotas(1, "user=a", "nosuch=1"), alterQuotas(1, "user=a", "nosuch"), alterQuotas(1, "user=a", "connection_creation_rate=1"),
		alterQuotas(1, "user=a", "producer_byte_rate=0"), alterQuotas(1, "user=a", "producer_byte_rate=1.5"), alterQuotas(1, "user=a", "producer_byte_rate=1", "producer_byte_rate=2"),
		alterQuotas(1, "ip=127.0.0.9", "producer_byte_rate=1"), alterQuotas(1, "ip=127.0.0.9", "connection_creation_rate=1e10"),
		describeQuotas(1, false, "group=g"), describeQuotas(1, false, "=a"), describeQuotas(1, false, "user=a", "user=b"), describeQuotas(1, false, "user=a", "ip=*"),
	}},
	{name: "reassignments", steps: []step{
		topic("t", 1), reassign(0, "t-0", 1), reassign(1, "t-0", 1), reassign(1, "t-0", 7), reassign(1, "t-0", 1, 1), reassign(1, "t-0", []int32{}...),
		reassign(1, "t-0"), reassign(1, "t-5", 1), reassign(1, "nosuch-0", 1), metadata(12, "t"),
	}},
	{name: "the quorum", steps: []step{
		quorum(0, "=__cluster_metadata", 0), quorum(1, "=__cluster_metadata", 0), quorum(2, "=__cluster_metadata", 0), quorum(2, "=__cluster_metadata", 1), quorum(2, "t", 0),
	}},
	{name: "a negative retention as the default of all brokers", alone: true, steps: []step{
		alterResource(1, true, kmsg.ConfigResourceTypeBroker, "", set("log.retention.ms", "-5")),
		alterResource(1, true, kmsg.ConfigResourceTypeBroker, "", set("log.retention.ms", "soon")),
	}},
	{name: "the first fetch of a session does not change its order", steps: append(threeBatches(),
		beginSession("s", 12, from("t-0", 0).withMaxBytes(1), from("t-1", 0).withMaxBytes(1)),
		continueSession("s", 12), continueSession("s", 12), continueSession("s", 12),
	)},
	{name: "commits in __consumer_offsets", steps: []step{
		awaitCoordinator(0, "g"), topic("t", 2), commit(8, "g", "", offsetWithMetadata("t-0", 5, "before")), groupRecords("g", 1),
		commit(8, "g", "", offset("t-1", 7)), groupRecords("g", 2), deleteOffsets("g", "t-0"), groupRecords("g", 3),
	}},
}

// plain returns a step that sends a request in a version.
func plain(version int16, words string, r kmsg.Request) step {
	return request(strings.TrimSpace(fmt.Sprintf("%s v%d %s", kmsg.NameForKey(r.Key()), version, words)), func(*scriptState) kmsg.Request {
		fresh := kmsg.RequestForKey(r.Key()) // a copy, because names are replaced in it
		fresh.SetVersion(version)
		own := reflect.New(reflect.TypeOf(r).Elem())
		own.Elem().Set(reflect.ValueOf(r).Elem())
		own.Interface().(kmsg.Request).SetVersion(version)
		if err := fresh.ReadFrom(own.Interface().(kmsg.Request).AppendTo(nil)); err != nil {
			panic(err)
		}
		return fresh
	})
}

func acls(version int16) []step {
	const anything, literal, topic, read, allow = 1, 3, 2, 3, 3
	creation := kmsg.CreateACLsRequestCreation{ResourceType: topic, ResourceName: "t", ResourcePatternType: literal, Principal: "User:a", Host: "*", Operation: read, PermissionType: allow}
	filter := kmsg.DeleteACLsRequestFilter{ResourceType: anything, ResourcePatternType: anything, Operation: anything, PermissionType: anything}
	return []step{
		plain(version, "", &kmsg.DescribeACLsRequest{ResourceType: anything, ResourcePatternType: anything, Operation: anything, PermissionType: anything}),
		plain(version, "", &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{creation, creation}}),
		plain(version, "", &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{filter}}),
	}
}

func tokens(version int16) []step {
	return []step{
		plain(version, "", &kmsg.CreateDelegationTokenRequest{MaxLifetimeMillis: -1}), plain(version, "", &kmsg.DescribeDelegationTokenRequest{}),
		plain(min(version, 2), "", &kmsg.RenewDelegationTokenRequest{HMAC: []byte("x")}), plain(min(version, 2), "", &kmsg.ExpireDelegationTokenRequest{HMAC: []byte("x")}),
	}
}

// alterQuotas changes the quotas of an entity such as "user=a client-id". A type without a name is the default entity. A key
// without a value is removed.
func alterQuotas(version int16, entity string, changes ...string) step {
	var e kmsg.AlterClientQuotasRequestEntry
	for part := range strings.FieldsSeq(entity) {
		kind, name, named := strings.Cut(part, "=")
		e.Entity = append(e.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind})
		if named {
			e.Entity[len(e.Entity)-1].Name = &name
		}
	}
	for _, change := range changes {
		key, value, sets := strings.Cut(change, "=")
		op := kmsg.AlterClientQuotasRequestEntryOp{Key: key, Remove: !sets}
		fmt.Sscan(value, &op.Value) // there is none to remove a key
		e.Ops = append(e.Ops, op)
	}
	return plain(version, fmt.Sprintf("%q %v", entity, changes), &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{e}})
}

// describeQuotas filters by TYPE=NAME, by TYPE for the default entity, or by TYPE=* for any. It sorts the entries.
func describeQuotas(version int16, strict bool, filters ...string) step {
	r := &kmsg.DescribeClientQuotasRequest{Strict: strict}
	for _, f := range filters {
		kind, name, named := strings.Cut(f, "=")
		c := kmsg.DescribeClientQuotasRequestComponent{EntityType: kind, MatchType: kmsg.QuotasMatchTypeDefault}
		if name == "*" {
			c.MatchType = kmsg.QuotasMatchTypeAny
		} else if named {
			c.MatchType, c.Match = kmsg.QuotasMatchTypeExact, &name
		}
		r.Components = append(r.Components, c)
	}
	return edited(plain(version, fmt.Sprintf("%q strict=%v", filters, strict), r), func(resp *kmsg.DescribeClientQuotasResponse) {
		name := func(e kmsg.DescribeClientQuotasResponseEntry) (text string) {
			slices.SortFunc(e.Entity, func(a, b kmsg.DescribeClientQuotasResponseEntryEntity) int { return strings.Compare(a.Type, b.Type) })
			for _, part := range e.Entity {
				if text += part.Type; part.Name != nil {
					text += "=" + *part.Name
				}
			}
			return text
		}
		slices.SortFunc(resp.Entries, func(a, b kmsg.DescribeClientQuotasResponseEntry) int { return strings.Compare(name(a), name(b)) })
		for _, e := range resp.Entries {
			name(e)
		}
	})
}

// edited changes the response of a step before it is compared.
func edited[R kmsg.Response](st step, edit func(R)) step {
	ask := st.play
	st.play = func(s *scriptState) (kmsg.Response, error) {
		resp, err := ask(s)
		if err == nil {
			edit(resp.(R))
		}
		return resp, err
	}
	return st
}

// until repeats a step until its response is as wanted, because Kafka does some things in the background.
func until[R kmsg.Response](st step, done func(R) bool) step {
	ask := st.play
	st.play = func(s *scriptState) (resp kmsg.Response, err error) {
		err = s.await(st.name, func() (bool, error) {
			if resp, err = ask(s); err == nil && st.save != nil {
				st.save(s, resp)
			}
			return err == nil && done(resp.(R)), err
		})
		return resp, err
	}
	return st
}

// removeQuotas removes those of the script, which have no prefix.
func removeQuotas() []step {
	return []step{
		alterQuotas(1, "user=a", "producer_byte_rate", "request_percentage"), alterQuotas(1, "client-id=c", "consumer_byte_rate"),
		alterQuotas(1, "user=a client-id=c", "controller_mutation_rate"), alterQuotas(1, "user", "producer_byte_rate"),
		alterQuotas(1, "ip=127.0.0.9", "connection_creation_rate"), awaitQuotas(0), describeQuotas(1, false),
	}
}

func awaitQuotas(entities int) step {
	return notCompared(until(describeQuotas(1, false), func(r *kmsg.DescribeClientQuotasResponse) bool {
		return len(r.Entries) == entities && !slices.ContainsFunc(r.Entries, func(e kmsg.DescribeClientQuotasResponseEntry) bool {
			return slices.ContainsFunc(e.Values, func(v kmsg.DescribeClientQuotasResponseEntryValue) bool { return v.Value == 1024 })
		})
	}))
}

// reassign without replicas cancels a reassignment.
func reassign(version int16, at string, replicas ...int32) step {
	p := parsePartition(at)
	return plain(version, fmt.Sprintf("%s to %#v", at, replicas), &kmsg.AlterPartitionAssignmentsRequest{
		TimeoutMillis: 30_000, AllowReplicationFactorChange: true, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{
			{Topic: p.topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: p.partition, Replicas: replicas}}},
		},
	})
}

// quorum sends DescribeQuorum. Of offsets, times and ports it compares only whether there are any.
func quorum(version int16, topic string, partition int32) step {
	r := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: topic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: partition}}}}}
	return edited(plain(version, fmt.Sprintf("%s-%d", topic, partition), r), func(resp *kmsg.DescribeQuorumResponse) {
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				p := &t.Partitions[i]
				p.HighWatermark, p.LeaderEpoch = min(p.HighWatermark, 1), min(p.LeaderEpoch, 1)
				for j := range p.CurrentVoters {
					v := &p.CurrentVoters[j]
					v.LogEndOffset, v.LastFetchTimestamp, v.LastCaughtUpTimestamp = min(v.LogEndOffset, 1), min(v.LastFetchTimestamp, 1), min(v.LastCaughtUpTimestamp, 1)
				}
			}
		}
	})
}

// commitRecords are the records of __consumer_offsets about the offsets of a group.
type commitRecords struct {
	kmsg.Response
	Commits []commitRecord
}

type commitRecord struct {
	Of        string
	Tombstone bool
	Value     kmsg.OffsetCommitValue
}

// groupRecords is timedGroupRecords without the times.
func groupRecords(group string, n int) step {
	return edited(timedGroupRecords(group, n), func(r *commitRecords) {
		for i := range r.Commits {
			r.Commits[i].Value.CommitTimestamp = min(r.Commits[i].Value.CommitTimestamp, 1)
		}
	})
}

// timedGroupRecords waits for n records about the offsets of a group, and returns them.
func timedGroupRecords(group string, n int) step {
	return step{name: fmt.Sprintf("the commits of %q in __consumer_offsets", group), play: func(s *scriptState) (kmsg.Response, error) {
		found := &commitRecords{}
		var partitions []fetched
		for i := range 50 {
			partitions = append(partitions, from(fmt.Sprint("=__consumer_offsets-", i), 0).withMaxBytes(50<<20))
		}
		return found, s.await("commits", func() (bool, error) {
			resp, err := read(partitions...).play(s)
			if err != nil {
				return false, err
			}
			found.Commits = nil
			for _, p := range resp.(*kmsg.FetchResponse).Topics[0].Partitions {
				for raw := p.RecordBatches; firstBatch(raw) != nil; raw = raw[len(firstBatch(raw)):] {
					found.add(firstBatch(raw), s.name(group), p.Partition)
				}
			}
			return len(found.Commits) >= n, nil
		})
	}}
}

func (c *commitRecords) add(batch []byte, group string, partition int32) {
	recordbatch.Each(batch, recordbatch.MaxDecompressed, func(r recordbatch.Record) error { // the commits would be missing
		var key kmsg.OffsetCommitKey
		if key.ReadFrom(r.Key) != nil || key.Version > 1 || key.Group != group {
			return nil
		}
		hash := int32(0) // as String.hashCode of Java
		for _, letter := range group {
			hash = 31*hash + letter
		}
		right := partition == max(hash, -hash)%50 || partition == hash&0x7fffffff%50 // see coordinatorKey.partition in internal/broker
		record := commitRecord{Of: fmt.Sprintf("%s-%d, key version %d, right partition %v", key.Topic, key.Partition, key.Version, right), Tombstone: r.Value == nil}
		if r.Value != nil {
			record.Value.ReadFrom(r.Value) // the comparison shows missing fields
		}
		c.Commits = append(c.Commits, record)
		return nil
	})
}
