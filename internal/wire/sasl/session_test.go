package sasl

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var start = time.Unix(1_800_000_000, 0)

// newUsers returns users with the password "secret", and "robot", who needs a token.
func newUsers() *Users {
	u := NewUsers()
	u.Set("app", "secret")
	u.Set("a=b,c", "secret")
	u.Set("robot", "")
	return u
}

func plainToken(user, password string) string { return "\x00" + user + "\x00" + password }

func oauthMessage(claims string) string {
	return "n,,\x01auth=Bearer " + unsecured(claims) + "\x01\x01"
}

func unsecured(claims string) string {
	e := base64.RawURLEncoding.EncodeToString
	return e([]byte(`{"alg":"none"}`)) + "." + e([]byte(claims)) + "."
}

// begin sends a SaslHandshake, which has to succeed.
func begin(t *testing.T, s *Session, mechanism string, now time.Time) {
	t.Helper()
	if err := s.Handshake(mechanism, 1, now); err != nil {
		t.Fatalf("handshake: %v", err)
	}
}

// login authenticates with PLAIN and returns the error.
func login(t *testing.T, s *Session, user, password string, now time.Time) error {
	t.Helper()
	begin(t, s, plain, now)
	_, _, err := s.Authenticate([]byte(plainToken(user, password)), now)
	return err
}

func wantMessage(t *testing.T, err error, want string) {
	t.Helper()
	var failed *Error
	if !errors.As(err, &failed) || failed.Message != want {
		t.Errorf("error %v, want one with the message %q", err, want)
	}
}

func TestPlain(t *testing.T) {
	const failed = "Authentication failed: "
	for _, tt := range []struct{ name, token, message string }{
		{"right", plainToken("app", "secret"), ""},
		{"with an authorization id", "app" + plainToken("app", "secret"), ""},
		{"another authorization id", "other" + plainToken("app", "secret"), failed + "Client requested an authorization id that is different from username"},
		{"wrong password", plainToken("app", "Secret"), failed + "Invalid username or password"},
		{"unknown user", plainToken("nobody", "secret"), failed + "Invalid username or password"},
		{"a user who needs a token", plainToken("robot", "secret"), failed + "Invalid username or password"},
		{"no user", plainToken("", "secret"), failed + "username not specified"},
		{"no password", plainToken("robot", ""), failed + "password not specified"},
		{"one part", "app", "Invalid SASL/PLAIN response: expected 3 tokens, got 1"},
		{"four parts", plainToken("app", "secret\x00"), "Invalid SASL/PLAIN response: expected 3 tokens, got 4"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newUsers().NewSession()
			begin(t, s, plain, start)
			_, lifetime, err := s.Authenticate([]byte(tt.token), start)
			if tt.message != "" {
				wantMessage(t, err, tt.message)
			} else if err != nil || s.User() != "app" || lifetime != 0 {
				t.Errorf("user %q, lifetime %v, error %v, want app for ever", s.User(), lifetime, err)
			}
		})
	}
}

// scramLogin authenticates with franz-go's client, which also checks that the server knows the password.
func scramLogin(t *testing.T, s *Session, mechanism, user, password string) error {
	t.Helper()
	auth := scram.Auth{User: user, Pass: password}
	client := auth.AsSha256Mechanism()
	if mechanism == scramSHA512 {
		client = auth.AsSha512Mechanism()
	}
	begin(t, s, mechanism, start)
	c, token, err := client.Authenticate(t.Context(), "")
	for done := false; !done && err == nil; {
		var response []byte
		if response, _, err = s.Authenticate(token, start); err == nil {
			done, token, err = c.Challenge(response)
		}
	}
	return err
}

func TestScram(t *testing.T) {
	for _, mechanism := range []string{scramSHA256, scramSHA512} {
		t.Run(mechanism, func(t *testing.T) {
			u := newUsers()
			for _, user := range []string{"app", "a=b,c"} {
				if err := scramLogin(t, u.NewSession(), mechanism, user, "secret"); err != nil {
					t.Errorf("user %q: %v", user, err)
				}
			}
			message := "Authentication failed during authentication due to invalid credentials with SASL mechanism " + mechanism
			for _, c := range [][2]string{{"app", "Secret"}, {"nobody", "secret"}, {"robot", "secret"}} {
				wantMessage(t, scramLogin(t, u.NewSession(), mechanism, c[0], c[1]), message)
			}
		})
	}
}

