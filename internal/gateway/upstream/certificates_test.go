package upstream_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"software.sslmate.com/src/go-pkcs12"
)

// A party has a certificate with only a common name, as in Kafka's documentation.
type party struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newParty(t *testing.T, name string, issuer *party, dnsNames ...string) *party {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p := &party{key: key, cert: &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: dnsNames, NotAfter: time.Now().Add(time.Hour),
		IsCA: strings.HasSuffix(name, "CA"), BasicConstraintsValid: true,
	}}
	if issuer == nil {
		issuer = p
	}
	raw, err := x509.CreateCertificate(rand.Reader, p.cert, issuer.cert, key.Public(), issuer.key)
	if err == nil {
		p.cert, err = x509.ParseCertificate(raw)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *party) pem() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.cert.Raw}))
}

// handshake connects to a server at localhost that needs a certificate of the CA from its clients.
func handshake(t *testing.T, ca, server *party, properties string) error {
	t.Helper()
	clients := x509.NewCertPool()
	clients.AddCert(ca.cert)
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{server.cert.Raw}, PrivateKey: server.key}},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: clients,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			_, _ = conn.Write([]byte{0})
			conn.Close()
		}
	}()
	config, err := upstream.Parse("f", []byte("security.protocol=SSL\n"+properties))
	if err != nil {
		return err
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	conn, err := config.Dial(t.Context(), "localhost:"+port)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Read(make([]byte, 1))
	return err
}

func TestKeyStores(t *testing.T) {
	ca, otherCA := newParty(t, "root CA", nil), newParty(t, "other CA", nil)
	issuer := newParty(t, "issuing CA", ca)
	server, client := newParty(t, "localhost", ca), newParty(t, "app", issuer)
	store, err := pkcs12.Modern.Encode(client.key, ca.cert, []*x509.Certificate{otherCA.cert, issuer.cert, client.cert}, "secret")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.ToSlash(write(t, "store.p12", string(store)))
	keystore := "ssl.keystore.location=" + file + "\nssl.keystore.password=secret\n"
	caFile := filepath.ToSlash(write(t, "ca.pem", ca.pem()))
	if err := os.Mkdir(filepath.Join(filepath.Dir(caFile), "java"), 0o700); err != nil {
		t.Fatal(err)
	}
	trust := "ssl.ca.location=" + caFile + "\n"
	rawKey, _ := x509.MarshalPKCS8PrivateKey(client.key)
	inline := func(separator string) string {
		r := strings.NewReplacer("\n", separator)
		return "ssl.truststore.certificates=" + r.Replace(ca.pem()) + "\n\nssl.keystore.certificate.chain=" + r.Replace(client.pem()+issuer.pem()) +
			"\n\nssl.keystore.key=" + r.Replace(string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: rawKey})))
	}
	for name, properties := range map[string]string{
		"the CA comes first in the keystore": keystore + trust,
		"one file for both":                  keystore + "ssl.truststore.location=" + file + "\nssl.truststore.password=secret",
		"a directory of CAs":                 keystore + "ssl.ca.location=" + filepath.ToSlash(filepath.Dir(caFile)),
		"no verification":                    keystore + "ssl.ca.location=\nenable.ssl.certificate.verification=False",
		"PEM with continuation lines":        inline(" \\\n    "),
		"PEM without spaces":                 inline("\\\n"),
		"PEM with escapes":                   inline(`\n`),
	} {
		if err := handshake(t, ca, server, properties); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	t.Run("a common name is no way around the checks", func(t *testing.T) {
		checkError(t, handshake(t, ca, newParty(t, "kafka-1", ca), keystore+trust), "is for kafka-1, not for localhost", "")
		checkError(t, handshake(t, ca, newParty(t, "localhost", ca, "kafka-2"), keystore+trust), "is for kafka-2, not for localhost", "")
		checkError(t, handshake(t, ca, newParty(t, "localhost", otherCA), keystore+trust), "unknown CA", "")
		checkError(t, handshake(t, ca, newParty(t, "", ca), keystore+trust), "is for no host", "")
	})
}
