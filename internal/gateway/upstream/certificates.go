package upstream

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

// tls returns the configuration of TLS.
func (f *properties) tls() *tls.Config {
	c := new(tls.Config)
	c.RootCAs = f.authorities(f.values["ssl.ca.location"])
	if p := f.values["ssl.keystore.location"]; p.value != "" {
		f.addCertificate(c, p, f.keystore)
	} else if p := f.values["ssl.certificate.location"]; p.value != "" {
		f.addCertificate(c, p, f.withKey)
	}
	f.verification(c)
	return c
}

// verification sets how the certificate of a broker is checked.
func (f *properties) verification(c *tls.Config) {
	if p, ok := f.values["enable.ssl.certificate.verification"]; ok {
		verify, err := strconv.ParseBool(strings.ToLower(p.value)) // the words of librdkafka
		if err != nil {
			f.invalid(p, "true", "false")
		} else if !verify {
			c.InsecureSkipVerify = true
			return
		}
	}
	p, ok := f.values["ssl.endpoint.identification.algorithm"]
	switch {
	case !ok || strings.EqualFold(p.value, "https"):
	case p.value == "" || strings.EqualFold(p.value, "none"):
		c.InsecureSkipVerify, c.VerifyConnection = true, verifier(c.RootCAs, "")
	default:
		f.invalid(p, "https", "none")
	}
}

// checkPKCS12 returns an error for data in another format than PKCS12.
func checkPKCS12(data []byte) error {
	switch {
	case bytes.HasPrefix(data, []byte{0xFE, 0xED, 0xFE, 0xED}):
		return errors.New("the format JKS is not supported: want PEM or PKCS12; keytool -importkeystore -deststoretype PKCS12 converts it")
	case !bytes.HasPrefix(data, []byte{0x30}): // a sequence in ASN.1
		return errors.New("want PEM or PKCS12")
	}
	return nil
}

// authorities returns the CA certificates that fencepost trusts, or nil for those of the system.
func (f *properties) authorities(p property) *x509.CertPool {
	if p.value == "" || p.value == "probe" { // in librdkafka that is the default, too
		return nil
	}
	pool := x509.NewCertPool()
	if err := f.addAuthorities(pool, p); err != nil {
		f.errorAt(p.line, "%s: %w", p.name, err)
	}
	return pool
}

func (f *properties) addAuthorities(pool *x509.CertPool, p property) error {
	if info, err := os.Stat(p.value); err == nil && info.IsDir() {
		return addDirectory(pool, p.value)
	}
	data, err := read(p)
	switch {
	case err != nil:
		return err
	case !isPEM(data):
		return f.addTruststore(pool, data)
	case !pool.AppendCertsFromPEM(data):
		return errors.New("no valid certificate in the PEM data")
	}
	return nil
}

// addDirectory adds the certificates of all PEM files in a directory, such as /etc/ssl/certs.
func addDirectory(pool *x509.CertPool, dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	found := false
	for _, file := range files {
		path := filepath.Join(dir, file.Name())
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			data, _ := read(property{value: path})
			found = pool.AppendCertsFromPEM(data) || found
		}
	}
	if !found {
		return errors.New("no file in the directory has a certificate in PEM")
	}
	return nil
}

// addTruststore adds the certificates of a truststore in PKCS12.
func (f *properties) addTruststore(pool *x509.CertPool, data []byte) error {
	if err := checkPKCS12(data); err != nil {
		return err
	}
	password := f.values["ssl.truststore.password"].value
	all, err := pkcs12.DecodeTrustStore(data, password)
	if _, first, others, errWithKey := pkcs12.DecodeChain(data, password); err != nil && errWithKey == nil { // it is the keystore, too
		all, err = append(others, first), nil
	}
	for _, c := range all {
		pool.AddCert(c)
	}
	return explainPKCS12(err, "ssl.truststore.password")
}

// addCertificate adds the certificate with which fencepost and its clients authenticate.
func (f *properties) addCertificate(c *tls.Config, p property, decode func(data []byte) (tls.Certificate, error)) {
	data, err := read(p)
	if err == nil {
		var own tls.Certificate
		own, err = decode(data)
		c.Certificates = []tls.Certificate{own}
	}
	if err != nil {
		f.errorAt(p.line, "%s: %w", p.name, err)
	}
}

// keystore returns a certificate and its key from one file in PEM or PKCS12.
func (f *properties) keystore(data []byte) (tls.Certificate, error) {
	if isPEM(data) {
		return keyPair(data, data)
	}
	if err := checkPKCS12(data); err != nil {
		return tls.Certificate{}, err
	}
	k, first, others, err := pkcs12.DecodeChain(data, f.values["ssl.keystore.password"].value)
	if err != nil {
		return tls.Certificate{}, explainPKCS12(err, "ssl.keystore.password")
	}
	return chainOf(k, append([]*x509.Certificate{first}, others...))
}

// chainOf returns a key with its certificate and the issuers of that. A keystore has them in any order, among those of other CAs.
func chainOf(key any, all []*x509.Certificate) (tls.Certificate, error) {
	c := tls.Certificate{PrivateKey: key}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return c, errors.New("the key cannot sign: want RSA, ECDSA or Ed25519")
	}
	public := signer.Public().(interface{ Equal(crypto.PublicKey) bool }) // all keys of the standard library have it
	i := slices.IndexFunc(all, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
	if i < 0 {
		return c, errors.New("no certificate is for the key")
	}
	for i >= 0 {
		last := all[i]
		c.Certificate = append(c.Certificate, last.Raw)
		all = slices.DeleteFunc(all, last.Equal)
		i = slices.IndexFunc(all, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, last.RawIssuer) })
	}
	return c, nil
}

// withKey returns certificates in PEM together with the key of another setting.
func (f *properties) withKey(chain []byte) (tls.Certificate, error) {
	p := f.values["ssl.key.location"]
	if p.value == "" {
		return tls.Certificate{}, errors.New("there is no key: want ssl.key.location or ssl.keystore.key")
	}
	key, err := read(p)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s: %w", p.name, err)
	}
	return keyPair(chain, key)
}

func keyPair(chain, key []byte) (tls.Certificate, error) {
	if bytes.Contains(key, []byte("ENCRYPTED")) {
		return tls.Certificate{}, errors.New("the key is encrypted, and ssl.key.password is not supported: want a PKCS12 file in ssl.keystore.location, or a key without a password")
	}
	return tls.X509KeyPair(chain, key)
}

func explainPKCS12(err error, passwordSetting string) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return fmt.Errorf("wrong or missing %s", passwordSetting)
	}
	return err
}
