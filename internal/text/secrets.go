package text

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// This file says what is a secret. A Redactor then hides it by its value.

// secretName matches the name of a variable whose value is a secret.
var secretName = Regexp(`(?i)(?:token|key|secret|pass(?:word|wd|phrase)?|_pwd|credentials?|authorization)[_\d]*$|(?:^|_)secret_`)

// IsSecretName reports whether the value of a variable is a secret, as with API_TOKEN.
func IsSecretName(name string) bool { return secretName().MatchString(name) }

func endsWithAny(s string, ends ...string) bool {
	return slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(s, end) })
}

// IsIdempotencyKey reports whether a header or a field is named like Idempotency-Key.
func IsIdempotencyKey(name string) bool { return strings.Contains(strings.ToLower(name), "idempoten") }

// IsSecretField reports whether a field has a secret. A plain "key" is mostly the key of a record. The value may be "" if it is not known.
// The function uses no regular expression, because a response may have a million fields.
func IsSecretField(name, value string) bool {
	name = strings.ToLower(name)
	stem := strings.TrimRight(name, "]_0123456789")
	last := stem[strings.LastIndexAny(stem, "[_.-")+1:]
	stem = strings.TrimSuffix(stem, "s")
	kind, isKey := strings.CutSuffix(stem, "key")
	isSecret := endsWithAny(stem, "token", "secret", "password", "passwd", "passphrase", "credential", "authorization", "jwt", "bearer", "cookie") ||
		last == "pass" || last == "pwd" || last == "auth" ||
		isKey && endsWithAny(strings.TrimRight(kind, "_.-"), "api", "access", "secret", "private", "auth") ||
		len(value) >= minPart && strings.Contains(name, "password") // as in password_confirmation, but not password_required
	return isSecret && !IsIdempotencyKey(name)
}

// MayNameSecret reports whether a header or a parameter has a name such as key or sig, which says little without its value.
func MayNameSecret(name string) bool {
	return endsWithAny(strings.ToLower(name), "key", "sig", "signature", "session", "sessionid", "session-id", "session_id") && !IsIdempotencyKey(name)
}

// IsSecretParameter is IsSecretField for a parameter of a URL or of a command.
func IsSecretParameter(name, value string) bool {
	return IsSecretField(name, value) || MayNameSecret(name) && IsToken(value)
}

var tokenShape = Regexp(`^[\w+/=.~%|-]*(?:\w{12}|[\w+/-]{32})[\w+/=.~%|-]*$`)

// IsToken reports whether a value looks generated: it has 12 letters and digits in a row, or is as long as a UUID.
func IsToken(value string) bool {
	has := func(class func(rune) bool) bool { return strings.ContainsFunc(value, class) }
	isMixed := has(unicode.IsDigit) && has(unicode.IsLetter) || len(value) >= 24 && has(unicode.IsUpper) && has(unicode.IsLower)
	return isMixed && tokenShape().MatchString(value)
}

var commonValue = Regexp(`(?i)^(?:.{1,3}|true|false|none|null)$`)

// IsTooCommonToHide reports whether the value of a variable or a cookie is a setting such as true, which must not be hidden wherever it appears.
func IsTooCommonToHide(value string) bool { return commonValue().MatchString(value) }

// minDistinct is the length from which a value is unlikely to mean something else in another place.
const minDistinct = 6

// IsShort reports whether a value is so short that it may well occur by chance.
func IsShort(value string) bool { return len(value) < minDistinct }

// IsOrdinary reports whether a value may well mean something else in another place: it is short, or a plain word such as postgres.
func IsOrdinary(value string) bool { return IsShort(value) || plainWord().MatchString(value) }

// bearer matches the credentials of an HTTP request in a command or a log.
var bearer = Regexp(`(?i)\b(?:(authorization\W{1,6})(?:bearer|basic|token|api-?key)|bearer)\s+([\w+/=.~%|-]+)`)

var (
	// userOfURL matches the scheme, the user and the password of a URL.
	userOfURL = Regexp(`(?i)([a-z]+)://([^\s:/?#@'"]+)(?::([^\s/'"@]*))?@`)
	// takesToken matches the schemes whose servers accept a token as the user.
	takesToken = Regexp(`(?i)^(?:https?|wss?|nats)$`)
	longRun    = Regexp(`[A-Za-z0-9]{16}`)
)

// IsGenerated reports whether a value is a token that is too long for a name with a number, such as customer_0001.
func IsGenerated(value string) bool { return longRun().MatchString(value) && IsToken(value) }

// isTokenAsUser reports whether the user of a URL is a secret.
func isTokenAsUser(scheme, user, password string) bool {
	if !takesToken().MatchString(scheme) {
		return IsGenerated(user) // not: postgres://billing_user1@
	}
	if password == "" {
		return !IsOrdinary(user) // not: https://git@
	}
	return IsToken(user) // as in https://TOKEN:x-oauth-basic@
}

// SecretsIn returns the secrets that a text gives away by their place: in a URL, after password=, after Bearer and after mysql -p.
// It leaves out placeholders.
func SecretsIn(s string) (secrets []string) {
	for _, m := range userinfo().FindAllStringSubmatch(s, -1) {
		password := strings.TrimSuffix(m[0][len(m[1]):], "@")
		decoded, _ := url.PathUnescape(password)
		secrets = append(secrets, password, decoded)
	}
	for _, m := range slices.Concat(loginOfDSN().FindAllStringSubmatch(s, -1), loginOfRedis().FindAllStringSubmatch(s, -1)) {
		decoded, _ := url.PathUnescape(m[2])
		secrets = append(secrets, m[2], decoded)
	}
	for _, m := range userOfURL().FindAllStringSubmatch(s, -1) {
		if decoded, _ := url.PathUnescape(m[2]); isTokenAsUser(m[1], m[2], m[3]) {
			secrets = append(secrets, m[2], decoded)
		}
	}
	secrets = append(secrets, MySQLPasswordsIn(s)...)
	for _, m := range passwordParameter().FindAllStringSubmatch(s, -1) {
		secrets = append(secrets, strings.Trim(strings.TrimRight(m[0][len(m[1]):], ",.)]}"), `'"\`))
	}
	for _, m := range bearer().FindAllStringSubmatch(s, -1) {
		if m[1] != "" || strings.ContainsFunc(m[2], unicode.IsDigit) || IsToken(m[2]) { // not: Bearer authentication failed
			secrets = append(secrets, strings.TrimRight(m[2], "."))
		}
	}
	return slices.DeleteFunc(secrets, func(v string) bool {
		return v == "" || strings.ContainsAny(v[:1], "${[<*") || standIn().MatchString(v)
	})
}
