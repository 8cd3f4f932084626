package api

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// runSecure starts a gateway with TLS in front of a cluster with TLS and SASL.
func runSecure(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
	t.Helper()
	cluster := kafkatest.RunT(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 2), kafkatest.TLS(),
		kafkatest.SASL("fencepost", "own secret"), kafkatest.SASL("app", "secret"), kafkatest.SASL("token", ""))
	file := filepath.Join(t.TempDir(), "client.properties")
	properties := "security.protocol=SASL_SSL\nssl.ca.location=" + cluster.CAFile() + "\n" +
		"sasl.mechanism=SCRAM-SHA-512\nsasl.username=fencepost\nsasl.password=own secret\n"
	if err := os.WriteFile(file, []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	return kafkatest.RunT(t, append(options, kafkatest.TLS(), fencepost.Upstream(cluster.Addr(), file))...)
}

func TestUpstreamSASL(t *testing.T) {
	encode := base64.RawURLEncoding.EncodeToString
	unsecuredToken := encode([]byte(`{"alg":"none"}`)) + "." + encode([]byte(`{"sub":"token","exp":32503680000}`)) + "."
	for _, m := range []sasl.Mechanism{
		plain.Auth{User: "app", Pass: "secret"}.AsMechanism(),
		scram.Auth{User: "app", Pass: "secret"}.AsSha256Mechanism(),
		oauth.Auth{Token: unsecuredToken}.AsMechanism(),
	} {
		t.Run(m.Name(), func(t *testing.T) {
			gateway := runSecure(t, kafkatest.Fault(loseEveryAck))
			produce(t, newClient(t, gateway, kgo.DialTLSConfig(gateway.TLSConfig()), kgo.SASL(m)), 0, 5)
			gateway.CheckExactlyOnce(t, "orders")
		})
	}
	t.Run("a wrong password", func(t *testing.T) {
		gateway := runSecure(t)
		login := kgo.SASL(plain.Auth{User: "app", Pass: "wrong"}.AsMechanism())
		if err := newClient(t, gateway, kgo.DialTLSConfig(gateway.TLSConfig()), login).Ping(t.Context()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("error %v, want SASL_AUTHENTICATION_FAILED", err)
		}
	})
	oldVersions := kversion.Stable()
	oldVersions.SetMaxKeyVersion(int16(kmsg.SASLHandshake), 0)
	for _, c := range []struct {
		name    string
		request kmsg.Request
		detail  string
	}{
		{"a client without SASL", kmsg.NewPtrMetadataRequest(), "the client sent Metadata"},
		{"a client that sends tokens without requests", kmsg.NewPtrSASLHandshakeRequest(),
			"the client sent SaslHandshake version 0, which does not work through fencepost"},
	} {
		t.Run(c.name, func(t *testing.T) {
			core, logs := observer.New(zapcore.InfoLevel)
			gateway := runSecure(t, kafkatest.Log(zap.New(core)))
			client := newClient(t, gateway, kgo.DialTLSConfig(gateway.TLSConfig()), kgo.MaxVersions(oldVersions))
			if _, err := client.SeedBrokers()[0].Request(t.Context(), c.request); err == nil {
				t.Error("the client got a response")
			}
			gateway.Close()
			log := fmt.Sprint(logs.All())
			for _, want := range []string{"the client has not authenticated, but this port needs SASL", c.detail} {
				if !strings.Contains(log, want) {
					t.Errorf("the log is %s, want %q", log, want)
				}
			}
		})
	}
	t.Run("Kerberos", func(t *testing.T) {
		gateway := runSecure(t)
		cl := newClient(t, gateway, kgo.DialTLSConfig(gateway.TLSConfig()))
		req := kmsg.NewPtrSASLHandshakeRequest()
		req.Mechanism = "GSSAPI"
		resp, err := req.RequestWith(t.Context(), cl)
		if err != nil || resp.ErrorCode != kerr.UnsupportedSaslMechanism.Code || !strings.Contains(strings.Join(resp.SupportedMechanisms, " "), "PLAIN") {
			t.Errorf("response %+v, error %v: want UNSUPPORTED_SASL_MECHANISM", resp, err)
		}
	})
}

// TestUpstreamSASLLifetime lets a client authenticate again at a cluster behind a gateway.
func TestUpstreamSASLLifetime(t *testing.T) {
	inSession(t, func(t *testing.T, cluster *kafkatest.Broker) {
		login := plain.Auth{User: "app", Pass: "secret"}.AsMechanism()
		gateway, err := kafkatest.Run(kafkatest.InMemory(),
			upstreamWith(&upstream.Config{Seeds: []string{cluster.Addr()}, SASL: login, Dialer: cluster.Dial}))
		if err != nil {
			t.Fatal(err)
		}
		defer gateway.Close()
		cl := newClient(t, gateway, kgo.Dialer(gateway.Dial), kgo.SASL(login))
		produce(t, cl, 0, 1)
		_, connections := gateway.Connections()
		<-time.After(lifetime)
		produce(t, cl, 1, 2)
		if _, n := gateway.Connections(); n != connections {
			t.Errorf("%d connections were opened, want only the first %d", n, connections)
		}
		gateway.CheckExactlyOnce(t, "orders")
	})
}

func TestUpstreamOptions(t *testing.T) {
	cluster := kafkatest.RunT(t)
	_, err := kafkatest.Run(fencepost.Upstream(cluster.Addr()), kafkatest.SASL("app", "secret"))
	if err == nil || !strings.Contains(err.Error(), "users of the real cluster") {
		t.Errorf("error %v with users of fencepost's own, want one", err)
	}
}
