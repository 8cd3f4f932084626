package verdict

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestIdempotenceAdvice(t *testing.T) {
	for _, c := range []struct{ software, id, want string }{
		{"kgo 1.22.0", "shop", "kgo.DisableIdempotentWrite"},
		{"librdkafka 2.3.0", "sarama", "enable.idempotence=true"},
		{"", "sarama", "Producer.Idempotent"},
		{"", "shop@laptop (github.com/segmentio/kafka-go)", "kafka-go"},
		{"confluent-kafka-python 2.12", "", "enable.idempotence=true"},
		{"", "aiokafka-producer-1", "enable_idempotence=True"},
		{"", "stockgoods", "idempotent: true"},
	} {
		got := IdempotenceAdvice(c.software, c.id, false)
		savedtext.Check(t, fmt.Sprintf("%q with the id %q", c.software, c.id), got)
		isForAny := strings.Contains(got, "kafkajs")
		if !strings.Contains(got, c.want) || isForAny != (c.id == "stockgoods") {
			t.Errorf("%q with the id %q gets %q, want %q", c.software, c.id, got, c.want)
		}
	}
}

func TestIdempotenceAdviceWithWeakAcks(t *testing.T) {
	for software, want := range map[string]string{
		"apache-kafka-java 4.1.0": "acks=all", "kgo 1.22.0": "kgo.RequiredAcks", "sarama": "sarama.WaitForAll", "other": "acks=all",
	} {
		got := IdempotenceAdvice(software, "", true)
		savedtext.Check(t, software, got)
		if !strings.Contains(got, want) {
			t.Errorf("%q gets %q, want %q", software, got, want)
		}
	}
}
