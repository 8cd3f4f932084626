package upstream_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestCheck(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(2), kafkatest.TLS(), kafkatest.SASL("app", "secret"), kafkatest.Topic("orders", 3),
		kafkatest.Listen("127.0.0.1:0"), kafkatest.Listen("127.0.0.1:0=127.0.0.1:1"))
	file := write(t, "client.properties", "security.protocol=SASL_SSL\nssl.ca.location="+b.CAFile()+"\n"+login)
	check := func(t *testing.T, address string) *upstream.Report {
		t.Helper()
		config, err := upstream.Read(file, address)
		if err != nil {
			t.Fatal(err)
		}
		r, err := config.Check(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return r
	}

	t.Run("nothing is missing", func(t *testing.T) {
		r := check(t, b.Addr())
		if len(r.Brokers) != 2 || r.Brokers[1].ID != 2 || r.Brokers[1].Address != b.Addrs()[1] || r.Topics != 1 || len(r.Problems) > 0 {
			t.Errorf("got %+v, want 2 brokers, a topic and no problem", r)
		}
		if !slices.Contains(r.Mechanisms, "SCRAM-SHA-256") {
			t.Errorf("mechanisms %q, want SCRAM-SHA-256 among them", r.Mechanisms)
		}
	})
	t.Run("advertised addresses that cannot be reached", func(t *testing.T) {
		r := check(t, b.Addrs()[2])
		want := upstream.Problem{
			Problem: "broker 1 cannot be used at 127.0.0.1:1: nothing listens on this port",
			Try:     "to start this broker, or to set its advertised.listeners to an address that this machine can reach",
		}
		if len(r.Problems) != 2 || r.Problems[0] != want {
			t.Errorf("problems %q, want two, the first %q", r.Problems, want)
		}
		if !strings.Contains(r.String(), "problem: "+want.Problem+"\n  try: "+want.Try) {
			t.Errorf("the text has no problem: %s", r)
		}
	})
}
