// Package sasl authenticates clients as Apache Kafka does.
//
// Users has the credentials. A Session is the state of one connection: it knows which requests are
// allowed, evaluates the tokens of the client, and says when the client has to authenticate again
// (KIP-368). The package does no I/O, and the caller passes the time.
package sasl

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The mechanisms.
const (
	plain       = "PLAIN"
	scramSHA256 = "SCRAM-SHA-256"
	scramSHA512 = "SCRAM-SHA-512"
	oauthBearer = "OAUTHBEARER"
)

// Mechanisms returns the supported mechanisms.
func Mechanisms() []string { return []string{plain, scramSHA256, scramSHA512, oauthBearer} }

// minReauthInterval is how often a client may authenticate again.
const minReauthInterval = time.Second

// A Session is the authentication of one connection. Its methods must not be called concurrently.
type Session struct {
	users     *Users
	stage     stage
	mechanism string
	exchange  exchange  // evaluates the next token
	rawTokens bool      // tokens come without a request around them (SaslHandshake version 0)
	user      string    // "" before the first authentication
	expires   time.Time // zero for never

	// These are set while the client authenticates again.
	previousMechanism string
	reauthenticated   time.Time // when it last began
}

type stage uint8

const (
	awaitHandshake stage = iota
	awaitToken
	authenticated
)

// An exchange evaluates the tokens of one mechanism. It returns the user as soon as the client is
// authenticated, with the time until which the credentials are valid, zero for always.
type exchange func(token []byte, now time.Time) (response []byte, user string, validUntil time.Time, err error)

// An Error is a failed authentication.
type Error struct {
	Message string // for the client
	Cause   error  // for the log; nil if Message says everything
}

func (e *Error) Error() string {
	if e.Cause != nil {
		return e.Cause.Error()
	}
	return e.Message
}

func failf(format string, args ...any) *Error { return &Error{Message: fmt.Sprintf(format, args...)} }

// NewSession returns the state of a new connection.
func (u *Users) NewSession() *Session { return &Session{users: u} }

// User returns the name of the user, "" before the first authentication.
func (s *Session) User() string { return s.user }

// ExpectsRawToken reports whether the next frame is a token and not a request.
func (s *Session) ExpectsRawToken() bool { return s.rawTokens && s.stage == awaitToken }

// Errors of Check. After all of them the connection has to be closed.
var (
	ErrNotAuthenticated = errors.New("the client has not authenticated")
	ErrUnexpected       = errors.New("the client has not completed its authentication")
	ErrExpired          = errors.New("the session has expired")
)

// Check returns an error unless the client may send a request of an API now.
func (s *Session) Check(api int16, now time.Time) error {
	isHandshake := api == int16(kmsg.SASLHandshake)
	switch {
	case s.stage == awaitHandshake && !isHandshake && api != int16(kmsg.ApiVersions):
		return ErrNotAuthenticated
	case s.stage == awaitToken && api != int16(kmsg.SASLAuthenticate):
		return ErrUnexpected
	case s.stage == authenticated && !isHandshake && s.expired(now):
		return ErrExpired
	}
	return nil
}

func (s *Session) expired(now time.Time) bool { return !s.expires.IsZero() && !now.Before(s.expires) }

// Handshake handles a SaslHandshake request. In version 0 the tokens follow as they are. After
// UNSUPPORTED_SASL_MECHANISM the connection has to be closed.
func (s *Session) Handshake(mechanism string, version int16, now time.Time) *kerr.Error {
	if s.stage == authenticated {
		if s.expires.IsZero() || now.Sub(s.reauthenticated) < minReauthInterval {
			return kerr.IllegalSaslState
		}
		s.reauthenticated, s.previousMechanism = now, s.mechanism
	}
	if !slices.Contains(s.users.Mechanisms(), mechanism) {
		return kerr.UnsupportedSaslMechanism
	}
	s.stage, s.mechanism, s.rawTokens, s.exchange = awaitToken, mechanism, version == 0, s.users.newExchange(mechanism)
	return nil
}

// Authenticate evaluates a token of the client and returns the response. lifetime is how long the session
// lasts once the client is authenticated, 0 for ever. After an Error the connection has to be closed; any
// other error means that the client is authenticated already.
func (s *Session) Authenticate(token []byte, now time.Time) (response []byte, lifetime time.Duration, err error) {
	if s.stage != awaitToken {
		return nil, 0, kerr.IllegalSaslState
	}
	if s.previousMechanism != "" && s.previousMechanism != s.mechanism {
		return nil, 0, failf("SASL mechanism '%s' requested by client is not supported for re-authentication of mechanism '%s'", s.mechanism, s.previousMechanism)
	}
	response, user, validUntil, err := s.exchange(token, now)
	switch {
	case err != nil:
		return nil, 0, s.failure(err)
	case user == "":
		return response, 0, nil
	case s.user != "" && s.user != user:
		return nil, 0, failf("Cannot change principals during re-authentication from User.%s: User.%s", s.user, user)
	}
	s.stage, s.user, s.exchange, s.expires = authenticated, user, nil, validUntil
	if limit := s.users.Lifetime; limit > 0 && (validUntil.IsZero() || validUntil.After(now.Add(limit))) {
		s.expires = now.Add(limit)
	}
	if !s.expires.IsZero() {
		lifetime = s.expires.Sub(now)
	}
	return response, lifetime, nil
}

// failure returns the error for the client after an exchange failed. If err is not an *Error, the client gets
// Kafka's general message, and only the log has the cause.
func (s *Session) failure(err error) *Error {
	if e := (*Error)(nil); errors.As(err, &e) {
		return e
	}
	phase := "authentication"
	if s.user != "" {
		phase = "re-authentication"
	}
	return &Error{fmt.Sprintf("Authentication failed during %s due to invalid credentials with SASL mechanism %s", phase, s.mechanism), err}
}
