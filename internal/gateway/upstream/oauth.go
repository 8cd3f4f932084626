package upstream

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// oauth returns a mechanism that gets tokens from an identity provider.
func (f *properties) oauth() sasl.Mechanism {
	login := f.values["sasl.jaas.config"]
	options := parseJAAS(login.value)
	value := func(name, option string) string { return cmp.Or(f.values[name].value, options[option]) }
	c := clientcredentials.Config{
		TokenURL:     f.values["sasl.oauthbearer.token.endpoint.url"].value,
		ClientID:     value("sasl.oauthbearer.client.id", "clientId"),
		ClientSecret: value("sasl.oauthbearer.client.secret", "clientSecret"),
		Scopes:       strings.Fields(value("sasl.oauthbearer.scope", "scope")),
	}
	if c.TokenURL == "" || c.ClientID == "" || c.ClientSecret == "" {
		f.errorAt(f.values["sasl.mechanism"].line, "missing credentials for OAUTHBEARER: want sasl.oauthbearer.token.endpoint.url, sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret")
	}
	extensions := map[string]string{}
	for e := range strings.SplitSeq(f.values["sasl.oauthbearer.extensions"].value, ",") {
		if key, value, ok := strings.Cut(e, "="); ok {
			extensions[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	for option, value := range options {
		if key, ok := strings.CutPrefix(option, "extension_"); ok {
			extensions[key] = value
		}
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: f.endpointTLS(login, options), DisableKeepAlives: true}
	tokens := oauth2.ReuseTokenSource(nil, &tokenSource{&c, &http.Client{Timeout: timeout, Transport: transport}})
	return oauth.Oauth(func(context.Context) (oauth.Auth, error) {
		t, err := tokens.Token()
		if err != nil {
			return oauth.Auth{}, explainToken(&c, err)
		}
		return oauth.Auth{Token: t.AccessToken, Extensions: extensions}, nil
	})
}

// endpointTLS returns the configuration of TLS for the identity provider. librdkafka has https.ca.location for it, and Java
// has the ssl settings once more as options of the login module.
func (f *properties) endpointTLS(login property, options map[string]string) *tls.Config {
	endpoint := &properties{file: f.file, values: map[string]property{"ssl.ca.location": f.values["https.ca.location"]}}
	for option, value := range options {
		if strings.HasPrefix(option, "ssl.") {
			endpoint.values[names[option]] = property{option, value, login.line}
		}
	}
	c := endpoint.tls()
	f.errs = append(f.errs, endpoint.errs...)
	return c
}

// A tokenSource gets a new token at each call.
type tokenSource struct {
	config *clientcredentials.Config
	client *http.Client
}

// unknownLifetime is how long a token is used if nothing says when it expires.
const unknownLifetime = time.Minute

// Token returns a token with the time at which it expires. A provider need not send expires_in, and brokers go by the claim exp.
func (s *tokenSource) Token() (*oauth2.Token, error) {
	t, err := s.config.Token(context.WithValue(context.Background(), oauth2.HTTPClient, s.client))
	if err != nil {
		return nil, err
	}
	if claimed, ok := expiryOf(t.AccessToken); ok && (t.Expiry.IsZero() || claimed.Before(t.Expiry)) {
		t.Expiry = claimed
	} else if t.Expiry.IsZero() {
		t.Expiry = time.Now().Add(unknownLifetime)
	}
	return t, nil
}

// expiryOf returns the claim exp of a JSON Web Token.
func expiryOf(token string) (at time.Time, ok bool) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return at, false
	}
	var claims struct{ Exp float64 }
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Exp <= 0 {
		return at, false
	}
	return time.Unix(int64(claims.Exp), 0), true
}

// explainToken says why there is no token. The library's text has several lines, and the whole URL, which may have a secret.
func explainToken(c *clientcredentials.Config, err error) *Error {
	e := &Error{Address: "sasl.oauthbearer.token.endpoint.url", Problem: err.Error(), Try: "the sasl.oauthbearer settings in the properties file", Err: err}
	if u, err := url.Parse(c.TokenURL); err == nil && u.Host != "" {
		e.Address = u.Scheme + "://" + u.Host + u.Path
	}
	if r, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		e.Problem = strings.Join(strings.Fields(r.Response.Status+" "+r.ErrorCode+" "+r.ErrorDescription), " ")
	} else if u, ok := errors.AsType[*url.Error](err); ok {
		e.Problem = u.Err.Error()
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		e.Try = "https.ca.location=FILE in the properties file, with the certificate of the provider's CA; or ssl.truststore.location in sasl.jaas.config"
	}
	e.Problem = "no token for OAUTHBEARER: " + strings.ReplaceAll(e.Problem, c.ClientSecret, "...") // a provider may repeat it
	return e
}
