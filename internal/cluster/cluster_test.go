package cluster

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAssign(t *testing.T) {
	for _, tt := range []struct {
		partition, replicas, brokers int
		want                         []int32
	}{
		{0, 1, 1, []int32{1}},
		{7, 1, 1, []int32{1}},
		{0, 3, 3, []int32{1, 2, 3}},
		{2, 3, 3, []int32{3, 1, 2}},
		{3, 2, 5, []int32{4, 5}},
		{4, 2, 5, []int32{5, 1}},
	} {
		if diff := cmp.Diff(tt.want, Assign(tt.partition, tt.replicas, FirstBrokers(tt.brokers))); diff != "" {
			t.Errorf("partition %d of a topic with %d replicas on %d brokers (-want +got):\n%s", tt.partition, tt.replicas, tt.brokers, diff)
		}
	}
}

// TestPartition changes one partition step by step.
func TestPartition(t *testing.T) {
	all := FirstBrokers(4)
	p := NewPartition([]int32{2, 3, 1}, all)
	for _, step := range []struct {
		name   string
		change func(*Partition) *Partition
		want   Partition
	}{
		{"created", func(p *Partition) *Partition { return p }, Partition{ISR: []int32{2, 3, 1}, Leader: 2}},
		{"a broker without a replica goes down", func(p *Partition) *Partition { return p.Update(all.Without(4), UncleanUnset) }, Partition{ISR: []int32{2, 3, 1}, Leader: 2}},
		{"the leader goes down", func(p *Partition) *Partition { return p.Update(all.Without(2), UncleanUnset) }, Partition{ISR: []int32{3, 1}, Behind: setOf([]int32{2}), Leader: 3, Epoch: 1}},
		{"a follower goes down", func(p *Partition) *Partition { return p.Update(all.Without(2).Without(1), UncleanUnset) }, Partition{ISR: []int32{3}, Behind: FirstBrokers(2), Leader: 3, Epoch: 1}},
		{"a broker that is down cannot lead", func(p *Partition) *Partition { return p.Move(2) }, Partition{ISR: []int32{3}, Behind: FirstBrokers(2), Leader: 3, Epoch: 1}},
		{"the last replica goes down", func(p *Partition) *Partition { return p.Update(FirstBrokers(0).With(4), UncleanUnset) }, Partition{ISR: []int32{}, Behind: FirstBrokers(2), Leader: NoLeader, Epoch: 2}},
		{"an offline partition has no next leader", func(p *Partition) *Partition { return p.Move(p.Next()) }, Partition{ISR: []int32{}, Behind: FirstBrokers(2), Leader: NoLeader, Epoch: 2}},
		{"another replica comes back", func(p *Partition) *Partition { return p.Update(FirstBrokers(1), UncleanUnset) }, Partition{ISR: []int32{1}, Behind: setOf([]int32{2, 3}), Leader: 1, Epoch: 3}},
		{"all come back", func(p *Partition) *Partition { return p.Update(all, UncleanUnset) }, Partition{ISR: []int32{2, 3, 1}, Leader: 1, Epoch: 3}},
		{"the leader moves on", func(p *Partition) *Partition { return p.Move(p.Next()) }, Partition{ISR: []int32{2, 3, 1}, Leader: 2, Epoch: 4}},
		{"the leader moves to itself", func(p *Partition) *Partition { return p.Move(2) }, Partition{ISR: []int32{2, 3, 1}, Leader: 2, Epoch: 4}},
		{"a broker without a replica cannot lead", func(p *Partition) *Partition { return p.Move(4) }, Partition{ISR: []int32{2, 3, 1}, Leader: 2, Epoch: 4}},
	} {
		before := *p
		next := step.change(p)
		if diff := cmp.Diff(before, *p); diff != "" {
			t.Errorf("%s: the old value has changed:\n%s", step.name, diff)
		}
		p, step.want.Replicas = next, []int32{2, 3, 1}
		if diff := cmp.Diff(step.want, *p); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}
	if diff := cmp.Diff([]int32{3, 1}, p.Offline(FirstBrokers(2).Without(1))); diff != "" {
		t.Errorf("offline replicas (-want +got):\n%s", diff)
	}
}

func TestNewPartitionOffline(t *testing.T) {
	p := NewPartition([]int32{2, 3}, FirstBrokers(1))
	if diff := cmp.Diff(&Partition{Replicas: []int32{2, 3}, ISR: []int32{}, Leader: NoLeader}, p); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSet(t *testing.T) {
	s := FirstBrokers(MaxBrokers).Without(1).Without(5)
	if diff := cmp.Diff([]int32{2, 3, 4, 6, 7, 8, 9}, s.IDs()); diff != "" {
		t.Errorf("ids (-want +got):\n%s", diff)
	}
	for id, want := range map[int32]bool{-1: false, 0: false, 1: false, 2: true, 9: true, 10: false, 33: false} {
		if got := s.Has(id); got != want {
			t.Errorf("Has(%d) = %v, want %v", id, got, want)
		}
	}
	if got := Set(0).First(); got != NoLeader {
		t.Errorf("the first of no brokers is %d, want %d", got, NoLeader)
	}
}

func TestEpochs(t *testing.T) {
	var e Epochs
	e = e.Begin(1, 0)  // epoch 0 has no records
	e = e.Begin(2, 10) // epoch 1 has 0 to 9
	e = e.Begin(4, 10) // epoch 2 has none, and 3 was offline
	if before := e.Begin(5, 10); e.Last() != 4 || before.Last() != 5 {
		t.Errorf("Begin changed the old value: %v", e)
	}
	e = e.Begin(6, 25)
	const logStart, logEnd = 5, 30
	for _, tt := range []struct {
		requested, epoch int32
		end              int64
		ok               bool
	}{
		{0, 0, logStart, true}, {1, 1, 10, true}, {2, 1, 10, true}, {3, 1, 10, true}, {4, 4, 25, true}, {5, 4, 25, true},
		{6, 6, logEnd, true}, {7, -1, -1, false},
	} {
		if epoch, end, ok := e.End(tt.requested, logStart, logEnd); epoch != tt.epoch || end != tt.end || ok != tt.ok {
			t.Errorf("the end of epoch %d is %d, %d, %v; want %d, %d, %v", tt.requested, epoch, end, ok, tt.epoch, tt.end, tt.ok)
		}
	}
	for offset, want := range map[int64]int32{0: 1, 9: 1, 10: 4, 24: 4, 25: 6, 100: 6} {
		if got := e.At(offset); got != want {
			t.Errorf("offset %d has epoch %d, want %d", offset, got, want)
		}
	}
	if epoch, end, ok := Epochs(nil).End(0, 0, 3); epoch != 0 || end != 3 || !ok {
		t.Errorf("epoch 0 of a log without others ends at %d, %d, %v; want 0, 3, true", epoch, end, ok)
	}
}
