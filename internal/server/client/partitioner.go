package client

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A Partitioner is the hash by which the key of a record chooses its partition.
type Partitioner uint8

// The partitioners. The zero value is the default.
const (
	Murmur2 Partitioner = iota // of the Java client
	CRC32                      // of librdkafka
)

var partitionerNames = []string{Murmur2: "murmur2", CRC32: "crc32"}

// ParsePartitioner returns the partitioner with a name.
func ParsePartitioner(name string) (Partitioner, error) {
	i := slices.Index(partitionerNames, name)
	if i < 0 {
		return 0, fmt.Errorf("invalid partitioner %q: want murmur2 as in Java, or crc32 as in librdkafka", name)
	}
	return Partitioner(i), nil
}

// SetPartitioner chooses the partitioner of later calls of Write.
func (c *Client) SetPartitioner(p Partitioner) { c.partitioner.Store(uint32(p)) }

// PartitionOf returns the partition to which Write sends a record with a key.
func (c *Client) PartitionOf(key []byte, partitions int) int {
	return Partitioner(c.partitioner.Load()).partitionOf(&kgo.Record{Partition: -1, Key: key}, partitions)
}

// java has state only for records without a key. All callers share it, because each new one seeds 5 kB of random numbers.
var java = kgo.StickyKeyPartitioner(nil).ForTopic("")

// partitionOf returns the partition of a record. If that is -1, the key decides. A record
// without a key then goes to partition 0, so that a test knows where it is.
func (p Partitioner) partitionOf(r *kgo.Record, partitions int) int {
	switch {
	case r.Partition >= 0:
		return int(r.Partition)
	case r.Key == nil:
		return 0
	case p == CRC32:
		return int(crc32.ChecksumIEEE(r.Key) % uint32(partitions))
	}
	return java.Partition(r, partitions)
}
