package command_test

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// newClientFiles returns the file of a new CA, and the arguments that give kcat a certificate from it.
func newClientFiles(t *testing.T) (caFile, kcatArgs string) {
	t.Helper()
	ca, err := certificate.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	c, err := ca.IssueClient("billing")
	if err != nil {
		t.Fatal(err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	write := func(kind string, der []byte) string {
		return commandtest.WriteFile(t, "file.pem", string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	return write("CERTIFICATE", ca.Certificate.Raw),
		" -X ssl.certificate.location=" + write("CERTIFICATE", c.Certificate[0]) + " -X ssl.key.location=" + write("PRIVATE KEY", key)
}

func TestClientCA(t *testing.T) {
	t.Parallel()
	kcat := "seq 3 | " + commandtest.Kcat(t) + " -P -b $KAFKA_BOOTSTRAP_SERVERS -t orders -X security.protocol=SSL -X ssl.ca.location=$KAFKA_SSL_CA_LOCATION"
	caFile, right := newClientFiles(t)
	_, wrong := newClientFiles(t)
	for _, tt := range []struct {
		name, args, want string
		passes           bool
	}{
		{"the right certificate", right, "", true},
		{"no certificate", "", "the client has sent no certificate", false},
		{"another CA", wrong, "certificate signed by unknown authority", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, r, p := runWithReport(t, "--tls", "auto", "--tls-client-ca", caFile, "--", "sh", "-c", kcat+tt.args)
			if tt.passes && onlyTopic(t, r.Verdict).Counts.Records != 3 {
				t.Errorf("want 3 records:\n%s", r.Text)
			}
			if output := p.Stdout.String() + p.Stderr.String() + r.Text; (code == 0) != tt.passes || !strings.Contains(output, tt.want) {
				t.Errorf("exit code %d, want %q in:\n%s", code, tt.want, output)
			}
		})
	}
}

func TestClientCAErrors(t *testing.T) {
	t.Parallel()
	caFile, _ := newClientFiles(t)
	for want, args := range map[string][]string{
		"add --tls auto":           {"--tls-client-ca", caFile},
		"no such file":             {"--tls=auto", "--tls-client-ca", caFile + ".missing"},
		"has no valid certificate": {"--tls=auto", "--tls-client-ca", commandtest.WriteFile(t, "ca.pem", "hello")},
		"more than 16777216 bytes": {"--tls=auto", "--tls-client-ca", commandtest.WriteFile(t, "ca.pem", strings.Repeat("a", 16<<20+1))},
	} {
		if code, p := commandtest.Run(t, append(args, "--", "true")...); code != 2 || !strings.Contains(p.Stderr.String(), want) {
			t.Errorf("%q: exit code %d, want 2 and %q in:\n%s", args, code, want, p.Stderr.String())
		}
	}
}
