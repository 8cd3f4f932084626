package api

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// A testCA has signed a certificate for a broker and one for a client.
type testCA struct {
	pool           *x509.CertPool
	broker, client *tls.Certificate
}

func newTestCA(t *testing.T) testCA {
	t.Helper()
	authority, err := certificate.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	ca := testCA{pool: x509.NewCertPool()}
	ca.pool.AddCert(authority.Certificate)
	if ca.broker, err = authority.Issue([]string{"127.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	if ca.client, err = authority.IssueClient("billing"); err != nil {
		t.Fatal(err)
	}
	return ca
}

// mutual returns a server's configuration without a certificate.
func (ca testCA) mutual() *tls.Config {
	return &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.pool}
}

// presenting returns a client's configuration that sends c, whichever CAs the broker asks for.
func presenting(b *kafkatest.Broker, c *tls.Certificate) *tls.Config {
	config := b.TLSConfig()
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c, nil }
	return config
}

// TestMutualTLS has the code of docs/security.md.
func TestMutualTLS(t *testing.T) {
	ca := newTestCA(t)
	clientCAs, clientCertificate := ca.pool, *ca.client

	b := kafkatest.RunT(t, kafkatest.TLSConfig(&tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clientCAs}))
	config := b.TLSConfig() // trusts the broker
	config.Certificates = []tls.Certificate{clientCertificate}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DialTLSConfig(config))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.Ping(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestClientCertificate(t *testing.T) {
	ca := newTestCA(t)
	own := ca.mutual()
	own.Certificates = []tls.Certificate{*ca.broker}
	for name, config := range map[string]*tls.Config{"the broker makes its certificate": ca.mutual(), "the test has the broker's certificate": own} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Topic("orders", 3), kafkatest.TLSConfig(config), kafkatest.Brokers(3),
				kafkatest.Listen("127.0.0.1:0"), kafkatest.Listen("plaintext://127.0.0.1:0"),
				kafkatest.Fault("disconnect after produce attempt=1 times=all"))
			produce(t, newClient(t, b, kgo.DialTLSConfig(presenting(b, ca.client))), 0, 3)
			produce(t, newClient(t, b, kgo.SeedBrokers(b.Addrs()[3])), 3, 4) // the second listener of broker 1
			b.CheckExactlyOnce(t, "orders")
			for _, address := range b.Addrs()[:3] {
				if newClient(t, b, kgo.SeedBrokers(address), kgo.DialTLSConfig(b.TLSConfig())).Ping(t.Context()) == nil {
					t.Errorf("%s serves a client without a certificate", address)
				}
			}
			if config.GetCertificate != nil {
				t.Error("the broker has changed the test's configuration")
			}
			if hasCA, want := b.CAFile() != "", config != own; hasCA != want {
				t.Errorf("CAFile returns %q", b.CAFile())
			}
		})
	}
}

func TestRejectedClientCertificate(t *testing.T) {
	ca, other := newTestCA(t), newTestCA(t)
	const rejected = "the certificate of the client was rejected: "
	for _, tt := range []struct {
		name string
		sent *tls.Certificate
		want string
	}{
		{"none", new(tls.Certificate), "the client has sent no certificate, but this port needs one: it has none, or none from a CA that this port accepts"},
		{"another CA", other.client, rejected + `"CN=billing", issued by "CN=Fencepost test CA": x509: certificate signed by unknown authority`},
		{"one for a server", ca.broker, rejected + `"CN=Fencepost broker", issued by "CN=Fencepost test CA": x509: certificate specifies an incompatible key usage`},
	} {
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			t.Run(tt.name+" with "+tls.VersionName(version), func(t *testing.T) {
				core, logs := observer.New(zap.InfoLevel)
				server := ca.mutual()
				server.MaxVersion = version
				b := kafkatest.RunT(t, kafkatest.TLSConfig(server), kafkatest.Log(zap.New(core)))
				if err := newClient(t, b, kgo.DialTLSConfig(presenting(b, ca.client))).Ping(t.Context()); err != nil {
					t.Errorf("with the right certificate: %v", err)
				}
				if newClient(t, b, kgo.DialTLSConfig(presenting(b, tt.sent)), kgo.RetryTimeout(time.Millisecond)).Ping(t.Context()) == nil {
					t.Fatal("the broker serves the client")
				}
				commandtest.WaitUntil(t, "the broker logs", func() bool { return logs.FilterMessage("connection closed").Len() > 0 })
				fields := logs.FilterMessage("connection closed").All()[0].ContextMap()
				if got := fmt.Sprint(fields["reason"], ": ", fields["detail"]); !strings.HasPrefix(got, tt.want) {
					t.Errorf("the log has %q, want %q", got, tt.want)
				}
			})
		}
	}
}
