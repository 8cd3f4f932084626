// Package scenario reads scenario files. They say in YAML with which seed, topics and fault
// rules a broker runs, and what is expected of the run:
//
//	seed: 42
//	brokers: 3
//	topics:
//	  - orders
//	  - orders.eu:3
//	  - name: audit
//	    partitions: 3
//	    configs: {max.message.bytes: 2000000}
//	    records: 10
//	faults:
//	  - disconnect after produce attempt=1 times=all
//	expect: exactly-once
//	ignore: ["*-changelog"]
//	identity: [key, "audit:field=order.id"]
//	unknown-producer: reject
//
// The package does not check the names of topics, because the broker does.
package scenario

import (
	"encoding/json"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// MaxFileSize is the size of the largest scenario file, in bytes.
	MaxFileSize = 1 << 20
	// MaxPartitions is the highest number of partitions of a topic.
	MaxPartitions = 10_000
)

// Values of Scenario.Expect.
const (
	ExpectExactlyOnce = "exactly-once"  // every record is stored once and was acknowledged
	ExpectAtLeastOnce = "at-least-once" // no record is lost
	ExpectNothing     = "nothing"       // the run never fails because of the verdict
)

// Values of Scenario.UnknownProducer.
const (
	RejectUnknown = "reject"
	AcceptUnknown = "accept"
)

// A Scenario is the content of a file. Every field may be missing.
type Scenario struct {
	Seed            *uint64      `json:"seed,omitempty"`
	Brokers         int          `json:"brokers,omitempty"` // 0 for the default
	Topics          []Topic      `json:"topics,omitempty"`
	Faults          []fault.Rule `json:"faults,omitempty"`
	Expect          string       `json:"expect,omitempty"`
	Ignore          []string     `json:"ignore,omitempty"`           // patterns of topics that are not judged
	Identity        Identities   `json:"identity,omitempty"`         // what makes two records equal
	Strict          bool         `json:"strict,omitempty"`           // a doubt fails the verdict
	UnknownProducer string       `json:"unknown-producer,omitempty"` // whether a partition accepts a first batch with a sequence above 0
	BrokerConfig    []string     `json:"broker-config,omitempty"`    // each NAME=VALUE
	GroupConfig     []string     `json:"group-config,omitempty"`     // each [GROUP:]NAME=VALUE
	KafkaVersion    string       `json:"kafka-version,omitempty"`    // whose request versions are served
	Partitioner     string       `json:"partitioner,omitempty"`      // the hash for the keys of input
	Registry        bool         `json:"registry,omitempty"`         // there is a schema registry
	Sweep           Sweep        `json:"sweep,omitzero"`
}

// Identities has values of the form [TOPIC:]IDENTITY.
type Identities []string

// MarshalJSON writes a single identity without a list.
func (all Identities) MarshalJSON() ([]byte, error) {
	if len(all) == 1 {
		return json.Marshal(all[0])
	}
	return json.Marshal([]string(all))
}

// A Topic is created when the broker starts.
type Topic struct {
	Name       string            `json:"name"`
	Partitions int               `json:"partitions,omitempty"` // 0 for the default
	Configs    map[string]string `json:"configs,omitempty"`    // Kafka topic configs
	Records    *uint64           `json:"records,omitempty"`    // the expected number of records
}

// Read reads the file at path. The error lists everything that is wrong in the file, one
// line each.
func Read(path string) (*Scenario, error) {
	data, err := text.ReadFile(path, MaxFileSize)
	if err != nil {
		return nil, fmt.Errorf("scenario: %w", err)
	}
	s, err := Parse(path, data)
	return s, text.ExplainFormat(err, path, data, "a scenario file")
}
