package verdict

import "strings"

// idempotenceSettings has a part of the name by which a client library calls itself, the setting that turns idempotence on, and the one
// for acks=all. Nothing but advice may depend on such a name.
var idempotenceSettings = []struct{ name, idempotence, acks string }{
	{"rdkafka", "enable.idempotence=true", "acks=all"},
	{"confluent-kafka", "enable.idempotence=true", "acks=all"},
	{"apache-kafka-java", "enable.idempotence=true", "acks=all"},
	{"kgo", "remove kgo.DisableIdempotentWrite", "kgo.RequiredAcks"},
	{"sarama", "Producer.Idempotent = true, with Net.MaxOpenRequests = 1", "RequiredAcks = WaitForAll"},
	{"aiokafka", "enable_idempotence=True", "acks='all'"},
	{"kafka-python", "enable_idempotence=True", "acks='all'"},
	{"kafkajs", "idempotent: true", "acks: -1"},
	{"platformatic", "idempotent: true", "acks: -1"},
}

// IdempotenceAdvice says how a client avoids duplicates at a retry. A library that does not send its name often has it in its default client id.
// weakAcks means that the client does not use acks=all. Most libraries then reject the setting for idempotence, as Java's does with a ConfigException.
func IdempotenceAdvice(software, clientID string, weakAcks bool) string {
	settings := func(idempotence, acks string) string {
		if weakAcks {
			return idempotence + " and " + acks
		}
		return idempotence
	}
	for _, text := range []string{software, clientID} {
		if hasWord(text, "segmentio/kafka-go") {
			return "let consumers drop duplicates, because kafka-go has no idempotence"
		}
		for _, s := range idempotenceSettings {
			if hasWord(text, s.name) {
				return "turn on idempotence (" + settings(s.idempotence, s.acks) + ")"
			}
		}
	}
	return "turn on idempotence (" + settings("enable.idempotence=true", "acks=all") + " in most clients, idempotent: true in kafkajs; kafka-go has none)"
}

// deliveryLimits has a part of the name of a client library, and the setting with which it gives a record up within a sweep's outage.
var deliveryLimits = []struct{ name, setting string }{
	{"rdkafka", "delivery.timeout.ms=10000"},
	{"confluent-kafka", "delivery.timeout.ms=10000"},
	{"apache-kafka-java", "delivery.timeout.ms=20000"},
	{"kgo", "kgo.RecordDeliveryTimeout(10*time.Second)"},
	{"sarama", "Producer.Retry.Max = 20"},
	{"segmentio/kafka-go", "MaxAttempts: 10"},
	{"kafka-python", "delivery_timeout_ms=20000"},
	{"kafkajs", "retry: { retries: 10, maxRetryTime: 100 }"},
	{"platformatic", "retries: 10"},
}

// DeliveryLimit returns the setting that limits how long a client retries, or "" if none is known.
func DeliveryLimit(software, clientID string) string {
	for _, text := range []string{software, clientID} {
		for _, l := range deliveryLimits {
			if hasWord(text, l.name) {
				return l.setting
			}
		}
	}
	return ""
}

// hasWord does not find kgo in stockgoods.
func hasWord(text, word string) bool {
	_, rest, ok := strings.Cut(text, word)
	return ok && (rest == "" || rest[0] < 'a')
}
