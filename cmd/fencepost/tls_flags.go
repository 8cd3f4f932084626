package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// tlsOptions returns the options for --tls and --tls-client-ca.
func (f *commonFlags) tlsOptions(changed func(flag string) bool) (o []kafkatest.Option) {
	switch {
	case f.tls == tlsAuto:
		o = append(o, kafkatest.TLS())
	case changed("tls"):
		o = append(o, kafkatest.TLS(strings.Split(f.tls, ",")...))
	}
	if changed("tls-client-ca") {
		o = append(o, f.requireClientCertificates)
	}
	return o
}

// requireClientCertificates is the option for --tls-client-ca. It comes after the option for --tls.
func (f *commonFlags) requireClientCertificates(c *server.Config) error {
	if !c.TLS {
		return errors.New("--tls-client-ca needs a certificate for the broker: add --tls auto")
	}
	data, err := certificate.ReadPEM(f.tlsClientCA)
	if err != nil {
		return fmt.Errorf("--tls-client-ca: %w", err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(data) {
		return fmt.Errorf("--tls-client-ca: %s has no valid certificate: want PEM, with -----BEGIN CERTIFICATE-----", f.tlsClientCA)
	}
	return kafkatest.TLSConfig(&tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: authorities})(c)
}
