package broker

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"strconv"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kmsg"
	kgosasl "github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// connectSASL connects to a listener that lets in user "app" with the password "secret" for a minute.
func (b *testBroker) connectSASL() *client {
	users := sasl.NewUsers()
	users.Set("app", "secret")
	users.Lifetime = time.Minute
	return b.connectVia(wire.AdvertisedAddr{Node: 1, Users: users})
}

func saslHandshakeRequest(mechanism string) *kmsg.SASLHandshakeRequest {
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version, req.Mechanism = 1, mechanism
	return req
}

func saslAuthenticateRequest(password string) *kmsg.SASLAuthenticateRequest {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 2, []byte("\x00app\x00"+password)
	return req
}

func (c *client) saslHandshake(mechanism string) *kmsg.SASLHandshakeResponse {
	c.t.Helper()
	return c.do(saslHandshakeRequest(mechanism)).(*kmsg.SASLHandshakeResponse)
}

func (c *client) saslAuthenticate(password string) *kmsg.SASLAuthenticateResponse {
	c.t.Helper()
	return c.do(saslAuthenticateRequest(password)).(*kmsg.SASLAuthenticateResponse)
}

func TestSASL(t *testing.T) {
	b := startBroker(t, Options{})
	t.Run("right password", func(t *testing.T) {
		c := b.connectSASL()
		resp := c.saslHandshake("PLAIN")
		wantCode(t, resp.ErrorCode, "NONE")
		want(t, "mechanisms", resp.SupportedMechanisms, []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"})
		auth := c.saslAuthenticate("secret")
		wantCode(t, auth.ErrorCode, "NONE")
		want(t, "lifetime", auth.SessionLifetimeMillis, int64(60_000))

		auth = c.saslAuthenticate("secret")
		wantCode(t, auth.ErrorCode, "ILLEGAL_SASL_STATE")
		want(t, "message", *auth.ErrorMessage, "SaslAuthenticate request received after successful authentication")
	})
	t.Run("wrong password", func(t *testing.T) {
		c := b.connectSASL()
		c.saslHandshake("PLAIN")
		auth := c.saslAuthenticate("wrong")
		wantCode(t, auth.ErrorCode, "SASL_AUTHENTICATION_FAILED")
		want(t, "message", *auth.ErrorMessage, "Authentication failed: Invalid username or password")
		c.wantClosed()
	})
	t.Run("unknown mechanism", func(t *testing.T) {
		c := b.connectSASL()
		resp := c.saslHandshake("GSSAPI")
		wantCode(t, resp.ErrorCode, "UNSUPPORTED_SASL_MECHANISM")
		want(t, "mechanisms", resp.SupportedMechanisms, sasl.Mechanisms())
		c.wantClosed()
	})
	t.Run("a listener without SASL", func(t *testing.T) {
		c := b.connect()
		wantCode(t, c.saslHandshake("PLAIN").ErrorCode, "ILLEGAL_SASL_STATE")
		wantCode(t, c.saslAuthenticate("secret").ErrorCode, "ILLEGAL_SASL_STATE")
	})
}

// scramChange is a part of an AlterUserScramCredentials request. Without iterations it deletes.
type scramChange struct {
	user       string
	mechanism  int8
	iterations int32
}

func alterScramRequest(changes ...scramChange) *kmsg.AlterUserSCRAMCredentialsRequest {
	req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	for _, c := range changes {
		if c.iterations == 0 {
			req.Deletions = append(req.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: c.user, Mechanism: c.mechanism})
			continue
		}
		req.Upsertions = append(req.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: c.user, Mechanism: c.mechanism, Iterations: c.iterations, Salt: []byte("salt"), SaltedPassword: []byte("salted"),
		})
	}
	return req
}

