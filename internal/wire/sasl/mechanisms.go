package sasl

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

func (u *Users) newExchange(mechanism string) exchange {
	switch mechanism {
	case plain:
		return u.plain
	case oauthBearer:
		return u.newOAuth()
	}
	return (&scramExchange{users: u, mechanism: mechanism}).next
}

// plain is the exchange of PLAIN: one token with the user and the password (RFC 4616).
func (u *Users) plain(token []byte, _ time.Time) (response []byte, user string, validUntil time.Time, err error) {
	parts := bytes.Split(token, []byte{0})
	if len(parts) != 3 {
		return nil, "", time.Time{}, failf("Invalid SASL/PLAIN response: expected 3 tokens, got %d", len(parts))
	}
	authorizationID, name, password := string(parts[0]), string(parts[1]), string(parts[2])
	switch {
	case name == "":
		err = failf("Authentication failed: username not specified")
	case password == "":
		err = failf("Authentication failed: password not specified")
	case !u.HasPassword(name, password):
		err = &Error{"Authentication failed: Invalid username or password", u.explain(name)}
	case authorizationID != "" && authorizationID != name:
		err = errOtherID
	}
	return nil, name, time.Time{}, err
}

var errOtherID = failf("Authentication failed: Client requested an authorization id that is different from username")

// explain says why the password of a user is not accepted.
func (u *Users) explain(name string) error {
	switch n := u.get(name); {
	case n == nil:
		return fmt.Errorf("there is no user %q", name)
	case n.password == "":
		return fmt.Errorf("user %q has no password for PLAIN", name)
	}
	return fmt.Errorf("wrong password for user %q", name)
}

// invalidToken is the response to a token that is not accepted. The client sends another message, and only
// then the authentication fails (RFC 7628).
const invalidToken = `{"status":"invalid_token"}`

// newOAuth returns the exchange of OAUTHBEARER with unsecured tokens, which anyone can make. So they are only
// for users without a password.
func (u *Users) newOAuth() exchange {
	var rejected error
	return func(message []byte, now time.Time) ([]byte, string, time.Time, error) {
		if rejected != nil {
			return nil, "", time.Time{}, &Error{invalidToken, rejected}
		}
		authorizationID, token, err := parseOAuth(string(message))
		if err != nil {
			return nil, "", time.Time{}, err
		}
		user, validUntil, err := parseUnsecured(token)
		if err == nil {
			err = u.checkToken(user, validUntil, now)
		}
		switch {
		case err != nil:
			rejected = err
			return []byte(invalidToken), "", time.Time{}, nil
		case authorizationID != "" && authorizationID != user:
			err = failf("Authentication failed: Client requested an authorization id (%s) that is different from the token's principal name (%s)", authorizationID, user)
		}
		return nil, user, validUntil, err
	}
}

// checkToken returns why the token of a user is not accepted, nil if it is.
func (u *Users) checkToken(user string, validUntil, now time.Time) error {
	switch n := u.get(user); {
	case !now.Before(validUntil):
		return fmt.Errorf("the token of user %q expired %v ago", user, now.Sub(validUntil).Round(time.Millisecond))
	case n == nil:
		return fmt.Errorf("there is no user %q", user)
	case !n.token:
		return fmt.Errorf("user %q needs a password, not a token", user)
	}
	return nil
}

// parseOAuth parses the first message of a client (RFC 7628): a header, and key=value pairs, each of them
// after a byte 1.
func parseOAuth(message string) (authorizationID, token string, err error) {
	authorizationID, pairs, err := cutGS2(message)
	for pair := range strings.SplitSeq(pairs, "\x01") {
		if token, ok := strings.CutPrefix(pair, "auth=Bearer "); ok {
			return authorizationID, strings.TrimSpace(token), err
		}
	}
	return "", "", errMalformed
}

const maxSeconds = 1 << 40 // of a time that a client sends, so that it does not overflow

// parseUnsecured returns the claims of a JSON web token that nobody has signed (RFC 7515, appendix A.5).
func parseUnsecured(token string) (user string, validUntil time.Time, err error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 || parts[2] != "" {
		return "", time.Time{}, errors.New("the token is no JSON web token, or has a signature")
	}
	var header struct {
		Algorithm string `json:"alg"`
	}
	var claims struct {
		Subject string  `json:"sub"`
		Expires float64 `json:"exp"`
	}
	for i, v := range []any{&header, &claims} {
		text, err := base64.RawURLEncoding.DecodeString(parts[i])
		if err == nil {
			err = json.Unmarshal(text, v)
		}
		if err != nil {
			return "", time.Time{}, fmt.Errorf("the token is invalid: %w", err)
		}
	}
	if header.Algorithm != "none" || claims.Subject == "" || claims.Expires <= 0 {
		return "", time.Time{}, errors.New(`the token does not have the algorithm "none", or no subject, or no time at which it expires`)
	}
	return claims.Subject, time.UnixMilli(int64(min(claims.Expires, maxSeconds) * 1000)), nil
}
