package fencepost

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// Brokers sets the number of brokers in the cluster, 1 to 9. The default is 1. They have the ids 1, 2
// and so on, and their ports follow each other. Topics get three replicas, or as many as there are
// brokers.
func Brokers(n int) Option {
	return func(c *config) error {
		if n < 1 || n > cluster.MaxBrokers {
			return fmt.Errorf("invalid number of brokers %d: want 1 to %d", n, cluster.MaxBrokers)
		}
		c.broker.Brokers = n
		return nil
	}
}

// An outage is the time in which a broker is down.
type outage struct {
	noticed     bool // the other brokers have taken over
	unreachable bool // it is a broker of a real cluster, which cannot be reached
	retries     bool // an attempt to start the broker has failed
	timers      []*time.Timer
}

func (o *outage) stopTimers() {
	for _, t := range o.timers {
		t.Stop()
	}
}

// A Crash says how a broker crashes. The zero value is a crash that the others notice at once, and
// that lasts until StartBroker.
type Crash = cluster.Crash

// CrashBroker resets the connections of a broker and closes its port. Requests that it is handling
// get no response. Then other brokers lead its partitions and coordinate its groups and transactions,
// as far as they have replicas.
func (b *Broker) CrashBroker(id int, c Crash) error {
	return b.crash(int32(id), c, wire.Firing{Rule: fmt.Sprintf("crash of broker %d", id)})
}

// crash crashes a broker. The event of each lost response names the cause.
func (b *Broker) crash(id int32, c Crash, cause wire.Firing) error {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	if err := b.checkUpLocked(id); err != nil {
		return err
	}
	b.journal.BrokerCrashed(cause.Rule)
	b.server.CrashBroker(id, cause)
	if m, ok := b.broker.(*broker.Broker); ok {
		m.SetCrashed(id)
	}
	b.log.Info("broker crashed", zap.Int32("broker", id), zap.String("cause", cause.Rule))
	o := b.beginOutageLocked(id)
	if c.Detect > 0 {
		o.timers = append(o.timers, time.AfterFunc(c.Detect, func() { b.duringOutage(id, o, b.noticeLocked) }))
	} else {
		b.noticeLocked(id, o)
	}
	if c.Down > 0 {
		o.timers = append(o.timers, time.AfterFunc(c.Down, func() { b.duringOutage(id, o, b.restartLocked) }))
	}
	return nil
}

// StopBroker shuts a broker down gracefully: other brokers take over first, and requests in flight get
// a response.
func (b *Broker) StopBroker(id int) error {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	node := int32(id)
	if err := b.checkUpLocked(node); err != nil {
		return err
	}
	b.takeOver(node)
	b.server.StopBroker(node)
	b.log.Info("broker stopped", zap.Int("broker", id))
	b.beginOutageLocked(node).noticed = true
	return nil
}

// StartBroker starts a broker that was stopped or has crashed. It has the same address, and still knows
// all records, groups, transactions and producers. Only a topic that sets unclean.leader.election.enable can lose records then.
func (b *Broker) StartBroker(id int) error {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	if err := b.checkIDLocked(int32(id)); err != nil {
		return err
	}
	o := b.outages[int32(id)]
	if o == nil {
		return fmt.Errorf("broker %d is running", id)
	}
	return b.startLocked(int32(id), o)
}

// MoveLeader lets another broker lead a partition. to is the id of that broker, which has to be alive and have a
// replica. If to is 0, the next living replica becomes the leader.
func (b *Broker) MoveLeader(topic string, partition, to int) error {
	return b.countMove(b.broker.MoveLeader(topic, int32(partition), int32(to)))
}

// countMove counts a leader that moved unless there is an error.
func (b *Broker) countMove(err error) error {
	if err == nil {
		b.journal.LeadersMoved(1, nil)
	}
	return err
}

// Leader returns the id of the broker that leads a partition, -1 if the partition is offline or does not exist.
func (b *Broker) Leader(topic string, partition int) int {
	for _, p := range b.broker.Partitions() {
		if p.Topic == topic && int(p.Partition) == partition {
			return int(p.Leader)
		}
	}
	return cluster.NoLeader
}

// A ClusterStatus has the state of all brokers and the leaders of all partitions.
type ClusterStatus = cluster.Status

// Cluster returns the state of all brokers and the leaders of all partitions.
func (b *Broker) Cluster() ClusterStatus {
	s := ClusterStatus{Partitions: b.broker.Partitions()} // a real cluster may take a while
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	for _, id := range b.broker.Nodes() {
		n := cluster.Broker{ID: id, Running: b.outages[id] == nil}
		for _, p := range b.portsOf(id) {
			n.Addresses = append(n.Addresses, p.String())
		}
		if len(n.Addresses) == 0 {
			n.Addresses = []string{inMemoryAddr(id)}
		}
		for _, p := range s.Partitions {
			if p.Leader == id {
				n.Leads++
			}
		}
		s.Brokers = append(s.Brokers, n)
	}
	return s
}

