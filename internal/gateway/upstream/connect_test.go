package upstream_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/kafkatest"
)

const login = "sasl.mechanism=SCRAM-SHA-256\nsasl.username=app\nsasl.password=secret\n"

func TestConnect(t *testing.T) {
	secure := kafkatest.RunT(t, kafkatest.TLS(), kafkatest.SASL("app", "secret"))
	encrypted := kafkatest.RunT(t, kafkatest.TLS())
	authenticated := kafkatest.RunT(t, kafkatest.SASL("app", "secret"))
	plain := kafkatest.RunT(t)
	otherName, otherCA := runAs(t, "kafka-1")
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	patientWeb := listenPatiently(t)
	ca := "ssl.ca.location=" + secure.CAFile() + "\n"

	for _, c := range []struct {
		name, address, properties string
		problem, try              string // a part of each, "" if it connects
	}{
		{"plaintext", plain.Addr(), "", "", ""},
		{"TLS and SASL", secure.Addr(), "security.protocol=SASL_SSL\n" + ca + login, "", ""},
		{"SASL", authenticated.Addr(), "security.protocol=sasl_plaintext\n" + login, "", ""},

		{"a closed port", "127.0.0.1:1", "", "nothing listens on this port", "bootstrap.servers"},
		{"an HTTP server", web.Listener.Addr().String(), "security.protocol=SSL", "serves HTTP, not Kafka", "bootstrap.servers"},
		{"an HTTP server that waits for a whole request", patientWeb, "", "serves HTTP, not Kafka", "bootstrap.servers"},
		{"no TLS", secure.Addr(), "", "needs TLS", "security.protocol=SASL_SSL with sasl.mechanism=PLAIN, SCRAM-SHA-256"},
		{"TLS on a port without it", plain.Addr(), "security.protocol=SSL", "does not use TLS", "security.protocol=PLAINTEXT"},
		{"no SASL", authenticated.Addr(), "", "needs SASL", "security.protocol=SASL_PLAINTEXT"},
		{"SASL on a port without it", plain.Addr(), "security.protocol=SASL_PLAINTEXT\n" + login, "does not use SASL", "security.protocol=PLAINTEXT"},
		{"a wrong password", secure.Addr(), "security.protocol=SASL_SSL\n" + ca + login + "sasl.password=wrong", "rejected the credentials: ", "password"},
		{"an unknown CA", encrypted.Addr(), "security.protocol=SSL\n" + ca, "unknown CA (CN=Fencepost test CA)", "ssl.ca.location"},
		{"a certificate for another name", otherName, "security.protocol=SSL\nssl.ca.location=" + otherCA, "the certificate is for kafka-1, not for 127.0.0.1", "ssl.endpoint.identification.algorithm=none"},
		{"any name", otherName, "security.protocol=SSL\nssl.endpoint.identification.algorithm=none\nssl.ca.location=" + otherCA, "", ""},
		{"any name, but an unknown CA", otherName, "security.protocol=SSL\nssl.endpoint.identification.algorithm=none\n" + ca, "unknown CA", "ssl.ca.location"},
		{"any certificate", otherName, "security.protocol=SSL\nenable.ssl.certificate.verification=false", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			config, err := upstream.Read(write(t, "client.properties", c.properties), c.address)
			if err != nil {
				t.Fatal(err)
			}
			cl, _, err := config.Connect(t.Context())
			if err == nil {
				cl.Close()
			}
			checkError(t, err, c.problem, c.try)
		})
	}
}

// listenPatiently starts an HTTP server that responds only after an empty line, so not to a Kafka client.
func listenPatiently(t *testing.T) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for r := bufio.NewReader(c); ; {
					line, err := r.ReadString('\n')
					if err != nil {
						return
					}
					if line == "\r\n" {
						io.WriteString(c, "HTTP/1.1 404 Not Found\r\n\r\n") // then the test fails
						return
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}

func checkError(t *testing.T, err error, problem, try string) {
	t.Helper()
	if problem == "" {
		if err != nil {
			t.Errorf("error %v, want a connection", err)
		}
		return
	}
	e, ok := errors.AsType[*upstream.Error](err)
	if !ok {
		t.Fatalf("error %v, want an upstream.Error", err)
	}
	if !strings.Contains(e.Problem, problem) || !strings.Contains(e.Try, try) || strings.Contains(e.Problem+e.Try, "\n") {
		t.Errorf("problem %q, try %q: want %q and %q, a line each", e.Problem, e.Try, problem, try)
	}
}

// write writes a file for a test.
func write(t *testing.T, name, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// runAs starts a broker with a certificate for another host.
func runAs(t *testing.T, host string) (address, caFile string) {
	t.Helper()
	ca, c := issue(t, host)
	chain, key := pemFiles(t, c)
	b := kafkatest.RunT(t, kafkatest.TLS(chain, key))
	return b.Addr(), write(t, "ca.pem", string(ca.PEM()))
}

func issue(t *testing.T, host string) (*certificate.Authority, *tls.Certificate) {
	t.Helper()
	ca, err := certificate.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	c, err := ca.Issue([]string{host})
	if err != nil {
		t.Fatal(err)
	}
	return ca, c
}

func pemFiles(t *testing.T, c *tls.Certificate) (chain, key string) {
	t.Helper()
	k, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return write(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}))),
		write(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: k})))
}

func TestDialOwnPort(t *testing.T) {
	config, address := new(upstream.Config), kafkatest.RunT(t).Addr()
	conn, err := config.DialAdvertised(t.Context(), address, func(*net.TCPAddr) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	_, err = config.DialAdvertised(t.Context(), address, func(a *net.TCPAddr) bool { return a.String() == address })
	if e, ok := errors.AsType[*upstream.Error](err); !ok || !strings.Contains(e.Problem, "fencepost itself") || !strings.Contains(e.Try, "advertised.listeners") {
		t.Errorf("error %+v, want: fencepost itself listens there", err)
	}
}
