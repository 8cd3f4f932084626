package api

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func TestSASL(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.TLS(), kafkatest.SASL("app", "secret"), kafkatest.Brokers(2),
		kafkatest.Fault("disconnect after produce attempt=1 times=all"),
		kafkatest.Fault("disconnect after sasl_authenticate"))
	login := scram.Auth{User: "app", Pass: "secret"}
	produce(t, newClient(t, b, kgo.DialTLSConfig(b.TLSConfig()), kgo.SASL(login.AsSha512Mechanism())), 0, 3)
	b.CheckExactlyOnce(t, "orders")

	login.Pass = "wrong"
	cl := newClient(t, b, kgo.DialTLSConfig(b.TLSConfig()), kgo.SASL(login.AsSha256Mechanism()))
	if err := cl.Ping(t.Context()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("error %v with a wrong password, want SASL_AUTHENTICATION_FAILED", err)
	}
}

const lifetime = 10 * time.Second // shorter than the time after which the client closes an idle connection

// inSession runs a test with a broker whose sessions have a lifetime.
func inSession(t *testing.T, test func(t *testing.T, b *kafkatest.Broker)) {
	synctest.Test(t, func(t *testing.T) {
		b, err := kafkatest.Run(kafkatest.InMemory(), kafkatest.Topic("orders", 1), kafkatest.SASL("app", "secret"),
			kafkatest.BrokerConfig(fmt.Sprintf("connections.max.reauth.ms=%d", lifetime.Milliseconds())))
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		test(t, b)
	})
}

func TestSASLLifetime(t *testing.T) {
	login := kgo.SASL(plain.Auth{User: "app", Pass: "secret"}.AsMechanism())

	t.Run("the client authenticates again", func(t *testing.T) {
		inSession(t, func(t *testing.T, b *kafkatest.Broker) {
			cl := newClient(t, b, kgo.Dialer(b.Dial), login)
			produce(t, cl, 0, 1)
			_, connections := b.Connections()
			<-time.After(lifetime)
			produce(t, cl, 1, 2)
			if _, n := b.Connections(); n != connections {
				t.Errorf("%d connections were opened, want only the first %d", n, connections)
			}

			b.SetUser("app", "changed")
			<-time.After(lifetime)
			if err := cl.Ping(t.Context()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
				t.Errorf("error %v after the password has changed, want SASL_AUTHENTICATION_FAILED", err)
			}
		})
	})

	t.Run("the verdict names an expired session", func(t *testing.T) {
		inSession(t, func(t *testing.T, b *kafkatest.Broker) {
			cl := newClient(t, b, kgo.Dialer(dialWithTokens(b)), kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
			produce(t, cl, 0, 1)
			<-time.After(lifetime)
			if err := cl.ProduceSync(t.Context(), kgo.StringRecord("lost")).FirstErr(); err == nil {
				t.Error("no error in an expired session")
			}
			v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			if v.State != kafkatest.NotExactlyOnce || !strings.Contains(v.Topics[0].Findings[0].Rule, "app") {
				t.Fatalf("got\n%s\nwant the session of the user app as the cause", v)
			}
			savedtext.Check(t, "cause", v.Topics[0].Findings[0].Rule)
		})
	})
}

// dialWithTokens returns a dialer that authenticates as in Kafka 0.10: the tokens follow the handshake as
// they are, and the client does not learn how long the session lasts.
func dialWithTokens(b *kafkatest.Broker) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := b.Dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		handshake := kmsg.NewPtrSASLHandshakeRequest()
		handshake.Mechanism = "PLAIN"
		for _, frame := range [][]byte{
			kmsg.NewRequestFormatter().AppendRequest(nil, handshake, 1),
			[]byte("\x00\x00\x00\x0b\x00app\x00secret"),
		} {
			if _, err := c.Write(frame); err != nil {
				return nil, err
			}
			size := make([]byte, 4)
			if _, err := io.ReadFull(c, size); err != nil {
				return nil, err
			}
			if _, err := io.CopyN(io.Discard, c, int64(binary.BigEndian.Uint32(size))); err != nil {
				return nil, err
			}
		}
		return c, nil
	}
}

func TestRemoveUser(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.SASL("app", "secret"))
	ping := func() error {
		return newClient(t, b, kgo.SASL(plain.Auth{User: "app", Pass: "secret"}.AsMechanism())).Ping(t.Context())
	}
	if err := ping(); err != nil {
		t.Fatal(err)
	}
	if err := b.RemoveUser("app"); err != nil {
		t.Fatal(err)
	}
	if err := ping(); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("error %v without the user, want SASL_AUTHENTICATION_FAILED", err)
	}
	if err := b.RemoveUser("app"); err == nil {
		t.Error("the user was removed twice")
	}
}
