package wire

import (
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
	if all := logs.All(); len(all) != 2 || all[0].ContextMap()["api"] != "RemoveRaftVoter" || all[1].ContextMap()["api"] != "AddRaftVoter" {
		t.Errorf("got the warnings %v, want one for each of Kafka's APIs", all)
	}
}
