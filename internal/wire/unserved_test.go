package wire

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestUnserved(t *testing.T) {
	const oldRecords = " is not served (record formats before Kafka 0.11 are not supported: set the client's Kafka version to 0.11 or later)"
	for _, c := range []struct {
		name     string
		release  Release
		requests [][2]int16 // key and version
		want     []string
		warnings int
	}{
		{"APIs", Kafka44, [][2]int16{{81, 0}, {80, 0}, {81, 0}, {999, 0}},
			[]string{"RemoveRaftVoter is not served", "AddRaftVoter is not served", "API key 999 is not served"}, 2},
		{"the probe of ApiVersions", Kafka39, [][2]int16{{18, 5}, {18, 99}}, nil, 0},
		{"versions of 4.4", Kafka44, [][2]int16{{19, 0}, {19, 0}, {19, 8}, {0, 2}}, []string{
			"CreateTopics v0 is not served (--kafka-version 3.9 serves it)", "CreateTopics v8 is not served (only v2 to v7 are)", "Produce v2" + oldRecords}, 3},
		{"versions of 3.9", Kafka39, [][2]int16{{19, 0}, {26, 5}, {78, 1}, {1, 3}}, []string{
			"EndTxn v5 is not served (--kafka-version 4.4 serves it)", "ShareFetch is not served (--kafka-version 4.4 serves it)", "Fetch v3" + oldRecords}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			core, logs := observer.New(zap.WarnLevel)
			s := NewServer(nil, nil, zap.New(core))
			conn := &Conn{server: s, decoder: &decoder{lookup: c.release.Lookup}}
			for _, r := range c.requests {
				conn.decode(append(rawHeader(r[0], r[1], 1), 0)) // TestUnsupportedVersion checks the failures
			}
			if d := cmp.Diff(c.want, s.Unserved()); d != "" {
				t.Errorf("-want +got\n%s", d)
			}
			if logs.Len() != c.warnings {
				t.Errorf("got the warnings %v, want %d", logs.All(), c.warnings)
			}
		})
	}
}

func TestUnservedLimit(t *testing.T) {
	s := NewServer(nil, nil, zap.NewNop())
	conn := &Conn{server: s, decoder: &decoder{}}
	for version := range int16(2 * maxUnserved) {
		conn.decode(append(rawHeader(0, 100+version, 1), 0)) // TestUnsupportedVersion checks the failures
	}
	if got := len(s.Unserved()); got != maxUnserved {
		t.Errorf("got %d sentences, want %d", got, maxUnserved)
	}
}
