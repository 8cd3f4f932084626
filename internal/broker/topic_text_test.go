package broker

import (
	"strings"
	"testing"
)

func TestParseTopicConfigs(t *testing.T) {
	for configs, wanted := range map[string]map[string]string{
		"retention.ms=1,segment.ms=2":                               {"retention.ms": "1", "segment.ms": "2"},
		"cleanup.policy=compact,delete":                             {"cleanup.policy": "compact,delete"},
		"retention.ms=1,cleanup.policy=compact,delete,segment.ms=2": {"retention.ms": "1", "cleanup.policy": "compact,delete", "segment.ms": "2"},
		"leader.replication.throttled.replicas=0:1,1:2,2:3":         {"leader.replication.throttled.replicas": "0:1,1:2,2:3"},
	} {
		topic, err := ParseTopic("a:1:" + configs)
		if err != nil {
			t.Fatal(err)
		}
		want(t, configs, topic.Configs, wanted)
	}
	for _, configs := range []string{"", "compact", "compact,retention.ms=1", ",retention.ms=1"} {
		if _, err := ParseTopic("a:1:" + configs); err == nil || !strings.Contains(err.Error(), "want key=value") {
			t.Errorf("the error for %q is %v, want one that asks for key=value", configs, err)
		}
	}
}
