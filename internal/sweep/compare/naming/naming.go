// Package naming has the usual names of a program's outputs, fields and statuses. Services and applications share them.
// A name is only a hint: the caller decides what it proves. The package also puts the name of a run into other names, and takes it out.
package naming

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// The names of topics and tables.
var (
	deadLetters = text.Regexp(`(?i)(^|[._-])(dlq|dlt|dead[._-]?letters?)($|[._-])`)
	failures    = text.Regexp(`(?i)(^|[._-])(failed|failures?|errors?)($|[._-])`)
	parked      = text.Regexp(`(?i)(^|[._-])(poison|parked)($|[._-])`)
	retries     = text.Regexp(`(?i)retry`)
	framework   = text.Regexp(`-(changelog|repartition)$|^(changelog__|repartition__|connect-|mm2-|_)|-__assignor-`)
)

// IsForDeadLetters reports whether a topic or table has a name that only dead letters have, such as orders.DLT.
func IsForDeadLetters(output string) bool { return deadLetters().MatchString(output) }

// IsForFailures reports whether a topic or table is named after dead letters or failed work, such as orders.failed.
// That does not excuse a loss, because a topic such as app.errors may be only a log.
func IsForFailures(output string) bool {
	return IsForDeadLetters(output) || parked().MatchString(output) || failures().MatchString(output)
}

// IsFrameworkTopic reports whether Kafka Streams, quixstreams, Connect, MirrorMaker or faust keeps a topic for itself.
// Its records differ from run to run.
func IsFrameworkTopic(topic string) bool { return framework().MatchString(topic) }

// IsStreamsChangelog reports whether a topic backs a state store of Kafka Streams.
func IsStreamsChangelog(topic string) bool { return strings.HasSuffix(topic, "-changelog") }

// MayStayEmpty reports whether a topic may well get no record without faults, as orders-retry-0 does.
func MayStayEmpty(topic string) bool {
	return failures().MatchString(topic) || IsNoEventTopic(topic)
}

// IsNoEventTopic reports whether a topic is named after retries, dead letters or a framework's own records.
// payment.failed is none of these, because it may have the events of a saga.
func IsNoEventTopic(topic string) bool {
	isSetAside := IsForDeadLetters(topic) || parked().MatchString(topic)
	return isSetAside || retries().MatchString(topic) || IsFrameworkTopic(topic)
}

// IsForFailuresOf reports whether a topic has the name of another one with a word for failures, as orders.failed has that of orders.
func IsForFailuresOf(topic, other string) bool {
	return topic != other && strings.Trim(failures().ReplaceAllString(topic, "$1"), "._-") == other
}

// The names of fields.
var (
	bookkeeping = text.Regexp(`(?i)(^|[^a-z])(attempts?|retry|retries|tries|redelivered|offset|partition|error|duration|latency|elapsed)($|[^a-z])`)
	id          = text.Regexp(`(?i:^(id|uuid|key)$|[_.-](id|uuid|key)$)|[a-z](Id|ID|Uuid|Key)$`)
	eventType   = text.Regexp(`(?i)(type|kind|event|action|command|operation|\bop)(_?name)?$`)
	selector    = text.Regexp(`(?i)^header |(method|status|state)(_?name)?$`)
)

var user = text.Regexp(`(?i)(^|[. _-])((user|customer|player|account|member|author|owner|buyer|seller|sender|recipient|tenant|merchant)[._-]?(id|name)?|(first|last|nick|display|full)_?name|e_?mail)$`)

// IsUser reports whether a field is named like the identity of a person or a company, such as customer or userName.
func IsUser(field string) bool { return user().MatchString(field) }

var camelHump = text.Regexp(`([a-z\d])([A-Z])`)

// IsBookkeeping reports whether a path ends in a field that a fault changes in a correct program, too, such as meta.retryCount.
func IsBookkeeping(path string) bool {
	field := path[strings.LastIndexByte(path, '.')+1:]
	return bookkeeping().MatchString(camelHump().ReplaceAllString(field, "${1}_$2"))
}

// IsID reports whether a field identifies a record, as order_id does.
func IsID(field string) bool { return id().MatchString(field) }

// IsType reports whether a field has the type of an event, as eventName does.
func IsType(field string) bool { return eventType().MatchString(field) }

// IsSelector reports whether a field may select a handler although it is no type, as payment_method does.
func IsSelector(field string) bool { return selector().MatchString(field) }

// A status has other words than an output: CANCELLED after a fault gives an order up, but orders.cancelled is an ordinary topic.
var failureWord = text.Regexp(`fail|cancel|error|reject|abort|declin|refund|compensat|dead|roll(ed)?.?back|revers|expired|timed?.?out`)

// FailureWords returns the parts of a status that say that the program has given work up, such as "fail" for PAYMENT_FAILED.
func FailureWords(status string) []string {
	return failureWord().FindAllString(strings.ToLower(status), -1)
}