func (b *Broker) checkIDLocked(id int32) error {
	if b.closed {
		return errors.New("the brokers are closed")
	}
	if ids := b.broker.Nodes(); !slices.Contains(ids, id) {
		return fmt.Errorf("there is no broker %d: want %d to %d", id, ids[0], ids[len(ids)-1])
	}
	return nil
}

func (b *Broker) checkUpLocked(id int32) error {
	if err := b.checkIDLocked(id); err != nil {
		return err
	}
	if b.outages[id] != nil {
		return fmt.Errorf("broker %d is down", id)
	}
	return nil
}

// beginOutageLocked marks a broker as down, and keeps other programs from taking its ports.
func (b *Broker) beginOutageLocked(id int32) *outage {
	o := &outage{}
	b.outages[id] = o
	for _, p := range b.portsOf(id) {
		if err := p.hold(); err != nil {
			b.log.Warn("another program can take the port of a broker that is down", zap.Stringer("address", p), zap.Error(err))
		}
	}
	return o
}

// duringOutage calls do unless the outage has ended. Timers use it, because the broker may have
// started again since.
func (b *Broker) duringOutage(id int32, o *outage, do func(int32, *outage)) {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	if b.outages[id] == o {
		do(id, o)
	}
}

// noticeLocked lets the other brokers take over.
func (b *Broker) noticeLocked(id int32, o *outage) {
	o.noticed = true
	b.takeOver(id)
}

// takeOver moves the leaders and coordinators away from a broker that goes down.
func (b *Broker) takeOver(id int32) {
	moved, stuck := b.broker.SetAlive(id, false)
	b.log.Info("partitions have other leaders", zap.Int32("broker", id), zap.Int("partitions", moved))
	if len(b.broker.Nodes()) == 1 {
		stuck = nil // more replicas would not help
	}
	b.journal.LeadersMoved(moved, stuck)
}

// restartInterval is how long restartLocked waits between two attempts.
const restartInterval = time.Second

// restartLocked starts a broker that is down. It tries until that succeeds, because another program may use the port for
// a while.
func (b *Broker) restartLocked(id int32, o *outage) {
	if err := b.startLocked(id, o); err != nil {
		level := zap.ErrorLevel
		if o.retries {
			level = zap.DebugLevel
		}
		b.log.Log(level, "a broker cannot start yet", zap.Int32("broker", id), zap.Error(err))
		o.retries = true
		o.stopTimers()
		o.timers = []*time.Timer{time.AfterFunc(restartInterval, func() { b.duringOutage(id, o, b.restartLocked) })}
	}
}

// startLocked ends the outage of a broker: it opens the broker's ports again and makes its replicas available.
func (b *Broker) startLocked(id int32, o *outage) error {
	if !o.noticed {
		b.noticeLocked(id, o) // its leader epochs end in any case
	}
	for _, p := range b.portsOf(id) {
		if p.listener != nil {
			continue // an earlier attempt failed at another port
		}
		if err := p.reopen(); err != nil {
			return &ListenError{Address: p.String(), Err: err}
		}
	}
	o.stopTimers()
	delete(b.outages, id)
	b.server.StartBroker(id)
	b.broker.SetAlive(id, true)
	for _, p := range b.portsOf(id) {
		p.serve(b.server, b.log)
	}
	b.log.Info("broker started", zap.Int32("broker", id))
	return nil
}

// portsOf returns the ports of a broker, one for each Listen option.
func (b *Broker) portsOf(id int32) (all []*port) {
	for _, p := range b.allPorts() {
		if p.advertised.Node == id {
			all = append(all, p)
		}
	}
	return all
}

// closePorts closes the ports of all brokers. None starts again.
func (b *Broker) closePorts() {
	b.lifecycle.Lock()
	defer b.lifecycle.Unlock()
	for _, o := range b.outages {
		o.stopTimers()
	}
	b.closed = true
	clear(b.outages)
	for _, p := range b.allPorts() {
		p.close()
	}
}

// A faultCluster lets fault rules crash brokers and move leaders.
type faultCluster struct{ b *Broker }

func (c faultCluster) CheckMove() error {
	switch {
	case c.b.gateway != nil:
		return fmt.Errorf("move is %w", gateway.ErrNotPossible)
	case len(c.b.broker.Nodes()) == 1:
		return fault.ErrOneBroker
	}
	return nil
}

func (c faultCluster) CrashNode(node int32, crash Crash, cause wire.Firing) {
	if err := c.b.crash(node, crash, cause); err != nil {
		c.b.log.Debug("a fault rule crashed no broker", zap.Error(err)) // another request did at the same time
	}
}

func (c faultCluster) MoveLeaderOf(tp wire.TopicPartition) bool {
	return c.b.countMove(c.b.broker.MoveLeader(tp.Topic, tp.Partition, 0)) == nil
}

func (c faultCluster) MoveCoordinatorOf(group, txn string) bool {
	return c.b.countMove(c.b.broker.MoveCoordinator(group, txn)) == nil
}
