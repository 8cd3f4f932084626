package verdict

import (
	"strings"
	"testing"
)

func TestIdempotenceAdvice(t *testing.T) {
	for _, c := range []struct{ software, id, want string }{
		{"kgo 1.22.0", "shop", "kgo.DisableIdempotentWrite"},
		{"librdkafka 2.3.0", "sarama", "(enable.idempotence=true)"},
		{"", "sarama", "Producer.Idempotent"},
		{"", "shop@laptop (github.com/segmentio/kafka-go)", "kafka-go has no idempotence"},
		{"confluent-kafka-python 2.12", "", "(enable.idempotence=true)"},
		{"", "aiokafka-producer-1", "enable_idempotence=True"},
		{"", "stockgoods", "in most clients"},
	} {
		if got := IdempotenceAdvice(c.software, c.id, false); !strings.Contains(got, c.want) {
			t.Errorf("%q with the id %q gets %q, want %q", c.software, c.id, got, c.want)
		}
	}
}

func TestIdempotenceAdviceWithWeakAcks(t *testing.T) {
	for software, want := range map[string]string{
		"apache-kafka-java 4.1.0": "turn on idempotence (enable.idempotence=true and acks=all)",
		"kgo 1.22.0":              "turn on idempotence (remove kgo.DisableIdempotentWrite and kgo.RequiredAcks)",
		"sarama":                  "turn on idempotence (Producer.Idempotent = true, with Net.MaxOpenRequests = 1 and Producer.RequiredAcks = sarama.WaitForAll)",
		"other":                   "turn on idempotence (enable.idempotence=true and acks=all in most clients, idempotent: true in kafkajs; kafka-go has none)",
	} {
		if got := IdempotenceAdvice(software, "", true); got != want {
			t.Errorf("%q gets %q, want %q", software, got, want)
		}
	}
}
