//go:build unix

package command_test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func (b *fixedBroker) caFile() string {
	return b.Find(b.t, &b.Stdout, `CA certificate for clients in (.+)\n`)[1]
}

func TestDataKeepsCA(t *testing.T) {
	t.Parallel()
	t.Run("for a running client", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--data", t.TempDir(), "--tls", "auto", "--topic", "orders"}
		b := startAtFixedPort(t, flags...)
		caFile := b.caFile()
		ca, err := os.ReadFile(caFile)
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca)
		client := b.client(kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
		b.send(client, "before", nil)
		b.restart(flags...)
		if after := b.caFile(); after != caFile {
			t.Fatalf("the CA was in %s, and is in %s", caFile, after)
		}
		b.send(client, "after", nil)
	})
	t.Run("without binding the folder to TLS", func(t *testing.T) {
		t.Parallel()
		taken, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer taken.Close()
		folder := t.TempDir()
		if code, p := commandtest.Run(t, "--data", folder, "--tls", "auto", "--listen", taken.Addr().String(), "--http", "off"); code != 2 {
			t.Fatalf("got exit code %d and %q", code, p.Stderr.String())
		}
		b := startAtFixedPort(t, "--data", folder, "--topic", "orders")
		b.send(b.client(), "plain", nil)
	})
	t.Run("from --report", func(t *testing.T) {
		t.Parallel()
		folder := t.TempDir()
		b := startAtFixedPort(t, "--data", folder, "--tls", "auto")
		b.restart() // unlocks the folder
		code, p := commandtest.Run(t, "--data", folder, "--report", filepath.Join(folder, "fencepost-ca.key"), "--", "true")
		if code != 2 || !strings.Contains(p.Stderr.String(), "--data") {
			t.Errorf("got exit code %d and %q", code, p.Stderr.String())
		}
	})
}
