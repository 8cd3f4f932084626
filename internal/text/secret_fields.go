package text

import "strings"

// This file finds the values that a text labels with a name, as a command, a header or a printed config does.

// labelled matches a name and its value: NAME=VALUE, --name VALUE, a header, or a field of JSON.
var labelled = Regexp(`(?:([\w.\[\]-]+)\\?["']?(?:=|\s=\s|:\s*)|(?:^|\s)--?([\w-]+)\s+)(?:'([^']*)'|\\?"([^"\\]*)|([^\s;&|'"\\)]+))`)

// pointsToSecret matches a value that says where a secret is, such as a variable or a file, and the scheme before one.
var pointsToSecret = Regexp(`^(?:$|[$~@-]|\.{0,2}/|(?i:bearer|basic|token)$)`)

// PointsToSecret reports whether a value after a label such as password= is not the secret itself.
func PointsToSecret(value string) bool { return pointsToSecret().MatchString(value) }

// EachLabelled visits each name of a line with its value, which begins at start.
func EachLabelled(line string, visit func(name, value string, start int)) {
	for done := 0; ; {
		rest := line[done:]
		at := labelled().FindStringSubmatchIndex(rest)
		if at == nil {
			return
		}
		nameEnd, start, end := max(at[3], at[5]), max(at[6], at[8], at[10]), max(at[7], at[9], at[11])
		visit(rest[max(at[2], at[4]):nameEnd], rest[start:end], done+start)
		done += nameEnd // a value may have names of its own, as a URL does
	}
}

// hideSecretFields hides the value of each field such as apiToken, which a program may print from a file that we do not know.
// It does not hide that value elsewhere, because a field such as dedup_token has the id of a record.
func hideSecretFields(s string) string {
	var hidden strings.Builder
	for line := range strings.Lines(s) {
		done := 0
		EachLabelled(line, func(name, value string, start int) {
			value = strings.TrimRight(value, ",.]}")
			isStandIn := PointsToSecret(value) || strings.ContainsAny(value[:1], "{[<*") || standIn().MatchString(value)
			if start >= done && !isStandIn && IsSecretField(name, value) && !IsOrdinary(value) {
				hidden.WriteString(line[done:start] + redacted)
				done = start + len(value)
			}
		})
		hidden.WriteString(line[done:])
	}
	return hidden.String()
}
