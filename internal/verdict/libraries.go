package verdict

import (
	"strings"
	"time"
)

// A Library has the settings of one client library. Nothing but advice and the length of a long outage may depend on it. A setting is "" if the library has none.
type Library struct {
	name              string // a part of the name by which it calls itself
	idempotence, acks string // turn on idempotence and acks=all

	DeliveryLimit     string // gives a record up within a sweep's outage
	RetryFirstRequest string // is needed for a retry if the first request of a connection is cut

	// These are its defaults, from its source. integration/clients/README.md has the versions.
	RequestTimeout time.Duration // after which it stops waiting for a response
	GivesUpAfter   time.Duration // with idempotence; 0 if it counts its retries
}

// Never is the GivesUpAfter of a library that retries for ever.
const Never time.Duration = -1

const kafkaGo = "segmentio/kafka-go"

var libraries = []Library{
	{kafkaGo, "", "", "MaxAttempts: 10", "", 10 * time.Second, 0},
	{"rdkafka", "enable.idempotence=true", "acks=all", "delivery.timeout.ms=10000", "", time.Minute, 5 * time.Minute},
	{"confluent-kafka", "enable.idempotence=true", "acks=all", "delivery.timeout.ms=10000", "", time.Minute, 5 * time.Minute},
	{"apache-kafka-java", "enable.idempotence=true", "acks=all", "delivery.timeout.ms=20000 with request.timeout.ms=2000", "", 30 * time.Second, 2 * time.Minute},
	{"kgo", "remove kgo.DisableIdempotentWrite", "kgo.RequiredAcks", "kgo.RecordDeliveryTimeout(10*time.Second)", "kgo.AlwaysRetryEOF()", 20 * time.Second, Never},
	{"sarama", "Producer.Idempotent = true, with Net.MaxOpenRequests = 1", "Producer.RequiredAcks = sarama.WaitForAll", "Producer.Retry.Max = 20", "", 30 * time.Second, 0},
	{"aiokafka", "enable_idempotence=True", "acks='all'", "", "", 40 * time.Second, Never},
	{"kafka-python", "enable_idempotence=True", "acks='all'", "delivery_timeout_ms=20000 with request_timeout_ms=2000", "", 30 * time.Second, 2 * time.Minute},
	{"kafkajs", "idempotent: true", "acks: -1", "retry: { retries: 10, maxRetryTime: 100 }", "", 30 * time.Second, 0},
	{"platformatic", "idempotent: true", "acks: -1", "retries: 10", "", 30 * time.Second, Never},
}

// RetriesForEver reports whether the library never gives a record up by default.
func (l Library) RetriesForEver(isIdempotent bool) bool {
	return l.GivesUpAfter == Never && (isIdempotent || l.name == "kgo")
}

// LibraryOf returns the library of a client, or the zero value. A library that does not send its name often has it in its default client id.
func LibraryOf(software, clientID string) Library {
	for _, text := range []string{software, clientID} {
		for _, l := range libraries {
			if hasWord(text, l.name) {
				return l
			}
		}
	}
	return Library{}
}

// hasWord does not find kgo in stockgoods.
func hasWord(text, word string) bool {
	_, rest, ok := strings.Cut(text, word)
	return ok && (rest == "" || rest[0] < 'a')
}

// IdempotenceAdvice says how a client avoids duplicates at a retry. weakAcks means that the client does not use acks=all.
// Most libraries then reject the setting for idempotence, as Java's does with a ConfigException.
func IdempotenceAdvice(software, clientID string, weakAcks bool) string {
	settings := func(idempotence, acks string) string {
		if weakAcks {
			return idempotence + " and " + acks
		}
		return idempotence
	}
	switch l := LibraryOf(software, clientID); l.name {
	case "":
		return "turn on idempotence (" + settings("enable.idempotence=true", "acks=all") + " in most clients, idempotent: true in kafkajs; kafka-go has none)"
	case kafkaGo:
		return "let consumers drop duplicates, because kafka-go has no idempotence"
	default:
		return "turn on idempotence (" + settings(l.idempotence, l.acks) + ")"
	}
}

// An adviser is IdempotenceAdvice or idempotenceAdviceInGo.
type adviser func(software, clientID string, weakAcks bool) string

// idempotenceAdviceInGo leaves out the settings of clients for other languages.
func idempotenceAdviceInGo(software, clientID string, weakAcks bool) string {
	// For example, kafka-go's Transport sends neither its name nor a client id.
	const ofUnknown = "let consumers drop duplicates and use --expect at-least-once; or, if your client has idempotence " +
		"(see fencepost docs bugs#clients), turn that on"
	switch name := LibraryOf(software, clientID).name; {
	case name == "" && weakAcks:
		return "use acks=all. Then " + ofUnknown
	case name == "":
		return ofUnknown
	case name == kafkaGo:
		return IdempotenceAdvice(software, clientID, weakAcks) + ", and use --expect at-least-once"
	}
	return IdempotenceAdvice(software, clientID, weakAcks)
}
