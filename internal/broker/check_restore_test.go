package broker

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/google/go-cmp/cmp"
)

// checkRestore gives the broker of any test a folder, if FENCEPOST_TEST_DATA is set. After the test, a new broker must find the same
// state in that folder, and again after a snapshot. So each test of this package also looks for a change that is not saved.
// In virtual time, the broker's timers run first.
func checkRestore(t testing.TB, b *testBroker) {
	if os.Getenv("FENCEPOST_TEST_DATA") == "" {
		return
	}
	path := t.TempDir()
	stop := mustRestore(t, b.Broker, path)
	t.Cleanup(func() {
		if isVirtualTime() {
			sleep(allTimers)
		}
		stop()
		if !b.isEdited {
			wantRestored(t, b.Broker, path)
		}
	})
}

// allTimers is enough for the timeouts of members and transactions, and for the compactions that the tests ask for.
const allTimers = 20 * time.Minute

// isVirtualTime knows that package synctest begins in the year 2000.
func isVirtualTime() bool { return time.Now().Year() < 2020 }

// wantRestored starts a new broker on the folder of b, which is closed, and compares their states. It does so again after a snapshot.
func wantRestored(t testing.TB, b *Broker, path string) {
	t.Helper()
	want := describeState(b)
	for _, from := range []string{"log", "snapshot"} {
		again := New(b.options)
		again.DisableCompaction(errors.New("its timer would change the state"))
		stop := mustRestore(t, again, path)
		got := describeState(again)
		for name, state := range want {
			if state == notCompared {
				got[name] = state
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("the state from the %s differs (-want +got):\n%s", from, diff)
		}
		if err := again.snapshot(); err != nil {
			t.Error(err)
		}
		stop()
	}
}

// restoreFrom gives a broker a folder. stop closes both.
func restoreFrom(b *Broker, path string) (stop func(), err error) {
	dir, err := datadir.Open(path, func(err error) { panic(err) })
	if err != nil {
		return nil, err
	}
	if err := b.Restore(dir, func(string, int32, int64, iter.Seq[[]byte]) {}); err != nil {
		dir.Close()
		return nil, err
	}
	return func() { b.Close(); dir.Close() }, nil
}

func mustRestore(t testing.TB, b *Broker, path string) (stop func()) {
	t.Helper()
	stop, err := restoreFrom(b, path)
	if err != nil {
		t.Fatal(err)
	}
	return stop
}

// notCompared stands for a part of the state that a start changes on purpose.
const notCompared = "not compared"

// describeState avoids the functions that save, as far as it can.
func describeState(b *Broker) map[string]string {
	all := map[string]string{
		"ids":            fmt.Sprint(b.clusterID, b.producerIDs.next.Load(), b.topicIDs.first, b.topicIDs.deleted),
		"deleted topics": fmt.Sprint(b.deletedTopics),
		"registry":       fmt.Sprint(b.registry),
		"ACLs":           fmt.Sprint(b.acls.All()),
		"counts":         fmt.Sprint(b.partitions, b.txns.idBytes),
	}
	for _, r := range append(b.configs.Changed(), config.Cluster) {
		all[fmt.Sprint("configs ", r)] = fmt.Sprint(b.configs.Values(r))
	}
	for _, t := range b.sortedTopics() {
		all["topic "+t.name] = fmt.Sprint(t.id, len(t.allPartitions()), t.settings.Load().MinInSync, t.settings.Load().RetentionMillis)
		for _, p := range t.allPartitions() {
			describePartition(all, p)
		}
	}
	describeTransactions(all, b.txns)
	describeGroups(all, b)
	return all
}

func describePartition(all map[string]string, p *partition) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name, lead, hash := fmt.Sprint("partition ", p.topic.name, "-", p.number), p.lead.Load(), sha256.New()
	for batch := range p.log.Batches(p.log.End()) {
		hash.Write(batch)
	}
	all[name] = fmt.Sprint(lead.Replicas, p.producers.Memories(), slices.Collect(p.producers.All()), p.producers.Positions(), p.txns.open, p.txns.markers)
	all[name+" offsets"] = fmt.Sprint(p.log.Start(), p.log.End())
	all[name+" records"] = fmt.Sprintf("%x %v", hash.Sum(nil), abortedWithBatches(p))
	all[name+" leader"] = fmt.Sprint(lead.Leader, lead.Epoch, lead.FirstEpoch(), p.epochs)
	if p.topic.name == consumerOffsets { // a start appends the present offsets
		all[name+" records"], all[name+" offsets"] = notCompared, notCompared
	}
	if lead.Leader == cluster.NoLeader { // a start elects one
		all[name+" leader"] = notCompared
	}
}

// abortedWithBatches leaves out the transactions whose batches a compaction has removed. They hide nothing, and a snapshot lacks them.
func abortedWithBatches(p *partition) []abortedTxn {
	if !p.topic.settings.Load().Compact {
		return p.txns.aborted
	}
	var offsets []int64
	for batch := range p.log.Batches(p.log.End()) {
		offsets = append(offsets, recordbatch.BaseOffset(batch))
	}
	return lists.Filter(p.txns.aborted, func(a abortedTxn) bool { return slices.Contains(offsets, a.First) })
}

func describeTransactions(all map[string]string, t *transactions) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range t.table.IDs() {
		x := t.table.Lookup(id)
		text := fmt.Sprint(x.Producer, t.table.Save(id).Previous, x.State, x.Timeout, x.Started, t.timers[id] != nil)
		for _, p := range x.Partitions {
			if p.partition == nil || !p.partition.deleted {
				text += fmt.Sprint(" ", p.topic, p.number)
			}
		}
		all["transaction "+id] = text
	}
}

func describeGroups(all map[string]string, b *Broker) {
	for _, g := range b.groups.List() {
		all["group "+g.ID] = fmt.Sprint(g.Type, g.ProtocolType, b.groups.Offsets(g.ID))
	}
	for _, g := range b.groups.Save() {
		for _, p := range g.Partitions {
			all[fmt.Sprint("offsets ", g.ID, " ", p.Topic, "-", p.Number)] = fmt.Sprint(p.Committed, p.Pending)
		}
		for _, k := range b.shares.Keys(string(g.ID)) {
			if start, _ := b.shares.Progress(string(g.ID), k); start >= 0 {
				all[fmt.Sprint("share ", g.ID, k)] = fmt.Sprint(start)
			}
		}
	}
}
