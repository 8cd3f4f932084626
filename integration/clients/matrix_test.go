package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestMatrix runs every client, and compares the results with README.md. With -update
// it writes that page.
func TestMatrix(t *testing.T) {
	t.Parallel()
	p := openPage(t)
	t.Run("clients", func(t *testing.T) {
		for _, c := range stockClients {
			t.Run(strings.ReplaceAll(c.name, "/", "-"), func(t *testing.T) {
				t.Parallel()
				c.require(t)
				c.run(t, p)
			})
		}
	})
	p.close(t)
}

// run runs all tests of one client. kcat cannot create topics, so the broker does.
func (c *client) run(t *testing.T, p *page) {
	b := runBroker(t)
	t.Run("administration", func(t *testing.T) { c.createTopic(t, p, b) })
	t.Run("lost acks", func(t *testing.T) { c.produceWithLostResponses(t, p, b) })
	if !c.isTool {
		t.Run("errors", func(t *testing.T) { c.produceWithErrors(t, p, b) })
	}
	for _, protocol := range c.groups {
		if protocol == "classic" && c.endsOnRebalance && isRealCluster(os.Getenv(gatewayEnv)) {
			continue
		}
		t.Run("a group of two, "+protocol, func(t *testing.T) { c.readInGroup(t, p, groupBroker(t, b), protocol) })
	}
}

// gatewayEnv is an environment variable. If it is "true", clients reach the broker through a gateway. Otherwise it is
// the directory of the cluster that integration/kafka/start-kafka runs, and the gateway is in front of that one.
const gatewayEnv = "FENCEPOST_GATEWAY"

func isRealCluster(gateway string) bool { return gateway != "" && gateway != "true" }

// runBroker runs a broker, see gatewayEnv.
func runBroker(t *testing.T) *kafkatest.Broker {
	gateway := os.Getenv(gatewayEnv)
	if isRealCluster(gateway) {
		return kafkatest.RunT(t, fencepost.Upstream("", filepath.Join(gateway, "plaintext.properties")))
	}
	b := kafkatest.RunT(t, kafkatest.Partitions(3))
	if gateway == "" {
		return b
	}
	return kafkatest.RunT(t, fencepost.Upstream(b.Addr()))
}

// topic returns the name of a topic that no other client uses, because a real cluster has those of all clients.
func (c *client) topic(what string) string {
	return strings.NewReplacer("@", "", "/", "-", " ", "-").Replace(c.name) + "-" + what
}

// createTopic has the client create, list and describe a topic.
func (c *client) createTopic(t *testing.T, p *page, b *kafkatest.Broker) {
	if isRealCluster(os.Getenv(gatewayEnv)) {
		t.Skip("the broker that the client asks next may not know the new topic yet")
	}
	topic := c.topic("made.by-the-client")
	run := c.start(t, b.Addr(), "admin", topic)
	line := <-run.lines
	if run.end(t); line == "" {
		t.Fatal("the client printed nothing")
	}
	s := decode[adminResult](t, line)
	if fmt.Sprint(s.Listed) != "["+topic+"]" || s.Partitions != 3 {
		t.Errorf("the client reported %+v", s)
	}
	p.set(t, "lost", c.name, "version", s.Version)
}

// verdictOn returns the verdict on a topic.
func verdictOn(t *testing.T, b *kafkatest.Broker, topic string) verdict.Topic {
	t.Helper()
	v, err := b.Verdict(t.Context(), kafkatest.Query{Topics: []string{topic}, Final: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.Topics) != 1 {
		t.Fatalf("there is no verdict on %s", topic)
	}
	return v.Topics[0]
}

// findings lists the kinds of findings of a verdict, or returns "exactly once".
func findings(v verdict.Topic) string {
	if v.State == verdict.ExactlyOnce {
		return "exactly once"
	}
	var kinds []string
	for _, k := range verdict.Kinds {
		if v.Totals[k] > 0 {
			kinds = append(kinds, strings.ReplaceAll(string(k), "_", " "))
		}
	}
	return strings.Join(kinds, ", ")
}

// eventsOn returns the deliveries to a topic.
func eventsOn(b *kafkatest.Broker, topic string) (all []journal.Event) {
	for _, e := range b.Events() {
		if e.Topic == topic && e.Kind == journal.KindBatch {
			all = append(all, e)
		}
	}
	return all
}
