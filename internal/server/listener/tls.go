package listener

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
)

// brokerTLS has the certificate of the brokers.
type brokerTLS struct {
	server  *tls.Config
	client  *tls.Config
	current atomic.Pointer[tls.Certificate]

	// These are nil or empty if the user has given a certificate.
	authority *certificate.Authority
	caFile    string
	isKept    bool // caFile outlives the broker
}

// UseTLS sets the brokers' configuration to a copy of base, which may be nil. If base has no certificate, UseTLS reads one and
// its key from the files, or uses a CA. That CA is kept in folder, unless folder is "". UseTLS has to be called before Listen.
func (h *Host) UseTLS(files []string, base *tls.Config, folder string) (err error) {
	h.tls, err = newTLS(files, base, folder)
	return err
}

// HasCertificate reports whether a server can present a certificate with c, which may be nil.
func HasCertificate(c *tls.Config) bool {
	if c == nil {
		return false
	}
	return len(c.Certificates) > 0 || c.GetCertificate != nil || c.GetConfigForClient != nil
}

// trust adds the first certificate of each chain to roots.
func trust(roots *x509.CertPool, chains []tls.Certificate) error {
	for i, c := range chains {
		if len(c.Certificate) == 0 || c.PrivateKey == nil {
			return fmt.Errorf("the option TLSConfig: Certificates[%d] needs a certificate and its key", i)
		}
		leaf, err := x509.ParseCertificate(c.Certificate[0])
		if err != nil {
			return fmt.Errorf("the option TLSConfig: Certificates[%d]: %w", i, err)
		}
		roots.AddCert(leaf)
	}
	return nil
}

// newTLS reads the certificate. Without files it uses a CA, and issueCertificate makes the certificate later.
func newTLS(files []string, base *tls.Config, folder string) (t *brokerTLS, err error) {
	roots := x509.NewCertPool()
	t = &brokerTLS{server: cmp.Or(base.Clone(), new(tls.Config)), client: &tls.Config{RootCAs: roots}}
	if HasCertificate(base) {
		return t, trust(roots, base.Certificates)
	}
	t.server.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return t.current.Load(), nil }
	if len(files) > 0 {
		c, err := certificate.ReadKeyPair(files[0], files[1])
		if err != nil {
			return nil, fmt.Errorf("TLS certificate %s with key %s: %w", files[0], files[1], err)
		}
		roots.AddCert(c.Leaf)
		t.current.Store(&c)
		return t, nil
	}
	if folder != "" {
		err = t.openAuthority(folder)
	} else {
		err = t.makeAuthority()
	}
	if err == nil {
		roots.AddCert(t.authority.Certificate)
	}
	return t, err
}

// openAuthority uses the CA of a folder.
func (t *brokerTLS) openAuthority(folder string) (err error) {
	if t.authority, err = certificate.OpenAuthority(folder); err != nil {
		return fmt.Errorf("--tls auto: %w", err)
	}
	_, caFile := certificate.Files(folder)
	t.isKept = true
	t.caFile, err = filepath.Abs(caFile) // a client may have another working directory
	return err
}

// makeAuthority makes a CA for this start, with its certificate in a temporary file.
func (t *brokerTLS) makeAuthority() (err error) {
	if t.authority, err = certificate.NewAuthority(); err != nil {
		return err
	}
	f, err := os.CreateTemp("", "fencepost-ca-*.pem")
	if err != nil {
		return fmt.Errorf("CA certificate: %w", err)
	}
	t.caFile = f.Name()
	_, err = f.Write(t.authority.PEM())
	return errors.Join(err, f.Close())
}

// issue makes a certificate for this machine and other hosts, unless the user has given one.
func (t *brokerTLS) issue(hosts []string) error {
	if t.authority == nil {
		return nil
	}
	hosts = append(hosts, "localhost")
	if name, err := os.Hostname(); err == nil {
		hosts = append(hosts, name)
	}
	addresses, _ := net.InterfaceAddrs() // none if it fails
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok {
			hosts = append(hosts, n.IP.String())
		}
	}
	c, err := t.authority.Issue(hosts)
	if err == nil {
		t.current.Store(c)
	}
	return err
}

// issueCertificate makes a certificate for all addresses that clients connect to.
func (h *Host) issueCertificate() error {
	if h.tls == nil {
		return nil
	}
	var hosts []string
	for _, p := range h.allPorts() {
		host, _, _ := net.SplitHostPort(p.String())
		if hosts = append(hosts, host); p.advertised.Host != "" {
			hosts = append(hosts, p.advertised.Host)
		}
	}
	return h.tls.issue(hosts)
}

// TLSConfig returns the configuration of a client that trusts the certificate, nil without TLS.
func (h *Host) TLSConfig() *tls.Config {
	if h.tls == nil {
		return nil
	}
	return h.tls.client.Clone()
}

// CAFile returns the file of the CA that UseTLS uses, or "".
func (h *Host) CAFile() string {
	if h.tls == nil {
		return ""
	}
	return h.tls.caFile
}

func (t *brokerTLS) close() {
	if t != nil && t.caFile != "" && !t.isKept {
		os.Remove(t.caFile) // the system cleans its directory
	}
}
