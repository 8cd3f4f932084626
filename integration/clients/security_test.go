package clients

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// secured returns the client with the environment that makes its program use TLS and SCRAM.
func (c *client) secured(b *kafkatest.Broker) *client {
	secured := *c
	secured.env = append([]string{"KAFKA_SSL_CA_LOCATION=" + b.CAFile(), "GROUP_PROTOCOL=classic"}, c.env...)
	return &secured
}

// runSecureBroker runs a broker with TLS and SASL, see gatewayEnv. The gateway has another certificate.
func runSecureBroker(t *testing.T, topic string, rule kafkatest.Option) *kafkatest.Broker {
	options := []kafkatest.Option{kafkatest.Topic(topic, 1), kafkatest.TLS()}
	gateway := os.Getenv(gatewayEnv)
	if isRealCluster(gateway) {
		return kafkatest.RunT(t, append(options, fencepost.Upstream("", filepath.Join(gateway, "sasl_ssl.properties")), rule)...)
	}
	options = append(options, kafkatest.SASL("app", "secret"))
	if gateway == "" {
		return kafkatest.RunT(t, append(options, rule)...)
	}
	cluster := kafkatest.RunT(t, options...)
	file := filepath.Join(t.TempDir(), "client.properties")
	properties := "security.protocol=SASL_SSL\nssl.ca.location=" + cluster.CAFile() + "\n" +
		"sasl.mechanism=SCRAM-SHA-256\nsasl.username=app\nsasl.password=secret\n"
	if err := os.WriteFile(file, []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	return kafkatest.RunT(t, kafkatest.TLS(), fencepost.Upstream(cluster.Addr(), file), rule)
}

// TestSecurity lets each client produce and consume with TLS and SCRAM while acknowledgements are lost.
func TestSecurity(t *testing.T) {
	for _, c := range stockClients {
		t.Run(c.name, func(t *testing.T) {
			c.require(t)
			if c.name == "kcat" && isRealCluster(os.Getenv(gatewayEnv)) {
				t.Skip("Apache Kafka 4 rejects the SCRAM messages of librdkafka before 2.6.1")
			}
			t.Parallel()
			topic := c.topic("orders")
			b := runSecureBroker(t, topic, kafkatest.Fault("disconnect after produce every=2"))
			secured, mode := c.secured(b), "idempotent"
			if c.missing == "idempotence" {
				mode = "plain"
			}
			const records = 40
			for _, r := range secured.produce(t, b.Addr(), []string{topic + ",40,none,10," + mode})[topic] {
				if r.Error != "" {
					t.Errorf("record %d: %s", r.N, r.Error)
				}
			}
			if mode == "idempotent" {
				b.Expect(topic, records)
				b.CheckExactlyOnce(t, topic)
			}

			p, read := secured.start(t, b.Addr(), "consume", topic, topic), map[string]bool{}
			for len(read) < records {
				line, ok := <-p.lines
				if !ok {
					t.Fatalf("the consumer ended after %d of %d records", len(read), records)
				}
				read[decode[consumedRecord](t, line).Key] = true
			}
			p.end(t)
		})
	}
}

// TestReauthentication lets a Java consumer authenticate again on the same connection. Then its password changes.
func TestReauthentication(t *testing.T) {
	tier.Need(t, tier.Full)
	c := stockClients[slices.IndexFunc(stockClients, func(c *client) bool { return c.name == "Java" })]
	c.require(t)
	const handshakes = "delay 1ms before sasl_handshake times=all"
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.TLS(), kafkatest.SASL("app", "secret"),
		kafkatest.BrokerConfig("connections.max.reauth.ms=5000"), kafkatest.Fault(handshakes))
	p := c.secured(b).start(t, b.Addr(), "consume", "orders", "readers")

	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	for {
		_, connections := b.Connections()
		if err := b.WaitFired(ctx, handshakes, int(connections)+1); err != nil {
			t.Fatalf("no connection had two handshakes: %v", err)
		}
		if _, now := b.Connections(); now == connections {
			break // there were more handshakes than connections
		}
	}

	b.SetUser("app", "changed")
	for range p.lines {
	}
	<-p.ended
	if p.err == nil || !strings.Contains(p.errors.String(), "SaslAuthenticationException") {
		t.Errorf("the consumer ended with %v, want a SaslAuthenticationException", p.err)
	}
}
