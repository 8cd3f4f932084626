package phrase

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// plainValue matches a value that is safe to print: words, or a number or a date, also after a name.
var plainValue = text.Regexp(`^(?:[\pL_. -]{0,48}\d{0,3}|(?:[\pL_]+=)?[-+$€]?[\d.,:eE+-]+)$`)

// IsSecretValue reports whether a wrong value has to stay out of reports. Rows are the user's data, and any longer text in them may be a secret.
func IsSecretValue(s compare.Subject) bool {
	maySecret := func(value string) bool {
		return text.IsToken(value) || !text.IsOrdinary(value) && !plainValue().MatchString(value)
	}
	isNamed := text.IsSecretName(s.Field) || text.IsSecretField(s.Field, "") || strings.Contains(strings.ToLower(s.Field), "password")
	if s.IsOfInput {
		return isNamed
	}
	return isNamed || maySecret(s.Got) || maySecret(s.Want)
}

// ShownValue returns a wrong value, or the right one, for a sentence.
func ShownValue(s compare.Subject, value string) string {
	switch {
	case value == "":
		return "empty"
	case value == compare.AnyTime:
		return "another time"
	case s.Excess != 0:
		return value
	}
	return Quote(value)
}
