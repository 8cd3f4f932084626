package listener

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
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
}

// UseTLS sets the brokers' configuration to a copy of base, which may be nil. If base has no certificate, UseTLS reads one and
// its key from the files, or makes a CA. It has to be called before Listen.
func (h *Host) UseTLS(files []string, base *tls.Config) (err error) {
	h.tls, err = newTLS(files, base)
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

// newTLS reads the certificate. Without files it makes a CA, and issueCertificate makes the certificate later.
func newTLS(files []string, base *tls.Config) (t *brokerTLS, err error) {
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
	if t.authority, err = certificate.NewAuthority(); err != nil {
		return nil, err
	}
	roots.AddCert(t.authority.Certificate)
	f, err := os.CreateTemp("", "fencepost-ca-*.pem")
	if err != nil {
		return nil, fmt.Errorf("CA certificate: %w", err)
	}
	t.caFile = f.Name()
	_, err = f.Write(t.authority.PEM())
	return t, errors.Join(err, f.Close())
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

// CAFile returns the file of the CA that UseTLS has made, or "".
func (h *Host) CAFile() string {
	if h.tls == nil {
		return ""
	}
	return h.tls.caFile
}

func (t *brokerTLS) close() {
	if t != nil && t.caFile != "" {
		os.Remove(t.caFile) //nolint:errcheck // the system cleans its directory
	}
}
