package upstream

import (
	"crypto/tls"
	"crypto/x509"
	"net"
)

// verifier returns a function that checks the certificate of a server. The host "" matches any name.
//
// A certificate without DNS names is for its common name. Go has dropped this rule, but Java and librdkafka have it,
// and Kafka's documentation makes such certificates.
func verifier(roots *x509.CertPool, host string) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), DNSName: host}
		for _, i := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(i)
		}
		own := *s.PeerCertificates[0]
		if len(own.DNSNames) == 0 && own.Subject.CommonName != "" && host != "" && own.VerifyHostname(host) != nil {
			named := own
			named.DNSNames = []string{own.Subject.CommonName}
			if err := named.VerifyHostname(host); err != nil {
				return err
			}
			o.DNSName = ""
		}
		_, err := own.Verify(o)
		return err
	}
}

// tlsFor returns the configuration of TLS for a connection to an address.
func (c *Config) tlsFor(address string) *tls.Config {
	host, _, _ := net.SplitHostPort(address)
	if c.TLS.InsecureSkipVerify || host == "" {
		return c.TLS
	}
	config := c.TLS.Clone()
	config.InsecureSkipVerify, config.VerifyConnection = true, verifier(config.RootCAs, host)
	return config
}
