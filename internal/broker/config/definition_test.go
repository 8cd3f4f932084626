package config

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The errors are those of Apache Kafka 4.4.
func TestValidate(t *testing.T) {
	for _, tt := range []struct{ name, value, want, problem string }{
		{"segment.bytes", "1048576", "1048576", ""},
		{"segment.bytes", "1048575", "", "Value must be at least 1048576"},
		{"segment.bytes", "2147483648", "", "Not a number of type INT"},
		{"flush.ms", " +7\t", "7", ""},
		{"flush.ms", "", "", "Not a number of type LONG"},
		{"flush.ms", "0x10", "", "Not a number of type LONG"},
		{"flush.ms", "1.5", "", "Not a number of type LONG"},
		{"flush.ms", "9223372036854775808", "", "Not a number of type LONG"},
		{"retention.bytes", "-9", "-9", ""},
		{"retention.ms", "-1", "-1", ""},
		{"retention.ms", "-2", "", "Value must be at least -1"},
		{"max.message.bytes", "-1", "", "Value must be at least 0"},
		{"min.cleanable.dirty.ratio", "1", "1.0", ""},
		{"min.cleanable.dirty.ratio", "0.25", "0.25", ""},
		{"min.cleanable.dirty.ratio", "half", "", "Not a number of type DOUBLE"},
		{"cleanup.policy", "", "", ""},
		{"cleanup.policy", " compact , delete,compact ", "compact,delete", ""},
		{"cleanup.policy", "Delete", "", "String must be one of: compact, delete"},
		{"preallocate", " TRUE ", "true", ""},
		{"preallocate", "yes", "", "Expected value to be either true or false"},
		{"compression.type", " gzip ", "gzip", ""},
		{"compression.type", "none", "", "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer"},
		{"compression.gzip.level", "-1", "-1", ""},
		{"compression.gzip.level", "0", "", "Value must be between 1 and 9 or equal to -1"},
		{"compression.lz4.level", "0", "", "Value must be at least 1"},
		{"compression.lz4.level", "18", "", "Value must be no more than 17"},
		{"compression.zstd.level", "-131072", "-131072", ""},
		{"compression.zstd.level", "23", "", "Value must be no more than 22"},
		{"message.timestamp.type", "createtime", "", "String must be one of: CreateTime, LogAppendTime"},
	} {
		valid, err := NewStore(1, nil).Validate(Topic("t"), values{tt.name: tt.value})
		switch {
		case tt.problem != "":
			if want := "Invalid value " + tt.value + " for configuration " + tt.name + ": " + tt.problem; err == nil || err.Error() != want {
				t.Errorf("%s=%q: got error %v, want %s", tt.name, tt.value, err, want)
			}
		case err != nil || valid[tt.name] != tt.want:
			t.Errorf("%s=%q: got %q, %v, want %q", tt.name, tt.value, valid[tt.name], err, tt.want)
		}
	}
}

func TestValidateErrors(t *testing.T) {
	for _, tt := range []struct {
		resource Resource
		values   values
		want     string
	}{
		{Topic("t"), values{"x": "1"}, "Unknown topic config name: x"},
		{group, values{"x": "1"}, "Unknown group config name: x"},
		{thisBroker, values{"num.partitions": "3"}, "Cannot update these configs dynamically: [num.partitions]"},
		{Topic("t"), values{"cleanup.policy": "compact,x"}, "Invalid value x for configuration cleanup.policy: String must be one of: compact, delete"},
		{Topic("t"), values{"min.cleanable.dirty.ratio": "2"}, "Invalid value 2.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1"},
		{Topic("t"), values{"min.compaction.lag.ms": "10", "max.compaction.lag.ms": "9"},
			"conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (9)"},
		{Topic("t"), values{"remote.storage.enable": "true"},
			"Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage."},
	} {
		if _, err := NewStore(1, nil).Validate(tt.resource, tt.values); err == nil || err.Error() != tt.want {
			t.Errorf("%v: got error %v, want %s", tt.values, err, tt.want)
		}
	}
}

// Describe returns default values without parsing them.
func TestDefaults(t *testing.T) {
	for kind, table := range definitions {
		for _, d := range table.sorted {
			if kind == kmsg.ConfigResourceTypeBroker && d.noBrokerDefault {
				continue
			}
			if got, err := d.parse(d.value); err != nil || got != d.value {
				t.Errorf("%s config %s: default %q is parsed as %q, %v", table.resource, d.name, d.value, got, err)
			}
		}
	}
}
