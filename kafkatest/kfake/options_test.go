package kfake_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func TestDefaults(t *testing.T) {
	r := start(t, kfake.SeedTopics(5, "default"), kfake.SeedTopics(0, "default"))
	client := r.client(kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(0))
	metadata, err := kadm.NewClient(client).Metadata(r.ctx)
	must(t, err)
	want(t, "cluster id", metadata.Cluster, "kfake")
	want(t, "brokers", metadata.Brokers.NodeIDs(), []int32{0, 1, 2})
	want(t, "partitions", len(metadata.Topics["default"].Partitions), 10)
	wantError(t, "a new topic", client.ProduceSync(r.ctx, &kgo.Record{Topic: "new"}).FirstErr(), kerr.UnknownTopicOrPartition)
	must(t, client.ProduceSync(r.ctx, &kgo.Record{Timestamp: time.Now().AddDate(1, 0, 0)}).FirstErr())
}

func TestOptions(t *testing.T) {
	virtually(t, "ports", func(t *testing.T, r rig) {
		want(t, "addresses", r.ListenAddrs(), []string{"localhost:9092", "localhost:9192", "localhost:9000"})
		brokers, err := kadm.NewClient(r.client()).ListBrokers(r.ctx)
		must(t, err)
		want(t, "port of broker 2", brokers[2].Port, 9000)
	}, kfake.NumBrokers(1))
	virtually(t, "cluster id", func(t *testing.T, r rig) {
		client := r.client()
		metadata, _ := kadm.NewClient(client).Metadata(r.ctx)
		want(t, "id", metadata.Cluster, "staging")
		must(t, r.send(client))
	}, kfake.ClusterID("staging"))
	virtually(t, "new topics", func(t *testing.T, r rig) {
		must(t, r.client(kgo.AllowAutoTopicCreation()).ProduceSync(r.ctx, &kgo.Record{Topic: "new"}).FirstErr())
		want(t, "partitions", len(r.PartitionInfos("new")), 4)
	}, kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(4))
	virtually(t, "broker configs", func(t *testing.T, r rig) {
		wantError(t, "a batch", r.send(r.client()), kerr.MessageTooLarge)
	}, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "20", "log.retention.ms": "", "group.consumer.heartbeat.interval.ms": "100"}))
	virtually(t, "session timeouts", func(t *testing.T, r rig) {
		for millis, expected := range map[int32]error{999: kerr.InvalidSessionTimeout, 1000: kerr.MemberIDRequired, 2001: kerr.InvalidSessionTimeout} {
			req := kmsg.NewPtrJoinGroupRequest()
			req.Group, req.SessionTimeoutMillis, req.ProtocolType, req.Protocols = "billing", millis, "consumer", []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
			resp, err := req.RequestWith(r.ctx, r.client())
			must(t, err)
			wantError(t, "a join", kerr.ErrorForCode(resp.ErrorCode), expected)
		}
	}, kfake.GroupMinSessionTimeout(time.Second), kfake.GroupMaxSessionTimeout(2*time.Second))
}

func TestMaxVersions(t *testing.T) {
	for name, versions := range map[string]*kversion.Versions{"1.0": kversion.V1_0_0(), "2.8": kversion.V2_8_0(), "3.9": kversion.V3_9_0()} {
		virtually(t, name, func(t *testing.T, r rig) {
			var used int16
			r.ControlKey(kmsg.Produce.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
				used = req.GetVersion()
				return nil, nil, false
			})
			client := r.client(kgo.TransactionalID("writer"))
			must(t, client.BeginTransaction())
			must(t, r.send(client))
			must(t, client.EndTransaction(r.ctx, kgo.TryCommit))
			highest, _ := versions.LookupMaxKeyVersion(kmsg.Produce.Int16())
			want(t, "version of Produce", used, highest)
			want(t, "stable offset", r.PartitionInfo("orders", 0).LastStableOffset, 2)

			_, err := r.client(kgo.MaxVersions(nil)).SeedBrokers()[0].Request(r.ctx, &kmsg.ShareGroupDescribeRequest{Version: 1})
			want(t, "a later API fails", err != nil, true)
		}, kfake.MaxVersions(versions))
	}
}