func TestOAuth(t *testing.T) {
	exp := func(d time.Duration) string { return fmt.Sprintf(`"exp":%d`, start.Add(d).Unix()) }
	valid := `{"sub":"robot",` + exp(time.Minute) + `}`
	for _, tt := range []struct{ name, message, status string }{
		{"valid", oauthMessage(valid), ""},
		{"expired", oauthMessage(`{"sub":"robot",` + exp(0) + `}`), invalidToken},
		{"never expires", oauthMessage(`{"sub":"robot"}`), invalidToken},
		{"no subject", oauthMessage(`{` + exp(time.Minute) + `}`), invalidToken},
		{"unknown user", oauthMessage(`{"sub":"nobody",` + exp(time.Minute) + `}`), invalidToken},
		{"a user with a password", oauthMessage(`{"sub":"app",` + exp(time.Minute) + `}`), invalidToken},
		{"no JSON", oauthMessage("x"), invalidToken},
		{"signed", strings.Replace(oauthMessage(valid), ".\x01", ".c2ln\x01", 1), invalidToken},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newUsers().NewSession()
			begin(t, s, oauthBearer, start)
			response, lifetime, err := s.Authenticate([]byte(tt.message), start)
			if err != nil || string(response) != tt.status {
				t.Fatalf("response %q and error %v, want %q", response, err, tt.status)
			}
			if tt.status == "" {
				if s.User() != "robot" || lifetime != time.Minute {
					t.Errorf("user %q for %v, want robot for 1m, as long as the token", s.User(), lifetime)
				}
				return
			}
			_, _, err = s.Authenticate([]byte{1}, start)
			wantMessage(t, err, tt.status)
		})
	}
}

func TestCheck(t *testing.T) {
	u := newUsers()
	u.Lifetime = time.Minute
	s := u.NewSession()
	check := func(stage string, now time.Time, want map[kmsg.Key]error) {
		t.Helper()
		for api, err := range want {
			if got := s.Check(int16(api), now); !errors.Is(got, err) {
				t.Errorf("%s: error %v for %s, want %v", stage, got, api.Name(), err)
			}
		}
	}
	check("at first", start, map[kmsg.Key]error{
		kmsg.ApiVersions: nil, kmsg.SASLHandshake: nil, kmsg.SASLAuthenticate: ErrNotAuthenticated, kmsg.Metadata: ErrNotAuthenticated,
	})
	begin(t, s, plain, start)
	check("after the handshake", start, map[kmsg.Key]error{
		kmsg.ApiVersions: ErrUnexpected, kmsg.SASLHandshake: ErrUnexpected, kmsg.SASLAuthenticate: nil, kmsg.Produce: ErrUnexpected,
	})
	if _, lifetime, err := s.Authenticate([]byte(plainToken("app", "secret")), start); err != nil || lifetime != time.Minute {
		t.Fatalf("lifetime %v, error %v, want 1m", lifetime, err)
	}
	check("in the session", start.Add(time.Minute-1), map[kmsg.Key]error{kmsg.SASLHandshake: nil, kmsg.Produce: nil, kmsg.ApiVersions: nil})
	check("after the session", start.Add(time.Minute), map[kmsg.Key]error{
		kmsg.SASLHandshake: nil, kmsg.Produce: ErrExpired, kmsg.ApiVersions: ErrExpired, kmsg.SASLAuthenticate: ErrExpired,
	})
}

