package clients

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
)

const (
	failoverRecords = 10_000
	failoverCrashes = 3
)

// TestFailover writes records with each client while every broker crashes in turn. A broker crashes when
// it has stored a certain batch, so each crash loses the response to a stored batch on any machine.
func TestFailover(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, c := range stockClients {
		if c.isTool || c.missing == "idempotence" {
			continue
		}
		t.Run(strings.ReplaceAll(c.name, "/", "-"), func(t *testing.T) {
			t.Parallel()
			c.require(t)
			partitions := 3
			if c.failsOnNewLeader {
				partitions = 1 // no request goes to a broker that has lost another partition
			}
			options := []kafkatest.Option{kafkatest.Brokers(3), kafkatest.Topic("orders", partitions)}
			for n := range failoverCrashes {
				from := (n + 1) * failoverRecords / 20 // each partition gets more records, whatever the client's partitioner
				options = append(options, kafkatest.Fault(fmt.Sprintf(
					"crash 300ms after produce partition=%d offset=%d..%d", n%partitions, from, failoverRecords)))
			}
			b := kafkatest.RunT(t, options...)
			c.failover(t, b)
			checkStoredOnce(t, b)
			b.Expect("orders", failoverRecords) // decides the doubt about records that have waited for a new leader
			b.CheckExactlyOnce(t, "orders")
			v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true})
			if err != nil {
				t.Fatal(err)
			}
			if v.Cluster.Crashes != failoverCrashes || v.Cluster.LeadersMoved == 0 || v.Topics[0].Counts.ResponsesLost < failoverCrashes {
				t.Errorf("want %d crashes, as many lost responses, and moved leaders:\n%s", failoverCrashes, v)
			}
		})
	}
}

// failover writes all records, and checks that the client reports no error.
func (c *client) failover(t *testing.T, b *kafkatest.Broker) {
	mode, batch := "idempotent", 10
	if c.pipelined {
		mode = "pipelined"
	}
	if c.reportsUnsent {
		batch = 1 // kafkajs loses records with more than one request in flight, so a send goes to one leader
	}
	job := fmt.Sprintf("orders,%d,none,%d,%s", failoverRecords, batch, mode)
	results := c.produce(t, b.Bootstrap(), []string{job})["orders"]
	for _, r := range results {
		if r.Error != "" {
			t.Errorf("record %d got the error %s", r.N, r.Error)
		}
	}
	if len(results) != failoverRecords {
		t.Errorf("%d results, want %d", len(results), failoverRecords)
	}
}

// checkStoredOnce compares the log with what the client had to write.
func checkStoredOnce(t *testing.T, b *kafkatest.Broker) {
	t.Helper()
	log, err := b.Records("orders")
	if err != nil {
		t.Fatal(err)
	}
	copies := map[string]int{}
	for _, r := range log {
		copies[string(r.Key)]++
	}
	for n := range failoverRecords {
		if got := copies[key(n)]; got != 1 {
			t.Errorf("record %d is stored %d times", n, got)
		}
	}
	if len(log) != failoverRecords {
		t.Errorf("%d records are stored, want %d", len(log), failoverRecords)
	}
}
