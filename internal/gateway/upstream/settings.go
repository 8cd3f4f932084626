package upstream

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// names has the settings that Parse reads, with the names of Java and librdkafka. Those with the same meaning have
// the same value.
var names = map[string]string{
	"bootstrap.servers":                                 "bootstrap.servers",
	"metadata.broker.list":                              "bootstrap.servers",
	"security.protocol":                                 "security.protocol",
	"sasl.mechanism":                                    "sasl.mechanism",
	"sasl.mechanisms":                                   "sasl.mechanism",
	"sasl.username":                                     "sasl.username",
	"sasl.password":                                     "sasl.password",
	"sasl.jaas.config":                                  "sasl.jaas.config",
	"sasl.oauthbearer.token.endpoint.url":               "sasl.oauthbearer.token.endpoint.url",
	"sasl.oauthbearer.client.id":                        "sasl.oauthbearer.client.id",
	"sasl.oauthbearer.client.credentials.client.id":     "sasl.oauthbearer.client.id",
	"sasl.oauthbearer.client.secret":                    "sasl.oauthbearer.client.secret",
	"sasl.oauthbearer.client.credentials.client.secret": "sasl.oauthbearer.client.secret",
	"sasl.oauthbearer.scope":                            "sasl.oauthbearer.scope",
	"sasl.oauthbearer.extensions":                       "sasl.oauthbearer.extensions",
	"https.ca.location":                                 "https.ca.location",
	"https.ca.pem":                                      "https.ca.location",
	"ssl.ca.location":                                   "ssl.ca.location",
	"ssl.ca.pem":                                        "ssl.ca.location",
	"ssl.truststore.location":                           "ssl.ca.location",
	"ssl.truststore.certificates":                       "ssl.ca.location",
	"ssl.truststore.password":                           "ssl.truststore.password",
	"ssl.keystore.location":                             "ssl.keystore.location",
	"ssl.keystore.password":                             "ssl.keystore.password",
	"ssl.certificate.location":                          "ssl.certificate.location",
	"ssl.certificate.pem":                               "ssl.certificate.location",
	"ssl.keystore.certificate.chain":                    "ssl.certificate.location",
	"ssl.key.location":                                  "ssl.key.location",
	"ssl.key.pem":                                       "ssl.key.location",
	"ssl.keystore.key":                                  "ssl.key.location",
	"ssl.endpoint.identification.algorithm":             "ssl.endpoint.identification.algorithm",
	"enable.ssl.certificate.verification":               "enable.ssl.certificate.verification",

	// These have no effect.
	"ssl.keystore.type":                         "", // the content of the file shows it
	"ssl.crl.location":                          "",
	"sasl.oauthbearer.config":                   "",
	"sasl.oauthbearer.jwks.endpoint.url":        "",
	"sasl.oauthbearer.jwks.endpoint.refresh.ms": "",
}

// Parse parses the content of a properties file. The name is for errors, such as
//
//	client.properties:3: invalid security.protocol "SASL": want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
func Parse(name string, data []byte) (*Config, error) {
	f := &properties{file: name, values: make(map[string]property)}
	f.parse(data)
	if err := f.err(); err != nil {
		return nil, err
	}
	c := &Config{Seeds: splitAddresses(f.values["bootstrap.servers"].value), Unused: f.unused(), credentialsHint: f.credentialsHint()}
	encrypted, authenticated := f.protocol()
	if encrypted {
		c.TLS = f.tls()
	}
	if authenticated {
		c.SASL = f.sasl()
	}
	if err := f.err(); err != nil {
		return nil, err
	}
	return c, nil
}

// protocol returns what security.protocol says.
func (f *properties) protocol() (encrypted, authenticated bool) {
	p, ok := f.values["security.protocol"]
	if !ok {
		f.checkUnused("sasl.username", "SASL_SSL or SASL_PLAINTEXT")
		f.checkUnused("sasl.jaas.config", "SASL_SSL or SASL_PLAINTEXT")
		f.checkUnused("ssl.ca.location", "SSL or SASL_SSL")
		return false, false
	}
	switch strings.ToUpper(p.value) {
	case "PLAINTEXT":
	case "SSL":
		return true, false
	case "SASL_PLAINTEXT":
		return false, true
	case "SASL_SSL":
		return true, true
	default:
		f.invalid(p, "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")
	}
	return false, false
}

