package command_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTopicsAndReset(t *testing.T) {
	t.Parallel()
	b := startAtFixedPort(t, "--partitions", "2", "--fault", "disconnect after produce")
	b.want("topics create orders:1 audit prices:3:cleanup.policy=compact", 0, "")
	b.want("compact prices", 0, "")
	b.send(b.client(kgo.DisableIdempotentWrite()), "o-1", nil)
	b.want("topics", 0, "audit  2 partitions, 0 records\norders  1 partition, 2 records\nprices  3 partitions, 0 records\n")

	b.want("topics create orders:3 later", 2, `the topic "orders" exists already`)
	b.want("topics delete later", 0, "")
	b.want("topics create orders", 2, "try: fencepost topics, to see")
	b.want("topics create a:0", 2, "invalid number of partitions")
	b.want("topics create a:0", 2, "try: fencepost topics create --help")
	b.want("topics create __cluster_metadata", 2, "Creation of internal topic __cluster_metadata is prohibited")
	b.want("topics create both:1:cleanup.policy=delete,compact,retention.ms=60000", 0, "")
	b.want("compact both", 0, "")
	b.want("topics delete both", 0, "")
	b.want("topics create a/b", 2, "Topic name is invalid")
	b.want("topics create a:1:retention.ms=soon", 2, "retention.ms")
	b.want("topics delete order", 2, `there is no topic "order"; did you mean "orders"?`)

	b.want("topics delete orders prices", 0, "")
	b.want("topics list --output json", 0, `[{"topic":"audit","partitions":2,"records":0}]`)
	b.want("verdict", 1, "o-1")
	if v := b.wantVerdict(1); v.Totals[verdict.Duplicated] != 1 {
		t.Errorf("want the duplicate in the deleted topic:\n%s", v)
	}
	b.want("reset", 0, "")
	b.want("topics create orders:1", 0, "")
	b.send(b.client(), "o-2", nil)
	if v := b.wantVerdict(0); v.State != verdict.ExactlyOnce || v.Counts.Records != 1 || v.Counts.ResponsesLost != 1 {
		t.Errorf("want 1 record and 1 lost response:\n%s", v)
	}
}

func TestTopicsOfRealCluster(t *testing.T) {
	t.Parallel()
	_, cluster := commandtest.Serve(t)
	gateway := &fixedBroker{t: t, kafka: "127.0.0.1:0"}
	gateway.start("--upstream", cluster)
	gateway.want("topics create orders:3", 0, "")
	gateway.want("topics delete orders", 2, "deleting a topic is not possible")
	gateway.want("groups delete billing", 2, "deleting a group is not possible")
	gateway.want("topics", 0, "orders  3 partitions")
}
