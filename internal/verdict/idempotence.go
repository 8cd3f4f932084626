package verdict

import "strings"

// idempotenceAdvice has a part of the name by which a client library calls itself. Nothing but advice may depend on such a name.
var idempotenceAdvice = []struct{ name, advice string }{
	{"segmentio/kafka-go", "let consumers drop duplicates, because kafka-go has no idempotence"},
	{"rdkafka", "turn on idempotence (enable.idempotence=true)"},
	{"confluent-kafka", "turn on idempotence (enable.idempotence=true)"},
	{"apache-kafka-java", "turn on idempotence (enable.idempotence=true)"},
	{"kgo", "turn on idempotence (remove kgo.DisableIdempotentWrite)"},
	{"sarama", "turn on idempotence (Producer.Idempotent = true, with RequiredAcks = WaitForAll and Net.MaxOpenRequests = 1)"},
	{"aiokafka", "turn on idempotence (enable_idempotence=True)"},
	{"kafka-python", "turn on idempotence (enable_idempotence=True)"},
	{"kafkajs", "turn on idempotence (idempotent: true)"},
	{"platformatic", "turn on idempotence (idempotent: true)"},
}

// IdempotenceAdvice says how a client avoids duplicates at a retry. A library that does not send its name often has it in its default client id.
func IdempotenceAdvice(software, clientID string) string {
	for _, text := range []string{software, clientID} {
		for _, a := range idempotenceAdvice {
			if hasWord(text, a.name) {
				return a.advice
			}
		}
	}
	return "turn on idempotence (enable.idempotence=true in most clients; kafka-go has none)"
}

// hasWord does not find kgo in stockgoods.
func hasWord(text, word string) bool {
	_, rest, ok := strings.Cut(text, word)
	return ok && (rest == "" || rest[0] < 'a')
}
