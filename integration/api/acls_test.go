package api

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

const standardAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

func asUser(name string) kgo.Opt {
	return kgo.SASL(plain.Auth{User: name, Pass: "secret"}.AsMechanism())
}

func allowOn(topic, user string, op kmsg.ACLOperation) kafkatest.ACL {
	return kafkatest.ACL{User: user, Operation: op, Resource: kmsg.ACLResourceTypeTopic, Name: topic}
}

// wantWrite writes a record with a new client, and compares the error.
func wantWrite(t *testing.T, b *kafkatest.Broker, topic string, want error, options ...kgo.Opt) {
	t.Helper()
	err := newClient(t, b, options...).ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("paid")}).FirstErr()
	if !errors.Is(err, want) {
		t.Errorf("a write to %s has the error %v, want %v", topic, err, want)
	}
}

// TestACLs has the code of docs/security.md.
func TestACLs(t *testing.T) {
	b := kafkatest.RunT(t,
		kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1),
		kafkatest.SASL("admin", "secret"), kafkatest.Superuser("admin"),
		kafkatest.SASL("billing", "secret"),
		kafkatest.ACLs(kafkatest.ACL{User: "billing", Operation: kmsg.ACLOperationWrite, Resource: kmsg.ACLResourceTypeTopic, Name: "orders"}))

	wantWrite(t, b, "orders", nil, asUser("billing"))
	wantWrite(t, b, "audit", kerr.TopicAuthorizationFailed, asUser("billing"))
	wantWrite(t, b, "audit", nil, asUser("admin"))
}

func TestACLsDoNotRestrictTheTest(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.ACLs())
	if err := b.Write(t.Context(), "orders", "paid"); err != nil {
		t.Fatal(err)
	}
	if records, err := b.Records("orders"); err != nil || len(records) != 1 {
		t.Errorf("got %d records and the error %v, want 1 record", len(records), err)
	}
	if _, err := b.Groups(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestACLPrincipals(t *testing.T) {
	topics := []kafkatest.Option{kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1)}
	t.Run("a client certificate", func(t *testing.T) {
		ca := newTestCA(t)
		b := kafkatest.RunT(t, append(topics, kafkatest.TLSConfig(ca.mutual()), kafkatest.ACLs(
			allowOn("orders", "CN=billing", kmsg.ACLOperationWrite), allowOn("audit", "ANONYMOUS", kmsg.ACLOperationWrite)))...)
		wantWrite(t, b, "orders", nil, kgo.DialTLSConfig(presenting(b, ca.client)))
		wantWrite(t, b, "audit", kerr.TopicAuthorizationFailed, kgo.DialTLSConfig(presenting(b, ca.client)))
	})
	t.Run("no authentication, in memory", func(t *testing.T) {
		local := allowOn("orders", "ANONYMOUS", kmsg.ACLOperationWrite)
		local.Host = "127.0.0.1"
		b := kafkatest.RunT(t, append(topics, kafkatest.InMemory(), kafkatest.ACLs(local))...)
		wantWrite(t, b, "orders", nil, kgo.Dialer(b.Dial))
		wantWrite(t, b, "audit", kerr.TopicAuthorizationFailed, kgo.Dialer(b.Dial))
	})
}

func TestACLBrokerConfigs(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1), kafkatest.Log(zap.New(core)),
		kafkatest.SASL("admin", "secret"), kafkatest.SASL("billing", "secret"),
		kafkatest.BrokerConfig(standardAuthorizer), kafkatest.BrokerConfig("super.users=User:CN=a,O=b; User:admin"),
		kafkatest.BrokerConfig("allow.everyone.if.no.acl.found=true"))
	createACL(t, newClient(t, b, asUser("admin")), "audit", "User:auditor")
	wantWrite(t, b, "orders", nil, asUser("billing"))
	wantWrite(t, b, "audit", kerr.TopicAuthorizationFailed, asUser("billing"))
	wantWrite(t, b, "audit", nil, asUser("admin"))
	if all := logs.All(); len(all) != 1 || all[0].ContextMap()["principal"] != "User:billing" || all[0].ContextMap()["name"] != "audit" {
		t.Errorf("the log has %v, want only the denial", all)
	}
}