func TestReauthentication(t *testing.T) {
	session := func(lifetime time.Duration) *Session {
		u := newUsers()
		u.Set("other", "secret")
		u.Lifetime = lifetime
		s := u.NewSession()
		if err := login(t, s, "app", "secret", start); err != nil {
			t.Fatal(err)
		}
		return s
	}
	t.Run("extends the session, at most once a second", func(t *testing.T) {
		s := session(time.Minute)
		again := start.Add(2 * time.Minute) // late, but the first request
		if err := login(t, s, "app", "secret", again); err != nil {
			t.Fatal(err)
		}
		if err := s.Check(int16(kmsg.Produce), again.Add(59*time.Second)); err != nil {
			t.Error(err)
		}
		if err := s.Handshake(plain, 1, again.Add(time.Second-1)); !errors.Is(err, kerr.IllegalSaslState) {
			t.Errorf("error %v within a second, want ILLEGAL_SASL_STATE", err)
		}
		begin(t, s, plain, again.Add(time.Second))
	})
	t.Run("only if the session has a limit", func(t *testing.T) {
		if err := session(0).Handshake(plain, 1, start.Add(time.Hour)); !errors.Is(err, kerr.IllegalSaslState) {
			t.Errorf("error %v, want ILLEGAL_SASL_STATE", err)
		}
	})
	t.Run("with another user", func(t *testing.T) {
		wantMessage(t, login(t, session(time.Minute), "other", "secret", start), "Cannot change principals during re-authentication from User.app: User.other")
	})
	t.Run("with another mechanism", func(t *testing.T) {
		s := session(time.Minute)
		begin(t, s, scramSHA256, start)
		_, _, err := s.Authenticate([]byte("n,,n=app,r=abc"), start)
		wantMessage(t, err, "SASL mechanism 'SCRAM-SHA-256' requested by client is not supported for re-authentication of mechanism 'PLAIN'")
	})
	t.Run("after the password has changed", func(t *testing.T) {
		s := session(time.Minute)
		s.users.Set("app", "new")
		wantMessage(t, login(t, s, "app", "secret", start), "Authentication failed: Invalid username or password")
	})
}

// TestScramNonceTwice authenticates like librdkafka before 2.6.1, which repeats its nonce once more than it should.
func TestScramNonceTwice(t *testing.T) {
	u := newUsers()
	s := u.NewSession()
	begin(t, s, scramSHA256, start)
	const first = "n=app,r=client"
	response, _, err := s.Authenticate([]byte("n,,"+first), start)
	if err != nil {
		t.Fatal(err)
	}
	nonce, _, _ := strings.Cut(string(response), ",")
	last := "c=biws,r=client" + strings.TrimPrefix(nonce, "r=")

	keys := u.get("app").scram[scramSHA256]
	salted, err := pbkdf2.Key(sha256.New, "secret", keys.salt, keys.iterations, sha256.Size)
	if err != nil {
		t.Fatal(err)
	}
	proof := keys.sign(keys.stored, first+","+string(response)+","+last)
	subtle.XORBytes(proof, proof, keys.sign(salted, "Client Key"))
	if _, _, err = s.Authenticate([]byte(last+",p="+base64.StdEncoding.EncodeToString(proof)), start); err != nil || s.User() != "app" {
		t.Errorf("user %q, error %v, want app", s.User(), err)
	}
}

// FuzzAuthenticate checks that nobody gets in without the password, whatever the tokens are.
func FuzzAuthenticate(f *testing.F) {
	f.Add(0, []byte(plainToken("app", "secreT")), []byte{})
	f.Add(1, []byte("n,,n=app,r=abc"), []byte("c=biws,r=abc,p=AAAA"))
	f.Add(3, []byte(oauthMessage(`{"sub":"app","exp":1e300}`)), []byte{1})
	u := NewUsers()
	u.Set("app", "a password that nobody guesses")
	f.Fuzz(func(t *testing.T, mechanism int, first, second []byte) {
		s := u.NewSession()
		begin(t, s, Mechanisms()[uint(mechanism)%4], start)
		for _, token := range [][]byte{first, second} {
			if _, _, err := s.Authenticate(token, start); err != nil {
				break
			}
		}
		if s.User() != "" || s.Check(int16(kmsg.Metadata), start) == nil {
			t.Errorf("user %q is authenticated", s.User())
		}
	})
}