func TestSASL(t *testing.T) {
	logsIn := func(r rig, mechanism kgo.Opt) bool { return r.client(mechanism).Ping(r.ctx) == nil }
	virtually(t, "default user", func(t *testing.T, r rig) {
		want(t, "SCRAM", logsIn(r, kgo.SASL(scram.Auth{User: "admin", Pass: "admin"}.AsSha256Mechanism())), true)
		want(t, "without a login", logsIn(r, kgo.SASL()), false)
	}, kfake.EnableSASL())
	virtually(t, "a password for each mechanism", func(t *testing.T, r rig) {
		want(t, "PLAIN", logsIn(r, kgo.SASL(plain.Auth{User: "ana", Pass: "one"}.AsMechanism())), true)
		want(t, "SCRAM", logsIn(r, kgo.SASL(scram.Auth{User: "ana", Pass: "two"}.AsSha512Mechanism())), true)
		want(t, "the other password", logsIn(r, kgo.SASL(plain.Auth{User: "ana", Pass: "two"}.AsMechanism())), false)
		want(t, "another mechanism", logsIn(r, kgo.SASL(scram.Auth{User: "ana", Pass: "two"}.AsSha256Mechanism())), false)
	}, kfake.EnableSASL(), kfake.Superuser("PLAIN", "ana", "one"), kfake.Superuser("SCRAM-SHA-512", "ana", "two"))

	_, err := kfake.NewCluster(kfake.Superuser("GSSAPI", "ana", "one"))
	want(t, "an unknown mechanism fails", err != nil, true)
}

func TestACLs(t *testing.T) {
	as := func(r rig, user string) *kgo.Client {
		return r.client(kgo.SASL(plain.Auth{User: user, Pass: "secret"}.AsMechanism()))
	}
	write := kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "ord", Pattern: kmsg.ACLResourcePatternTypePrefixed, Operation: kmsg.ACLOperationWrite, Allow: true}
	notOrders := kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationWrite}
	users := []kfake.Opt{
		kfake.EnableSASL(), kfake.Superuser("PLAIN", "admin", "secret"), kfake.User("PLAIN", "guest", "secret"),
		kfake.User("PLAIN", "writer", "secret", write), kfake.User("PLAIN", "denied", "secret", write, notOrders),
	}
	virtually(t, "apply", func(t *testing.T, r rig) {
		must(t, r.send(as(r, "admin")))
		must(t, r.send(as(r, "writer")))
		wantError(t, "with a Deny", r.send(as(r, "denied")), kerr.TopicAuthorizationFailed)
		wantError(t, "without ACLs", r.send(as(r, "guest")), kerr.TopicAuthorizationFailed)
		must(t, r.CreateTopic("prices", 1, nil))

		acls := kadm.NewACLs().Allow("User:guest").AllowHosts("*").Topics("orders").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpWrite)
		_, err := kadm.NewClient(as(r, "admin")).CreateACLs(r.ctx, acls)
		must(t, err)
		must(t, r.send(as(r, "guest")))
	}, append(users, kfake.EnableACLs())...)
	virtually(t, "are off by default", func(t *testing.T, r rig) { must(t, r.send(as(r, "denied"))) }, users...)
}

func TestTLS(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	r := start(t, kfake.TLS(&tls.Config{Certificates: web.TLS.Certificates}))
	r.dial = kgo.DialTLSConfig(web.Client().Transport.(*http.Transport).TLSClientConfig)
	must(t, r.send(r.client()))
}

func TestDataDir(t *testing.T) {
	dir := t.TempDir()
	for stored := range int64(2) {
		r := start(t, kfake.DataDir(dir))
		want(t, "records at the start", r.end(0), stored)
		must(t, r.send(r.client()))
		r.Close()
	}
}

func TestBasicLogger(t *testing.T) {
	var out strings.Builder
	logger := kfake.BasicLogger(&out, kfake.LogLevelWarn)
	logger.Logf(kfake.LogLevelInfo, "left out")
	logger.Logf(kfake.LogLevelWarn, "number %d", 7)
	_, line, _ := strings.Cut(out.String(), " ")
	want(t, "after the time", line, "[WRN] number 7\n")
}