func TestScramUserLogsIn(t *testing.T) {
	for name, c := range map[string]struct {
		mechanism func(scram.Auth) kgosasl.Mechanism
		hash      func() hash.Hash
	}{
		"SCRAM-SHA-256": {scram.Auth.AsSha256Mechanism, sha256.New},
		"SCRAM-SHA-512": {scram.Auth.AsSha512Mechanism, sha512.New},
	} {
		t.Run(name, func(t *testing.T) {
			users := sasl.NewUsers()
			b := startBroker(t, Options{Users: users})
			req := alterScramRequest(scramChange{"billing", scramTypes[name], minIterations})
			user := &req.Upsertions[0]
			var err error
			if user.SaltedPassword, err = pbkdf2.Key(c.hash, "secret", user.Salt, minIterations, c.hash().Size()); err != nil {
				t.Fatal(err)
			}
			wantCode(t, b.connect().do(req).(*kmsg.AlterUserSCRAMCredentialsResponse).Results[0].ErrorCode, "NONE")

			b.connectVia(wire.AdvertisedAddr{Node: 1, Users: users}).logIn(c.mechanism(scram.Auth{User: "billing", Pass: "secret"}))
		})
	}
}

// logIn ends the test unless the broker and the mechanism accept each other's messages.
func (c *client) logIn(mechanism kgosasl.Mechanism) {
	c.t.Helper()
	wantCode(c.t, c.saslHandshake(mechanism.Name()).ErrorCode, "NONE")
	session, token, err := mechanism.Authenticate(c.t.Context(), "")
	for done := false; !done && err == nil; {
		resp := c.do(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: token}).(*kmsg.SASLAuthenticateResponse)
		if resp.ErrorCode != 0 {
			c.t.Fatalf("logging in: %s", codeName(resp.ErrorCode))
		}
		done, token, err = session.Challenge(resp.SASLAuthBytes)
	}
	if err != nil {
		c.t.Fatalf("logging in: %v", err)
	}
}

func TestScramCredentials(t *testing.T) {
	c := startBroker(t, Options{}).connect()
	for _, tt := range []struct {
		name    string
		changes []scramChange
		codes   []string // of the results, sorted as in the request
	}{
		{"new users", []scramChange{{"app", 1, 4096}, {"other", 2, 16384}}, []string{"NONE", "NONE"}},
		{"the other mechanism", []scramChange{{"app", 2, 8192}}, []string{"NONE"}},
		{"wrong iterations", []scramChange{{"low", 1, 4095}, {"high", 1, 16385}}, []string{"UNACCEPTABLE_CREDENTIAL", "UNACCEPTABLE_CREDENTIAL"}},
		{"no name", []scramChange{{"", 1, 4096}}, []string{"UNACCEPTABLE_CREDENTIAL"}},
		{"unknown mechanism", []scramChange{{"app", 3, 4096}}, []string{"UNSUPPORTED_SASL_MECHANISM"}},
		{"the same user twice", []scramChange{{"other", 2, 0}, {"other", 1, 4096}, {"third", 1, 4096}}, []string{"DUPLICATE_RESOURCE", "NONE"}},
		{"deletions", []scramChange{{"third", 1, 0}, {"app", 1, 0}, {"nobody", 1, 0}}, []string{"NONE", "NONE", "RESOURCE_NOT_FOUND"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			resp := c.do(alterScramRequest(tt.changes...)).(*kmsg.AlterUserSCRAMCredentialsResponse)
			var codes []string
			for _, r := range resp.Results {
				codes = append(codes, codeName(r.ErrorCode))
			}
			want(t, "codes", codes, tt.codes)
		})
	}

	describe := func(users ...string) (found []string) {
		req := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
		for _, u := range users {
			req.Users = append(req.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: u})
		}
		for _, r := range c.do(req).(*kmsg.DescribeUserSCRAMCredentialsResponse).Results {
			text := r.User + " " + codeName(r.ErrorCode)
			for _, i := range r.CredentialInfos {
				text += [...]string{1: " 256:", 2: " 512:"}[i.Mechanism] + strconv.Itoa(int(i.Iterations))
			}
			found = append(found, text)
		}
		return found
	}
	want(t, "all users", describe(), []string{"app NONE 512:8192", "other NONE 512:16384"})
	want(t, "some users", describe("nobody", "app", "other", "other"), []string{"nobody RESOURCE_NOT_FOUND", "app NONE 512:8192", "other DUPLICATE_RESOURCE"})
}
