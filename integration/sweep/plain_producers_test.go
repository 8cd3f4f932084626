//go:build unix

package sweep_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// A plainProducer is a program in testdata/plain. It writes three orders, waits for each, and exits with 1 at an error.
// Settings are pasted into its source, as a user pastes them from a report.
type plainProducer struct {
	file     string
	software string   // the name by which its client calls itself
	format   string   // makes a line of source from a setting
	safe     []string // turn on idempotence and acks=all, where they are not the default
}

var plainProducers = map[string]plainProducer{
	"kcat":            {"kcat.sh", "librdkafka", "-X %q", []string{"enable.idempotence=true"}},
	"confluent-kafka": {"with_confluent.py", "confluent-kafka-python", "%q,", []string{"enable.idempotence=true"}},
	"franz-go":        {"franz.go", "kgo", "%s,", nil},
	"Java":            {"Plain.java", "apache-kafka-java", "%s", nil},
	"sarama":          {"sarama.go", "sarama", "config.%s", []string{"Producer.Idempotent = true", "Net.MaxOpenRequests = 1", "Producer.RequiredAcks = sarama.WaitForAll"}},
	"kafka-go":        {"kafka_go.go", "segmentio/kafka-go", "%s,", []string{"RequiredAcks: kafka.RequireAll"}},
	"kafkajs":         {"kafkajs.js", "kafkajs", "%s,", []string{"idempotent: true"}},
	"platformatic":    {"platformatic.js", "platformatic-kafka", "%s,", []string{"idempotent: true"}},
	"aiokafka":        {"with_aiokafka.py", "aiokafka", "%s,", []string{"enable_idempotence=True"}},
	"kafka-python":    {"with_kafka_python.py", "kafka-python", "%s,", nil},
}

var settingsMark = regexp.MustCompile(`(#|//) SETTINGS\n`)

// build returns the command line of the program with these settings, beginning with "--".
func (p plainProducer) build(t *testing.T, settings []string) []string {
	t.Helper()
	source, err := os.ReadFile("testdata/plain/" + p.file)
	if err != nil || !settingsMark.Match(source) {
		t.Fatalf("%s has no place for settings: %v", p.file, err)
	}
	var lines []byte
	for _, setting := range settings {
		lines = fmt.Appendf(lines, p.format+"\n", setting)
	}
	file := commandtest.WriteFile(t, p.file, string(settingsMark.ReplaceAllLiteral(source, lines)))
	dir := filepath.Dir(file)
	cache, err := filepath.Abs("../../.cache")
	if err != nil {
		t.Fatal(err)
	}
	compile := func(name string, args ...string) {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s with %q: %v\n%s", p.file, settings, err, out)
		}
	}
	switch filepath.Ext(file) {
	case ".go":
		compile("go", "build", "-C", "../go/clients", "-o", dir+"/producer", file) // that module has all three clients
		return []string{"--", dir + "/producer"}
	case ".java":
		classpath := cache + "/clients/java/jars/*:" + dir + "/plain.jar"
		compile("javac", "-cp", classpath, file)
		compile("jar", "cf", dir+"/plain.jar", "-C", dir, "Plain.class") // the sweep's class archive needs jars
		return []string{"--", "java", "-cp", classpath, "Plain"}
	case ".js":
		return []string{"--", "env", "NODE_PATH=" + cache + "/clients/node/node_modules", "node", file}
	case ".py":
		return []string{"--", cache + "/python/bin/python3", file}
	default:
		return []string{"--", "bash", file}
	}
}
