package config

import (
	"slices"
	"strings"
	"testing"
)

func TestEffectiveConfigsAreKafkas(t *testing.T) {
	for _, name := range effective {
		if effectiveDefinition(name) == nil || !slices.Contains(strings.Fields(kafkaNames), name) {
			t.Errorf("%s has no definition, or Kafka does not have it", name)
		}
	}
}

func TestCheckSetting(t *testing.T) {
	for setting, want := range map[string]string{
		"node.id":          "want NAME=VALUE",
		"node.id=-1":       "at least 0",
		"node.id=1001":     "no more than 50",
		"num.partitons=3":  `did you mean "num.partitions"`,
		"KAFKA_NODE_ID=0":  `did you mean "node.id"`,
		"retention.ms=100": `did you mean "log.retention.ms"`,
	} {
		if err := CheckSetting(setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}

func TestUnitsOfRetention(t *testing.T) {
	for settings, want := range map[string]int64{
		"log.retention.hours=1": 3_600_000, "log.retention.hours=-1": -1,
		"log.retention.minutes=1 log.retention.hours=1": 60_000, "log.retention.ms=5 log.retention.minutes=1": 5,
	} {
		if got := NewStore(1, NewStatic(strings.Fields(settings))).TopicSettings(nil).RetentionMillis; got != want {
			t.Errorf("%s: got %d ms, want %d", settings, got, want)
		}
	}
}

func TestPasswordIsNotShown(t *testing.T) {
	const name = "ssl.keystore.password"
	for _, text := range []string{Warning([]string{name + " = hunter2"}), DescribeSetting(name + "=hunter2"), CheckSetting(name + ":hunter2==").Error()} {
		if !strings.Contains(text, name) || strings.Contains(text, "hunter2") {
			t.Error(text)
		}
	}
}

// TestAlteringStaysAccepted has configs that a program for the release 8a709509 may set with AlterConfigs.
func TestAlteringStaysAccepted(t *testing.T) {
	all := map[string]string{
		"advertised.listeners": "PLAINTEXT://localhost:9092", "group.initial.rebalance.delay.ms": "0", "log.cleaner.enable": "true",
		"log.retention.check.interval.ms": "1000", "log.retention.minutes": "1", "offsets.retention.minutes": "1",
	}
	if _, err := NewStore(1, nil).Validate(Cluster, all); err != nil {
		t.Error(err)
	}
}