// createACL lets a principal write to a topic.
func createACL(t *testing.T, cl *kgo.Client, topic, principal string) {
	t.Helper()
	req := kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: principal, Host: "*", Operation: kmsg.ACLOperationWrite, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	if resp, err := req.RequestWith(t.Context(), cl); err != nil || resp.Results[0].ErrorCode != 0 {
		t.Fatalf("CreateAcls returned %+v and the error %v", resp, err)
	}
}

func TestACLsBetweenTests(t *testing.T) {
	s := startSeries(t, kafkatest.SASL("admin", "secret"), kafkatest.Superuser("admin"), kafkatest.SASL("billing", "secret"),
		kafkatest.Topic("audit", 1), kafkatest.ACLs(allowOn("orders", "billing", kmsg.ACLOperationWrite)))
	createACL(t, newClient(t, s.b, asUser("admin")), "audit", "User:billing")
	s.request("POST", "/reset", "")
	wantWrite(t, s.b, "audit", nil, asUser("billing"))
	if problem := s.request("POST", "/scenario", "topics: [orders, audit]"); problem != "" {
		t.Fatal(problem)
	}
	wantWrite(t, s.b, "orders", nil, asUser("billing"))
	wantWrite(t, s.b, "audit", kerr.TopicAuthorizationFailed, asUser("billing"))
}

// A client that may describe a topic sends its batch, which the broker rejects beside an accepted one.
func TestVerdictOfDeniedBatch(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1), kafkatest.Fault("disconnect after produce"),
		kafkatest.ACLs(allowOn("orders", "*", kmsg.ACLOperationWrite), allowOn("audit", "*", kmsg.ACLOperationDescribe)))
	cl := newClient(t, b, kgo.ManualFlushing())
	for _, topic := range []string{"audit", "orders"} {
		cl.Produce(t.Context(), &kgo.Record{Topic: topic, Value: []byte("paid")}, nil)
	}
	if err := cl.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.CheckExactlyOnce(t, "orders")
	v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil {
		t.Fatal(err)
	}
	missing := findingsOf(v, verdict.Missing)
	hasRule := func(f verdict.Finding) bool { return f.Rule != "" }
	if len(missing) == 0 || !strings.Contains(missing[0].Text, "TOPIC_AUTHORIZATION_FAILED") || slices.ContainsFunc(missing, hasRule) {
		t.Errorf("the verdict does not name the denial as the only cause:\n%s", v)
	}
}

func TestEnabledMechanisms(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.SASL("app", "secret"), kafkatest.BrokerConfig("sasl.enabled.mechanisms=GSSAPI, SCRAM-SHA-256"))
	if err := newClient(t, b, asUser("app")).Ping(t.Context()); !errors.Is(err, kerr.UnsupportedSaslMechanism) {
		t.Errorf("error %v with PLAIN, want UNSUPPORTED_SASL_MECHANISM", err)
	}
	if err := newClient(t, b, kgo.SASL(scram.Auth{User: "app", Pass: "secret"}.AsSha256Mechanism())).Ping(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestInvalidSecurityOptions(t *testing.T) {
	for want, option := range map[string]kafkatest.Option{
		"want a User":                      kafkatest.ACLs(allowOn("orders", "", kmsg.ACLOperationRead)),
		"Invalid operation":                kafkatest.ACLs(allowOn("orders", "app", 0)),
		"invalid superuser":                kafkatest.Superuser(""),
		"Fencepost has only org.apache":    kafkatest.BrokerConfig("authorizer.class.name=com.example.Authorizer"),
		`want only the name, "admin"`:      kafkatest.Superuser("User:admin"),
		`want only the name, "billing"`:    kafkatest.ACLs(allowOn("orders", "User:billing", kmsg.ACLOperationWrite)),
		"with semicolons between them":     kafkatest.BrokerConfig("super.users=User:admin,User:ANONYMOUS"),
		"such as User:admin":               kafkatest.BrokerConfig("super.users=admin"),
		"add one of PLAIN, SCRAM-SHA-256,": kafkatest.BrokerConfig("sasl.enabled.mechanisms=GSSAPI"),
	} {
		b, err := kafkatest.Run(kafkatest.SASL("app", "secret"), option)
		if err == nil {
			b.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}
