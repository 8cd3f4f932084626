//go:build unix

package handlers_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestLargeDeadLetters(t *testing.T) {
	t.Parallel()
	t.Run("charges.py", func(t *testing.T) {
		tier.Need(t, tier.EndToEnd)
		const program = "../../examples/billing/python/charges.py"
		dependOn(t, program)
		testLargeDeadLetters(t, "charges", "orders.dead-letters", []string{"PAYMENTS_URL=http://127.0.0.1:" + servertest.FreePort(t)}, python, "-B", program)
	})
	t.Run("spring", func(t *testing.T) {
		command := append(java(t), "billing.Billing")
		schema, err := os.ReadFile(spring + "/schema.sql")
		if err != nil {
			t.Fatal(err)
		}
		database := servertest.StartPostgres(t).NewDatabase(t, string(schema))
		testLargeDeadLetters(t, "billing", "orders-dlt", []string{"SPRING_DATASOURCE_URL=" + servertest.JDBC("postgresql", database)}, command...)
	})
}

// testLargeDeadLetters gives a consumer three unreadable records: one is too large for the topic of dead letters, one for its client, and one fits.
func testLargeDeadLetters(t *testing.T, group, deadLetters string, env []string, command ...string) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1, "max.message.bytes=4000000"), kafkatest.Topic(deadLetters, 1, "max.message.bytes=50000"))
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.ProducerBatchMaxBytes(4_000_000))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for _, size := range []int{100_000, 2_000_000, 3} {
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(strings.Repeat("x", size))}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	env = slices.Concat(env, []string{"KAFKA_BOOTSTRAP_SERVERS=" + b.Addr(), "SPRING_KAFKA_BOOTSTRAP_SERVERS=" + b.Addr()})
	consumer := commandtest.Start(t, env, "", command[0], command[1:]...)
	if err := b.WaitConsumed(commandtest.Context(t), group, "orders"); err != nil {
		t.Fatalf("%v\n%s", err, commandtest.Shorten(consumer.Stdout.String()+consumer.Stderr.String()))
	}
	records, err := b.Records(deadLetters)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range records {
		got = append(got, string(r.Value))
	}
	if diff := cmp.Diff([]string{"too large: orders-0@0", "too large: orders-0@1", "xxx"}, got); diff != "" {
		t.Errorf("the dead letters differ (-want +got):\n%s", diff)
	}
}