// checkUnused adds an error for a setting that has no effect without security.protocol.
func (f *properties) checkUnused(name, want string) {
	if p, ok := f.values[name]; ok {
		f.errorAt(p.line, "%s has no effect without security.protocol: want security.protocol=%s", p.name, want)
	}
}

// sasl returns fencepost's credentials.
func (f *properties) sasl() sasl.Mechanism {
	m, ok := f.values["sasl.mechanism"]
	if !ok {
		f.errorAt(f.values["security.protocol"].line, "missing sasl.mechanism for this security.protocol: want %s", text.JoinOr(ownMechanisms))
		return nil
	}
	name := strings.ToUpper(m.value)
	switch {
	case slices.Contains(ownMechanisms, name):
		return f.credentials(name)
	case IsHostMechanism(name):
		f.errorAt(m.line, "%s does not work through fencepost, because the client authenticates for the host name of the broker: want a listener of the cluster with PLAIN or SCRAM", name)
	default:
		f.invalid(m, ownMechanisms...)
	}
	return nil
}

// credentials returns a mechanism with fencepost's credentials.
func (f *properties) credentials(mechanism string) sasl.Mechanism {
	if mechanism == "OAUTHBEARER" {
		return f.oauth()
	}
	user, pass, isToken := f.user()
	if mechanism == "PLAIN" {
		return plain.Auth{User: user, Pass: pass}.AsMechanism()
	}
	auth := scram.Auth{User: user, Pass: pass, IsToken: isToken}
	if mechanism == "SCRAM-SHA-256" {
		return auth.AsSha256Mechanism()
	}
	return auth.AsSha512Mechanism()
}

// user returns the user and the password of librdkafka's settings or of Java's.
func (f *properties) user() (user, pass string, isToken bool) {
	j, ok := f.values["sasl.jaas.config"]
	if !ok {
		user, pass = f.values["sasl.username"].value, f.values["sasl.password"].value
		if user == "" || pass == "" {
			f.errorAt(f.values["security.protocol"].line, "missing credentials for this security.protocol: want sasl.username and sasl.password, or sasl.jaas.config")
		}
		return user, pass, false
	}
	options := parseJAAS(j.value)
	user, pass = options["username"], options["password"]
	if user == "" || pass == "" {
		f.errorAt(j.line, `missing username or password in %s: want LOGIN_MODULE required username="USER" password="PASSWORD";`, j.name)
	}
	return user, pass, options["tokenauth"] == "true"
}

// jaasOption is an option of a login module. Its value may be in quotes.
var jaasOption = text.Regexp(`([\w.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;"']+))`)

var jaasEscape = text.Regexp(`\\(.)`)

// parseJAAS returns the options of a login module.
func parseJAAS(text string) map[string]string {
	options := make(map[string]string)
	for _, m := range jaasOption().FindAllStringSubmatch(text, -1) {
		options[m[1]] = jaasEscape().ReplaceAllString(m[2]+m[3], "$1") + m[4]
	}
	return options
}

// credentialsHint says what may be wrong with credentials that a broker rejects, or returns "".
func (f *properties) credentialsHint() string {
	for _, name := range []string{"sasl.password", "sasl.username"} {
		if isQuoted().MatchString(f.values[name].value) {
			return name + " without the quotes around it: in a properties file they are part of the value"
		}
	}
	for _, name := range []string{"sasl.password", "sasl.username", "sasl.jaas.config"} {
		if strings.Contains(f.values[name].value, "${") {
			return "the value itself in " + name + ": fencepost does not replace ${...}"
		}
	}
	return ""
}

var (
	isQuoted  = text.Regexp(`^["'“„‘].*["'”“’]$`)
	firstWord = text.Regexp(`^["']?[\pL\d_-]{0,30}["';.,]?`)
)

// invalid adds an error that lists the valid values of a property.
func (f *properties) invalid(p property, choices ...string) {
	word := firstWord().FindString(p.value)
	shown := word
	if word != p.value { // the rest may be further settings, with a password
		shown += "..."
	}
	s := fmt.Sprintf("invalid %s %q: want %s", p.name, shown, text.JoinOr(choices))
	if near := text.Suggest(word, choices); near != "" {
		s += fmt.Sprintf("; did you mean %q?", near)
	}
	f.errorAt(p.line, "%s", s)
}
