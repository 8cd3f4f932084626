package wire

import (
	"slices"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestUnserved(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	s := NewServer(nil, nil, zap.New(core))
	c := &Conn{server: s, decoder: &decoder{}}
	for _, key := range []int16{81, 80, 81, 999} {
		if _, _, f := c.decode(append(rawHeader(key, 0, 1), 0)); f == nil {
			t.Fatalf("API key %d was decoded", key)
		}
	}
	if got := s.Unserved(); !slices.Equal(got, []string{"AddRaftVoter", "RemoveRaftVoter"}) || logs.Len() != 2 {
		t.Errorf("Unserved() = %q after the warnings %v, want each API once", got, logs.All())
	}
	if s.ForgetUnserved(); s.Unserved() != nil {
		t.Errorf("Unserved() = %q after ForgetUnserved", s.Unserved())
	}
}
