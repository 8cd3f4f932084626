package certificate

import (
	"bytes"
	"crypto/x509"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

func mustOpen(t *testing.T, folder string) *Authority {
	t.Helper()
	a, err := OpenAuthority(folder)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestOpenAuthority(t *testing.T) {
	t.Run("again", func(t *testing.T) {
		folder := t.TempDir()
		first := mustOpen(t, folder)
		keyFile, caFile := Files(folder)
		if err := os.Remove(caFile); err != nil { // as after a kill between the two files
			t.Fatal(err)
		}
		issued, err := mustOpen(t, folder).Issue([]string{"localhost"})
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := x509.ParseCertificate(issued.Certificate[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := leaf.CheckSignatureFrom(first.Certificate); err != nil {
			t.Error(err)
		}
		if content, _ := os.ReadFile(caFile); !bytes.Equal(content, first.PEM()) {
			t.Errorf("the file for clients has %q", content)
		}
		if end := first.Certificate.NotAfter; end.Before(time.Now().AddDate(20, 0, 0)) {
			t.Errorf("the CA expires at %v, so the folder would outlive it", end)
		}
		if info, err := os.Stat(keyFile); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("got %v and the error %v, want a key that only its owner can read", info, err)
		}
	})

	sound := t.TempDir()
	a := mustOpen(t, sound)
	keyFile, _ := Files(sound)
	key, _ := os.ReadFile(keyFile)
	other := mustOpen(t, t.TempDir())
	for name, c := range map[string]struct{ key, ca, want string }{ // "" for no file
		"a cut key":                {string(key[:len(key)-100]), string(a.PEM()), "fencepost-ca.key is damaged"},
		"a user's file as key":     {"mine", "", "fencepost-ca.key is damaged, or is not a CA of fencepost"},
		"a key that is no text":    {"\xff\xfe\x00", "", "fencepost-ca.key is damaged"},
		"a user's file, no key":    {"", "mine", "fencepost-ca.key is missing"},
		"another CA's certificate": {string(key), string(other.PEM()), "fencepost-ca.pem is not the certificate of the CA"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			keyFile, caFile := Files(folder)
			files := map[string]string{keyFile: c.key, caFile: c.ca}
			for path, content := range files {
				if content == "" {
					continue
				}
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := OpenAuthority(folder); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got the error %v, want %q", err, c.want)
			}
			for path, want := range files {
				if got, _ := os.ReadFile(path); string(got) != want {
					t.Errorf("%s has changed to %q", path, got)
				}
			}
		})
	}
}
