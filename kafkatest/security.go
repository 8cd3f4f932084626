package kafkatest

import (
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/server"
)

// TLS encrypts the connections of Kafka clients. Without files, Run makes a CA and a certificate for the
// addresses of the brokers; see Broker.TLSConfig and Broker.CAFile for clients. Otherwise the files are a
// certificate and its key in PEM.
func TLS(files ...string) Option {
	return func(c *server.Config) error {
		if len(files) != 0 && len(files) != 2 {
			return fmt.Errorf("invalid number of TLS files %d: want a certificate and its key, or none", len(files))
		}
		c.TLS, c.TLSFiles = true, files
		return nil
	}
}

// TLSConfig encrypts the connections of Kafka clients with a server's configuration, such as one that requires client
// certificates with ClientAuth and ClientCAs. If config has no certificate, the brokers get one as with the option TLS.
// Connections of Broker.Dial have no TLS.
func TLSConfig(config *tls.Config) Option {
	return func(c *server.Config) error {
		if config == nil {
			return errors.New("invalid TLS configuration: it is nil")
		}
		c.TLSConfig = config
		return nil
	}
}

// TLSConfig returns a new configuration for clients in Go, or nil without TLS. It trusts the certificate of the option TLS,
// or the Certificates of the option TLSConfig. It has no client certificate.
func (b *Broker) TLSConfig() *tls.Config { return b.server.Host.TLSConfig() }

// CAFile returns the file with the CA certificate that the option TLS made, in PEM. Close removes it, unless it is in
// the folder of [DataDir]. CAFile returns "" if the certificate is your own, and without TLS.
func (b *Broker) CAFile() string { return b.server.Host.CAFile() }

// SASL makes clients authenticate as this user, or as any of several users if SASL is given more than once.
// The mechanisms are PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512. A user without a password authenticates with
// OAUTHBEARER and an unsecured token that has the user as its subject.
func SASL(user, password string) Option {
	return func(c *server.Config) error {
		if user == "" {
			return errors.New("invalid SASL user: the name is empty")
		}
		c.SASL = true
		c.Users.Set(user, password)
		return nil
	}
}

// SetUser changes the password of a user, or adds a user; see the option SASL. Clients that are connected
// stay authenticated, unless the broker config connections.max.reauth.ms limits that.
func (b *Broker) SetUser(name, password string) { b.server.Config.Users.Set(name, password) }

// RemoveUser makes the credentials of a user invalid. Clients that are connected stay authenticated, as with SetUser.
func (b *Broker) RemoveUser(name string) error {
	if !b.server.Config.Users.Remove(name) {
		return fmt.Errorf("there is no user %q", name)
	}
	return nil
}
