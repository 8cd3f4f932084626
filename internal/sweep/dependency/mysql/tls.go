package mysql

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
)

// A security is what a URL demands of the connection to the server.
type security int

const (
	plain     security = iota
	preferred          // TLS if the server offers it
	encrypted
	signed     // the certificate is that of a known authority
	identified // and it names the host
)

// securityOf reads the parameters of Connector/J, of MariaDB's drivers, of Go's, and of those that take the options of the mysql command.
func securityOf(a address.Address) security {
	isOn := func(key string) bool { return strings.EqualFold(param(a, key), "true") }
	switch keyOf(param(a, "sslmode", "tls")) {
	case "disabled", "disable", "false":
		return plain
	case "preferred":
		return preferred
	case "required", "require", "trust", "skipverify":
		return encrypted
	case "verifyca":
		return signed
	case "verifyidentity", "verifyfull", "true":
		return identified
	}
	switch ssl := strings.ToLower(param(a, "ssl", "usessl")); {
	case ssl == "false":
		return plain
	case isOn("sslverifyidentity") || param(a, "sslaccept") == "strict":
		return identified
	case isOn("verifyservercertificate") || isOn("sslverifycert") || param(a, authorityKeys...) != "":
		return signed
	case strings.HasPrefix(ssl, "{") && !strings.Contains(ssl, "false"): // mysql2 verifies unless rejectUnauthorized is false
		return signed
	case isOn("requiressl") || ssl != "":
		return encrypted
	}
	return preferred
}

// config returns the settings for connections to the server.
func (s security) config(a address.Address) (*tls.Config, error) {
	host, _ := a.HostPort()
	c := &tls.Config{ServerName: host, InsecureSkipVerify: s < identified}
	if file := param(a, authorityKeys...); file != "" && s >= signed {
		data, err := certificate.ReadPEM(file)
		if err != nil {
			return nil, err
		}
		c.RootCAs = x509.NewCertPool()
		c.RootCAs.AppendCertsFromPEM(data)
	}
	if key := param(a, privateKeys...); key != "" {
		own, err := certificate.ReadKeyPair(param(a, certificateKeys...), key)
		if err != nil {
			return nil, err
		}
		c.Certificates = []tls.Certificate{own}
	}
	if s == signed {
		c.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state.PeerCertificates, c.RootCAs) }
	}
	return c, nil
}

func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}

// proxyTLS returns the settings for clients that ask for TLS. No client knows the authority of its certificate.
var proxyTLS = sync.OnceValues(func() (*tls.Config, error) {
	authority, err := certificate.NewAuthority()
	if err != nil {
		return nil, err
	}
	own, err := authority.Issue([]string{"127.0.0.1", "localhost"})
	if err != nil {
		return nil, err
	}
	return &tls.Config{Certificates: []tls.Certificate{*own}, SessionTicketsDisabled: true}, nil
})

// proxyKey encrypts the password of a client without TLS on its way to the proxy.
var proxyKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })
