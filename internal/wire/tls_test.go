package wire

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newCertificate returns the configurations of a server and of a client that trusts it.
func newCertificate(t *testing.T) (server, client *tls.Config) {
	t.Helper()
	ca, err := certificate.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	c, err := ca.Issue([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.Certificate)
	return &tls.Config{Certificates: []tls.Certificate{*c}}, &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}
}

func TestTLS(t *testing.T) {
	config, trusting := newCertificate(t)
	s := newTestServer(t, respondEmpty)
	l := listen(t)
	s.serveOn(l, AdvertisedAddr{TLS: config})

	t.Run("requests", func(t *testing.T) {
		c := dial(t, l)
		c.Conn = tls.Client(c.Conn, trusting)
		c.send(metadataFrames(1, 3))
		c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
		c.receive(kmsg.NewPtrMetadataResponse(), 9, 2)
		c.Close()
		s.wantClose(ReasonClientClosed)
	})

	t.Run("a client that does not trust the certificate", func(t *testing.T) {
		if err := tls.Client(dial(t, l), &tls.Config{ServerName: "127.0.0.1"}).Handshake(); err == nil {
			t.Error("the handshake succeeded")
		}
		s.wantClose(ReasonTLSFailed)
	})

	t.Run("a client without TLS", func(t *testing.T) {
		c := dial(t, l)
		c.send(metadataFrames(1, 2))
		if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, tlsAlert) {
			t.Errorf("got %x and error %v, want a TLS alert", got, err)
		}
		s.wantClose(ReasonNoTLS)
	})

	t.Run("a client that sends nothing and leaves", func(t *testing.T) {
		dial(t, l).Close()
		s.wantClose(ReasonClientClosed)
	})

	t.Run("a client with TLS at a port without", func(t *testing.T) {
		if err := tls.Client(s.connectTCP(), trusting).Handshake(); err == nil {
			t.Error("the handshake succeeded")
		}
		s.wantClose(ReasonUnexpectedTLS)
	})
}

func TestTLSHandshakeTimeout(t *testing.T) {
	config, _ := newCertificate(t)
	hello := []byte{0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3}
	for _, tt := range []struct {
		name  string
		sent  []byte
		pause time.Duration // after each byte
	}{
		{"nothing", nil, 0},
		{"the beginning", hello, 0},
		{"one byte every five seconds", slices.Repeat(hello, 10), 5 * time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondEmpty)
				start := time.Now()
				near, far := net.Pipe()
				defer near.Close()
				if err := s.ServeConn(far, AdvertisedAddr{TLS: config}); err != nil {
					t.Fatal(err)
				}
				var sending sync.WaitGroup
				defer sending.Wait()
				sending.Go(func() {
					for i := range tt.sent {
						if _, err := near.Write(tt.sent[i : i+1]); err != nil {
							return
						}
						<-time.After(tt.pause)
					}
				})
				s.wantClosedAfter(start, ReadTimeout, ReasonTLSFailed)
				s.wantServed()
			})
		})
	}
}

// TestTLSUnread checks that Produce requests which the client has already sent reach the handler, marked Unread,
// after a fault has closed the connection.
func TestTLSUnread(t *testing.T) {
	config, trusting := newCertificate(t)
	const sent = 10
	arrived, unread := make(chan struct{}), make(chan int, sent)
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		if req.Mode == Unread {
			unread <- len(req.Batches)
			return Reply{}
		}
		<-arrived
		return Reply{Action: Disconnect, Reason: ReasonFault}
	})
	l := listen(t)
	s.serveOn(l, AdvertisedAddr{TLS: config})
	c := dial(t, l)
	c.Conn = tls.Client(c.Conn, trusting)
	c.request(produceTo("orders", make([]byte, 100)), 9, 0)
	for i := range sent {
		c.request(produceTo("orders", make([]byte, 4<<10)), 9, int32(i+1))
	}
	close(arrived)
	s.wantClose(ReasonFault)
	if n := len(unread); n != sent {
		t.Errorf("%d unread requests are recorded, want %d", n, sent)
	}
}
