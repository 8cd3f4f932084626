// Package certificate makes a CA and certificates for servers and clients, for --tls auto and for tests. It also reads those of users.
package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"time"
)

// Certificates are valid for a year, from an hour ago because clocks differ.
const (
	validBefore = time.Hour
	validFor    = 365 * 24 * time.Hour
	// An authority is valid for longer, because a folder may keep it.
	authorityValidFor = 100 * validFor
)

// An Authority signs certificates. Only OpenAuthority stores its key.
type Authority struct {
	Certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// NewAuthority returns an authority with a new key and a certificate that it signed itself.
func NewAuthority() (*Authority, error) {
	a := &Authority{Certificate: template("Fencepost test CA")}
	a.Certificate.IsCA, a.Certificate.KeyUsage = true, x509.KeyUsageCertSign
	a.Certificate.NotAfter = time.Now().Add(authorityValidFor)
	signed, err := a.sign(a.Certificate) // with the new key, because a.key is not set yet
	if err != nil {
		return nil, err
	}
	a.key = signed.PrivateKey.(*ecdsa.PrivateKey)
	a.Certificate, err = x509.ParseCertificate(signed.Certificate[0])
	return a, err
}

// PEM returns the certificate of the authority for clients that have to trust it.
func (a *Authority) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Certificate.Raw})
}

// Issue returns a certificate for a server with these host names and IP addresses.
func (a *Authority) Issue(hosts []string) (*tls.Certificate, error) {
	c := template("Fencepost broker")
	c.KeyUsage, c.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, h)
		}
	}
	return a.sign(c)
}

// IssueClient returns a certificate for a client with this name.
func (a *Authority) IssueClient(name string) (*tls.Certificate, error) {
	c := template(name)
	c.KeyUsage, c.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	return a.sign(c)
}

func template(name string) *x509.Certificate {
	now := time.Now()
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, SerialNumber: big.NewInt(now.UnixNano()),
		NotBefore: now.Add(-validBefore), NotAfter: now.Add(validFor), BasicConstraintsValid: true,
	}
}

// sign makes a key for a certificate and signs the certificate with a.key, or with the new key if
// a.key is nil.
func (a *Authority) sign(c *x509.Certificate) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	signer := a.key
	if signer == nil {
		signer = key
	}
	raw, err := x509.CreateCertificate(rand.Reader, c, a.Certificate, key.Public(), signer)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{raw}, PrivateKey: key}, nil
}
