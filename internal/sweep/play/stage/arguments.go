package stage

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the placeholders of a command for which the user has set nothing else, see spec.Program.Managed. Such a command may be
// a script with braces of its own, such as f"{brokers}" in Python.

// wholeValue matches an argument that is a placeholder, or a setting with one as its value, as in --conf=bootstrap.servers={brokers}.
var wholeValue = text.Regexp(`^([-\w.:/=\[\]]+=)?\{(brokers|brokers\.port)\}$`)

// WithBrokers returns a command in which the broker's placeholders are replaced where they are a whole argument, or its whole value after =.
func WithBrokers(args []string, b Broker) []string {
	placeholders := (&Kafka{Broker: b}).Placeholders(0)
	replaced := slices.Clone(args)
	for i, arg := range args {
		if m := wholeValue().FindStringSubmatch(arg); m != nil {
			replaced[i] = m[1] + placeholders[m[2]]
		}
	}
	return replaced
}

// KeptBrokersHint says what to do if WithBrokers leaves {brokers} in a command. Otherwise it returns "".
func KeptBrokersHint(args []string) string {
	for _, arg := range args {
		withoutVariables := strings.ReplaceAll(arg, "${brokers}", "")
		if strings.Contains(withoutVariables, "{brokers}") && !wholeValue().MatchString(arg) {
			return "{brokers} stays text inside a longer argument: pass it as an argument of its own, " +
				"or add --env 'BROKERS={brokers}', with which it is replaced everywhere"
		}
	}
	return ""
}
