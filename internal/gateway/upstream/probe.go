package upstream

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A listener describes what a port serves.
type listener struct {
	http       bool
	tls        bool
	mechanisms []string // of SASL, none without SASL
}

// ownMechanisms are those with which fencepost can authenticate.
var ownMechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}

// IsHostMechanism reports whether clients with this mechanism authenticate for the host name of the broker. That does
// not work through a gateway, because for them it is the host.
func IsHostMechanism(mechanism string) bool {
	return mechanism == "GSSAPI" || mechanism == "AWS_MSK_IAM"
}

func (l listener) supports(mechanism string) bool { return slices.Contains(l.mechanisms, mechanism) }

// settings says which properties a client needs for this port, as the hint of an error.
func (l listener) settings() string {
	if len(l.mechanisms) == 0 {
		return "security.protocol=" + map[bool]string{false: "PLAINTEXT", true: "SSL"}[l.tls] + " in the properties file"
	}
	var usable []string
	for _, m := range ownMechanisms {
		if l.supports(m) {
			usable = append(usable, m)
		}
	}
	if usable == nil {
		return "a listener with " + text.JoinOr(ownMechanisms) + ": this one has only " + strings.Join(l.mechanisms, ", ")
	}
	return "security.protocol=" + map[bool]string{false: "SASL_PLAINTEXT", true: "SASL_SSL"}[l.tls] +
		" with sasl.mechanism=" + text.JoinOr(usable) + " in the properties file"
}

// servesHTTP reports whether a port responds to an HTTP request.
func servesHTTP(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, httpTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n") // then reading fails, too
	var response [5]byte
	io.ReadFull(conn, response[:]) // then the response is another one
	return string(response[:]) == "HTTP/"
}

// probe finds out what a port serves, so that an error can say which settings it needs.
func probe(ctx context.Context, address string) (l listener, err error) {
	if servesHTTP(ctx, address) {
		return listener{http: true}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	insecure := &tls.Config{InsecureSkipVerify: true} // nothing secret is sent
	conn, err := (&Config{TLS: insecure}).Dial(ctx, address)
	c := &Config{Seeds: []string{address}}
	if err == nil {
		conn.Close()
		l.tls, c.TLS = true, insecure
	}
	cl, err := kgo.NewClient(c.Options()...)
	if err != nil {
		return l, err
	}
	defer cl.Close()
	// An unknown mechanism gets the list of those that are supported.
	response, err := cl.SeedBrokers()[0].Request(ctx, kmsg.NewPtrSASLHandshakeRequest())
	if err == nil {
		l.mechanisms = response.(*kmsg.SASLHandshakeResponse).SupportedMechanisms
	}
	return l, err
}
