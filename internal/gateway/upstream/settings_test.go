package upstream_test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"software.sslmate.com/src/go-pkcs12"
)

func TestParse(t *testing.T) {
	for _, c := range []struct{ name, properties, user, mechanism string }{
		{"librdkafka", "security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=app\nsasl.password=secret", "app", "PLAIN"},
		{"Java", `
# from the cluster's page
security.protocol = SASL_PLAINTEXT
sasl.mechanism: SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
    username="app" \
    password="a \"secret\"; with = and \\";
acks=all`, "app", "SCRAM-SHA-512"},
		{"Java without quotes", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=PlainLoginModule required username=app password=secret;", "app", "PLAIN"},
		{"other settings", "security.protocol PLAINTEXT\r\nssl.protocol=TLSv1.3\r\nsasl.login.class=\r\nssl.keystore.type=PKCS12\r\nsasl.oauthbearer.scope.claim.name=x\r\nclient.id=x\r\nsession.timeout.ms=45000\r\n", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			config, err := upstream.Parse("client.properties", []byte("bootstrap.servers=kafka-1:9092, kafka-2:9092\n"+c.properties))
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(config.Seeds, []string{"kafka-1:9092", "kafka-2:9092"}) {
				t.Errorf("seeds %q", config.Seeds)
			}
			if c.mechanism == "" {
				if config.SASL != nil {
					t.Errorf("SASL with %s, want none", config.SASL.Name())
				}
				return
			}
			if config.SASL == nil || config.SASL.Name() != c.mechanism {
				t.Fatalf("SASL %v, want %s", config.SASL, c.mechanism)
			}
			_, first, err := config.SASL.Authenticate(t.Context(), "kafka-1")
			if err != nil || !strings.Contains(string(first), c.user) {
				t.Errorf("first message %q, error %v: want the user %q", first, err, c.user)
			}
		})
	}
}

func TestParseError(t *testing.T) {
	for _, c := range []struct{ properties, want string }{
		{"security.protocl=SSL", `f:1: unknown setting "security.protocl"; did you mean "security.protocol"?`},
		{"\nsecurity.protocol=SASL_TLS", `f:2: invalid security.protocol "SASL_TLS": want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; did you mean "SASL_SSL"?`},
		{"security.protocol=SASL_SSL", "f:1: missing sasl.mechanism for this security.protocol: want PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER"},
		{"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN", "f:1: missing credentials for this security.protocol: want sasl.username and sasl.password, or sasl.jaas.config"},
		{"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=PlainLoginModule required;", `f:3: missing username or password in sasl.jaas.config: want LOGIN_MODULE required username="USER" password="PASSWORD";`},
		{"security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER", "f:2: missing credentials for OAUTHBEARER: want sasl.oauthbearer.token.endpoint.url, sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret"},
		{"sasl.username=app", "f:1: sasl.username has no effect without security.protocol: want security.protocol=SASL_SSL or SASL_PLAINTEXT"},
		{"security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI", "f:2: GSSAPI does not work through fencepost, because the client authenticates for the host name of the broker: want a listener of the cluster with PLAIN or SCRAM"},
		{"security.protocol=SASL_SSL\nsasl.username=a\nsasl.password=b\nsasl.mechanism=SCRAM-SHA-265", `f:4: invalid sasl.mechanism "SCRAM-SHA-265": want PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER; did you mean "SCRAM-SHA-256"?`},
		{`security.protocol=SSL` + "\n" + `ssl.ca.location=C:\certs\ca.pem`, `f:2: ssl.ca.location: a single backslash: want \\ for a backslash, or / in the name of a file`},
		{"security.protocol=SSL\nssl.ca.location=missing.pem", "f:2: ssl.ca.location: open missing.pem: no such file or directory"},
		{"security.protocol=SSL\nssl.truststore.location=settings_test.go", "f:2: ssl.truststore.location: want PEM or PKCS12"},
		{"security.protocol=SSL\nssl.endpoint.identification.algorithm=off", `f:2: invalid ssl.endpoint.identification.algorithm "off": want https or none`},
	} {
		if _, err := upstream.Parse("f", []byte(c.properties)); err == nil || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.properties, err, c.want)
		}
	}
}

func TestSecretsAreNotInErrors(t *testing.T) {
	for _, properties := range []string{
		`sasl.password=hunter2\x`, "sasl.pasword=hunter2", "sasl.jaas.config=PlainLoginModule required password=hunter2;",
		"security.protocol=SSL\nssl.truststore.location=settings_test.go\nssl.truststore.password=hunter2",
	} {
		if _, err := upstream.Parse("f", []byte(properties)); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: error %v, want one without the password", properties, err)
		}
	}
}

// TestClientCertificate connects to a server that needs a certificate of its clients.
func TestClientCertificate(t *testing.T) {
	ca, c := issue(t, "127.0.0.1")
	chain, key := pemFiles(t, c)
	c.Leaf, _ = x509.ParseCertificate(c.Certificate[0])
	truststore, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.Certificate}, "secret")
	if err != nil {
		t.Fatal(err)
	}
	keystore, err := pkcs12.Modern.Encode(c.PrivateKey, c.Leaf, nil, "secret")
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{*c}, ClientAuth: tls.RequireAnyClientCert})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	pkcs12 := "ssl.truststore.location=" + write(t, "trust.p12", string(truststore)) + "\nssl.truststore.password=secret\n" +
		"ssl.keystore.location=" + write(t, "key.p12", string(keystore)) + "\nssl.keystore.password="
	for _, properties := range []string{
		"ssl.ca.location=" + write(t, "ca.pem", string(ca.PEM())) + "\nssl.certificate.location=" + chain + "\nssl.key.location=" + key,
		pkcs12 + "secret",
	} {
		config, err := upstream.Read(write(t, "client.properties", "security.protocol=SSL\n"+properties), l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		accepted := make(chan error, 1)
		go func() {
			conn, err := l.Accept()
			if err == nil {
				defer conn.Close()
				_, err = conn.Read(make([]byte, 1))
			}
			accepted <- err
		}()
		var conn net.Conn
		if conn, err = config.Dial(t.Context(), l.Addr().String()); err == nil {
			_, err = conn.Write([]byte{0})
			defer conn.Close()
		}
		if serverErr := <-accepted; err != nil || serverErr != nil {
			t.Errorf("error of the client %v, of the server %v", err, serverErr)
		}
	}

	_, err = upstream.Parse("f", []byte("security.protocol=SSL\n"+pkcs12+"wrong"))
	if want := "f:4: ssl.keystore.location: wrong or missing ssl.keystore.password"; err == nil || err.Error() != want {
		t.Errorf("error %v, want %s", err, want)
	}
}
