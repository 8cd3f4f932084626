package upstream

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
)

// An Error says why a broker cannot be used.
type Error struct {
	Address string // of the broker
	Problem string // what is wrong, such as "nothing listens on this port"
	Try     string // what to change
	Err     error  // the cause
}

func (e *Error) Error() string {
	return text.Printable(fmt.Sprintf("upstream %s: %s", e.Address, e.Problem))
}

func (e *Error) Unwrap() error { return e.Err }

const tryAddress = "the address of a listener for clients, as in the clients' bootstrap.servers"

const tryAdvertised = "to start this broker, or to set its advertised.listeners to an address that this machine can reach"

// asAdvertised returns the error with other advice if the network is the reason: the address comes from the cluster, not from the user.
func (e *Error) asAdvertised() *Error {
	if problem, _ := explainNetwork(e.Err); problem != "" {
		e.Try = tryAdvertised
	}
	return e
}

// explain says why a connection or its first request failed. Try is "" if the reason is not clear.
func explain(address string, err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	problem, try := explainNetwork(err)
	if problem == "" {
		problem, try = explainTLS(err)
	}
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		reason := strings.TrimPrefix(err.Error(), kerr.SaslAuthenticationFailed.Error()+": ")
		problem, try = "the broker rejected the credentials: "+reason, "another user or password in the properties file"
	}
	if problem == "" {
		problem = err.Error()
	}
	return &Error{address, problem, try, err}
}

func explainNetwork(err error) (problem, try string) {
	if d, ok := errors.AsType[*net.DNSError](err); ok {
		return fmt.Sprintf("the name %q cannot be resolved", d.Name), "the full name of the host, or its IP address"
	}
	if wire.IsErrno(err, syscall.ECONNREFUSED) {
		return "nothing listens on this port", tryAddress
	}
	if o, ok := errors.AsType[*net.OpError](err); ok && o.Op == "dial" && o.Timeout() {
		return "no connection in " + timeout.String(), tryAddress + "; a firewall may be between"
	}
	return "", ""
}

func explainTLS(err error) (problem, try string) {
	if h, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Sprintf("the certificate is for %s, not for %s", strings.Join(hosts(h.Certificate), ", "), h.Host),
			"an address with a name from the certificate, or ssl.endpoint.identification.algorithm=none in the properties file"
	}
	if u, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Sprintf("the certificate is signed by an unknown CA (%s)", u.Cert.Issuer),
			"ssl.ca.location=FILE in the properties file, with the certificate of the CA"
	}
	if i, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return i.Error(), "another certificate for the broker, or enable.ssl.certificate.verification=false in the properties file"
	}
	if o, ok := errors.AsType[*net.OpError](err); ok && o.Op == "remote error" { // an alert of TLS
		return fmt.Sprintf("the broker rejected the TLS connection (%s)", o.Err),
			"ssl.certificate.location and ssl.key.location in the properties file, if clients need a certificate"
	}
	return "", ""
}

// hosts returns the names and addresses for which a certificate is valid.
func hosts(c *x509.Certificate) []string {
	all := c.DNSNames
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 {
		return []string{"no host"}
	}
	return all
}

// withHints adds what is odd about the properties file to an error.
func (c *Config) withHints(e *Error) *Error {
	if c.Unused != nil {
		e.Problem += ", and " + c.Unused.Problem
		e.Try += "; " + c.Unused.Try
	}
	if c.credentialsHint != "" && errors.Is(e.Err, kerr.SaslAuthenticationFailed) {
		e.Try = c.credentialsHint
	}
	return e
}

// diagnose says why a request failed. If the error does not say it, diagnose finds out what the port serves.
func (c *Config) diagnose(ctx context.Context, address string, err error) *Error {
	e := explain(address, err)
	if e.Try != "" {
		return e
	}
	if errors.Is(err, context.DeadlineExceeded) { // to ask again would take as long
		e.Problem, e.Try = "no response in "+timeout.String(), "to restart the broker if it hangs; or "+tryAddress
		return e
	}
	l, err := probe(ctx, address)
	e.Try = l.settings()
	switch {
	case l.http:
		e.Problem, e.Try = "this port serves HTTP, not Kafka", tryAddress
	case l.tls && c.TLS == nil:
		e.Problem = "this port needs TLS"
	case err != nil:
		e.Problem, e.Try = "this port does not respond as Kafka does", tryAddress
	case !l.tls && c.TLS != nil:
		e.Problem = "this port does not use TLS"
	case len(l.mechanisms) > 0 && c.SASL == nil:
		e.Problem = "this port needs SASL"
	case len(l.mechanisms) == 0 && c.SASL != nil:
		e.Problem = "this port does not use SASL"
	case c.SASL != nil && !l.supports(c.SASL.Name()):
		e.Problem = "this port does not support " + c.SASL.Name()
	default:
		if e.Try = tryAddress; errors.Is(e.Err, io.EOF) {
			e.Problem = "this port closes the connections of clients; it may be one for brokers or controllers"
		}
	}
	return e
}
