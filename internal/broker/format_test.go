package broker

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/group"
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// format1 has been written by a release, so it never changes. A new sort of entry gets a new folder beside it.
const format1 = "../saved/testdata/format1"

var saveFolder = flag.String("save-folder", "", "copy the folder that a test of a format writes to this new one")

// notUTF8 is text that JSON cannot hold as a string.
const notUTF8 = "caf\xe9"

// TestFormat1 runs in virtual time, which begins on the same day in each run. So the open transaction has not timed out.
func TestFormat1(t *testing.T) { testFormat(t, format1, writeFormat1, wantFormat1) }

// testFormat checks a stored folder, and the same history as this code writes it.
func testFormat(t *testing.T, folder string, write, check func(t *testing.T, path string)) {
	t.Run("as this code writes it", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			path := t.TempDir()
			write(t, path)
			if *saveFolder != "" {
				if err := os.CopyFS(*saveFolder, os.DirFS(path)); err != nil {
					t.Fatal(err)
				}
			}
			check(t, path)
		})
	})
	t.Run("as a release has written it", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { check(t, copyOfFolder(t, folder)) })
	})
}

func copyOfFolder(t *testing.T, folder string) string {
	path := t.TempDir()
	if err := os.CopyFS(path, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	return path
}

// writeFormat1 leaves a snapshot and a log, which ends as after a kill between the markers of a transaction.
func writeFormat1(t *testing.T, path string) {
	b, c, stop := startIn(t, path, Options{Brokers: 2, Seed: 7, Memory: 1 << 30})
	b.SetAlive(2, false) // so broker 1 leads all partitions, and coordinates everything
	idempotent, _ := c.initProducerID("", nil)
	for _, name := range []string{"orders", "gone", "again", "expired", "out", "open", "moved"} {
		b.mustCreateTopic(name, 1, nil)
		c.mustProduce(name, 0, producerBatch(idempotent.ID, 0, 0, 2, withValue(name)))
	}
	b.mustCreateTopic("prices", 1, map[string]string{"cleanup.policy": "compact"})
	for _, key := range []string{"a", "b", "a"} {
		c.mustProduce("prices", 0, keyedBatch(key, 1))
	}
	c.deleteTopic("gone")
	c.deleteTopic("again")
	b.mustCreateTopic("again", 1, nil)
	want(t, "ExpireProducers", b.ExpireProducers("expired"), nil)
	want(t, "config", c.incrementalAlterConfigs(config.Cluster, "set", "message.max.bytes=70000"), "NONE null")
	b.SaveRegistryRequest(saved.Request{Method: "POST", Target: "/subjects/orders-value/versions", Body: `{"schema":"\"string\""}`, SchemaID: 1})

	p := c.initTxnProducer()
	c.produceTxn(p, "out", 0, 1)
	c.endTxn(p, false)
	open, _ := c.initProducerID(notUTF8, nil)
	req := c.produceRequest(12, -1, partitionBatch{"open", 0, producerBatch(open.ID, open.Epoch, 0, 1, transactional)})
	req.TransactionID = new(notUTF8)
	c.do(req)
	c.do(c.txnOffsetCommitRequest(notUTF8, open, 5, "pending", "orders", 2))
	c.do(c.txnOffsetCommitRequest(notUTF8, open, 5, "superseded", "orders", 2))
	b.commitOffset("superseded", "orders", 0, 1)
	want(t, "Compact", b.Compact("prices"), nil)
	want(t, "snapshot", b.snapshot(), nil)

	c.mustProduce("orders", 0, producerBatch(idempotent.ID, 0, 2, 2, fixture.WithCodec(fixture.Gzip)))
	c.deleteRecords("orders", 0, 2)
	want(t, "CreatePartitions", c.createPartitions("orders", 2), "NONE null")
	want(t, "config", c.incrementalAlterConfigs(config.Topic("orders"), "set", "max.message.bytes=5000"), "NONE null")
	b.mustCreateTopic("brief", 1, nil)
	c.deleteTopic("brief")
	c.joinGroup("classic")
	c.do(consumerJoinRequest(1, "consumer", "orders"))
	streams := streamsJoinRequest("member", "process")
	streams.Group = "streams"
	c.do(streams)
	c.joinShare("member").fetch(0)
	b.commitOffset("deleted", "orders", 0, 1)
	want(t, "Delete", b.groups.Delete("deleted"), nil)
	commit := c.offsetCommitRequest(8, notUTF8, "orders", 0, 3)
	commit.Topics[0].Partitions[0].Metadata, commit.Topics[0].Partitions[0].LeaderEpoch = new(notUTF8), 1
	c.do(commit)
	b.SaveRegistryRequest(saved.Request{Method: "PUT", Target: "/config/orders-value", Body: `{"compatibility":"NONE"}`})
	b.SetAlive(2, true)
	want(t, "MoveLeader", b.MoveLeader("moved", 0, 2), nil)

	c.produceTxn(p, "out", 1, 1)
	c.produceTxn(p, "expired", 0, 1)
	c.commitInTxn(p, "decided", "orders", 4)
	log, size := filepath.Join(path, "00000002.log"), int64(0)
	b.OnMarker(func(string, int32, int64, int64, bool) {
		if info, err := os.Stat(log); err == nil && size == 0 {
			size = info.Size()
		}
	})
	want(t, "EndTxn", c.endTxn(p, true), "NONE")
	killed := readFolder(t, path)[filepath.Base(log)][:size+20]
	stop()
	want(t, "WriteFile", os.WriteFile(log, []byte(killed), 0o600), nil)
}

func wantFormat1(t *testing.T, path string) {
	b, c, _ := startIn(t, path, Options{Brokers: 2, Seed: 8})
	want(t, "cluster id", b.clusterID, newClusterID(7))
	want(t, "topics", b.Topics(), []string{consumerOffsets, transactionState, "again", "expired", "g-changelog", "moved", "open", "orders", "out", "prices"})
	want(t, "topic id", fmt.Sprintf("%x", c.topicID("orders")), "dee53f72234d4b59bf8d998d0d704fc1")
	want(t, "partitions", c.partitions("orders"), []string{
		"leader 1 epoch 0 replicas [1 2] isr [1 2] offline []", "leader 1 epoch 0 replicas [2 1] isr [2 1] offline []",
	})
	want(t, "leader", c.partitions("moved"), []string{"leader 2 epoch 1 replicas [1 2] isr [1 2] offline []"})
	want(t, "first offset of the epoch", b.partition("moved", 0).bounds().epochs.LastStart(), 2)
	want(t, "config of a topic", c.configValue(config.Topic("orders"), "max.message.bytes"), "5000")
	want(t, "config of the cluster", c.configValue(config.Topic("out"), "max.message.bytes"), "70000")
	want(t, "registry", fmt.Sprint(b.RegistryRequests()),
		`[{POST /subjects/orders-value/versions {"schema":"\"string\""} 1} {PUT /config/orders-value {"compatibility":"NONE"} 0}]`)

	want(t, "log start", c.startOffset("orders", 0), 2)
	want(t, "compacted", baseOffsets(c.readAll("prices", 0, 0)), []int64{1, 2})
	first, _ := splitBatches(c.readAll("out", 0, 0))
	want(t, "bytes of a batch", first[0], storedBatch(producerBatch(firstProducerID, 0, 0, 2, withValue("out")), 0))
	wantProducersOfFormat1(t, b, c)
	wantGroupsOfFormat1(t, b, c)

	want(t, "aborted, and then decided", c.fetchCommitted("out", 0), committedView{7, 7, []int64{0, 2, 3, 4, 5, 6}, []string{"1001 from 2"}})
	want(t, "decided, without its marker", c.fetchCommitted("expired", 3).Stable, 5)
	want(t, "retry of EndTxn", c.endTxn(txn.Producer{ID: 1001}, true), "NONE")
	want(t, "open", c.fetchCommitted("open", 0), committedView{3, 2, []int64{0}, nil})
	sleep(999 * time.Millisecond)
	end := endTxnRequest(txn.Producer{ID: 1002}, 3, true)
	end.TransactionalID = notUTF8
	wantCode(t, c.do(end).(*kmsg.EndTxnResponse).ErrorCode, "NONE")
	want(t, "committed", c.fetchCommitted("open", 0).Stable, 4)
	want(t, "offsets", []int64{c.committedOffset("pending", "orders"), c.committedOffset("superseded", "orders")}, []int64{2, 1})
}

func wantProducersOfFormat1(t *testing.T, b *testBroker, c *client) {
	send := func(topic string, sequence int32) string {
		r := c.produce(topic, 0, producerBatch(firstProducerID, 0, sequence, 2))
		return fmt.Sprint(codeName(r.ErrorCode), " ", r.BaseOffset)
	}
	want(t, "retry of a deleted batch", send("orders", 0), "NONE 0")
	want(t, "retry of the last batch", send("orders", 2), "NONE 2")
	want(t, "gap", send("orders", 6), "OUT_OF_ORDER_SEQUENCE_NUMBER -1")
	want(t, "in a topic that was created again", send("again", 2), "NONE 0")
	b.mustCreateTopic("gone", 1, nil)
	want(t, "in a topic that is created again now", send("gone", 2), "NONE 0")
	r := c.produce("expired", 0, producerBatch(firstProducerID, 0, 9, 1))
	want(t, "expired producer", codeName(r.ErrorCode), "NONE")
	next, _ := c.initProducerID("", nil)
	want(t, "next producer id", next.ID, 1003)
	want(t, "deleted topics", len(b.topicIDs.deleted), 3)
}

func wantGroupsOfFormat1(t *testing.T, b *testBroker, c *client) {
	var groups []string
	for _, g := range b.groups.List() {
		groups = append(groups, fmt.Sprint(g.ID, " ", g.Type, " ", g.ProtocolType, " ", g.State))
	}
	want(t, "groups", groups, []string{
		notUTF8 + " classic  Empty", "classic classic consumer Empty", "consumer consumer consumer Empty", "decided classic  Empty",
		"g share share Empty", "pending classic  Empty", "streams streams streams Empty", "superseded classic  Empty",
	})
	orders := group.Partition{Topic: "orders"}
	offset, _ := b.groups.Offset(notUTF8, orders)
	want(t, "offset", offset, group.CommittedOffset{Offset: 3, LeaderEpoch: 1, Metadata: notUTF8})
	want(t, "offset of the decided transaction", c.committedOffset("decided", "orders"), 4)
	want(t, "offset of the open transaction is pending", b.groups.Unstable("pending", orders), true)
	start, _ := b.shares.Progress("g", b.shares.Keys("g")[0])
	want(t, "start offset of the share group", start, 2)
}
