package certificate_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

func TestKeyPairAsSaved(t *testing.T) {
	authority, err := certificate.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	want, err := authority.Issue([]string{"localhost"})
	if err != nil {
		t.Fatal(err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(want.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	both := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: want.Certificate[0]})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	file := filepath.Join(t.TempDir(), "broker.pem")
	for name, content := range fixture.AsSaved(both) {
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := certificate.ReadKeyPair(file, file); err != nil || !bytes.Equal(got.Certificate[0], want.Certificate[0]) {
			t.Errorf("%s: got another certificate, or the error %v", name, err)
		}
	}
}
