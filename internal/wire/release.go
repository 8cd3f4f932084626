package wire

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Release is the version of Apache Kafka whose request versions a server serves.
type Release uint8

// The releases. The zero value is the default.
const (
	Kafka44 Release = iota
	Kafka39         // the last one with the versions that KIP-896 has removed
)

var releaseNames = []string{Kafka44: "4.4", Kafka39: "3.9"}

func (r Release) String() string { return releaseNames[r] }

var patchNumber = text.Regexp(`^(\d+\.\d+)\.\d+$`)

// ParseRelease returns the release with a name such as 3.9 or 3.9.1.
func ParseRelease(name string) (Release, error) {
	i := slices.Index(releaseNames, patchNumber().ReplaceAllString(name, "$1"))
	if i < 0 {
		return 0, fmt.Errorf("invalid Kafka version %q: want %s, or %s for clients that are made for Kafka 3 or older", name, Kafka44, Kafka39)
	}
	return Release(i), nil
}

// highestIn39 has the highest version in Kafka 3.9 of the APIs that have got later ones since, and -1 for the APIs that are new.
var highestIn39 = map[kmsg.Key]int16{
	kmsg.Produce: 11, kmsg.Fetch: 17, kmsg.ListOffsets: 9, kmsg.Metadata: 12, kmsg.OffsetCommit: 9, kmsg.OffsetFetch: 9,
	kmsg.DescribeGroups: 5, kmsg.ApiVersions: 4, kmsg.EndTxn: 4, kmsg.TxnOffsetCommit: 4, kmsg.DescribeLogDirs: 4, kmsg.DeleteGroups: 2,
	kmsg.AlterPartitionAssignments: 0, kmsg.DescribeCluster: 1, kmsg.ListTransactions: 1, kmsg.ConsumerGroupHeartbeat: 0,
	kmsg.ConsumerGroupDescribe: 0, kmsg.ListConfigResources: 0,
	kmsg.ShareGroupHeartbeat: -1, kmsg.ShareGroupDescribe: -1, kmsg.ShareFetch: -1, kmsg.ShareAcknowledge: -1,
	kmsg.DescribeShareGroupOffsets: -1, kmsg.AlterShareGroupOffsets: -1, kmsg.DeleteShareGroupOffsets: -1,
	kmsg.StreamsGroupHeartbeat: -1, kmsg.StreamsGroupDescribe: -1,
}

// carriesRecords reports whether the versions below a.Min have the record formats before Kafka 0.11.
func (a API) carriesRecords() bool { return a.Key == int16(kmsg.Produce) || a.Key == int16(kmsg.Fetch) }

// Lookup returns the API with a key, with the versions that the release serves.
func (r Release) Lookup(key int16) (API, bool) {
	api, ok := Lookup(key)
	if !ok || r == Kafka44 {
		return api, ok
	}
	if highest, lower := highestIn39[kmsg.Key(key)]; lower {
		api.Max = highest
	}
	if !api.carriesRecords() {
		api.Min = 0
	}
	return api, api.Max >= 0
}

// LookupKnown is like Lookup, but also returns the APIs that no release serves. A gateway passes their requests on.
func (r Release) LookupKnown(key int16) (API, bool) {
	if _, served := Lookup(key); served {
		return r.Lookup(key)
	}
	return LookupKnown(key)
}

// serves reports whether the release serves a version of an API.
func (r Release) serves(key, version int16) bool {
	api, ok := r.Lookup(key)
	return ok && api.Min <= version && version <= api.Max
}

// APIVersions returns the entries of an ApiVersions response.
func (r Release) APIVersions() []kmsg.ApiVersionsResponseApiKey {
	entries := make([]kmsg.ApiVersionsResponseApiKey, 0, len(apis))
	for i := range apis {
		if api, ok := r.Lookup(apis[i].Key); ok {
			entries = append(entries, r.Entry(api))
		}
	}
	return entries
}

// Entry returns the entry of an API in an ApiVersions response.
func (r Release) Entry(api API) kmsg.ApiVersionsResponseApiKey {
	k := kmsg.NewApiVersionsResponseApiKey()
	k.ApiKey, k.MinVersion, k.MaxVersion = api.Key, api.Min, api.Max
	// librdkafka before 2.11.1 compresses with gzip, snappy and lz4 only if version 0 of Produce is advertised (KAFKA-18659).
	if api.Key == int16(kmsg.Produce) || r == Kafka39 {
		k.MinVersion = 0
	}
	return k
}

// SetRelease chooses the versions that new connections get. Open ones keep theirs.
func (s *Server) SetRelease(r Release) { s.release.Store(uint32(r)) }

// Release returns the release whose versions the connection serves.
func (c *Conn) Release() Release { return c.versions }
