package listener

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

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

// Crash crashes a broker. The event of each lost response names the cause.
func (h *Host) Crash(id int32, c cluster.Crash, cause wire.Firing) error {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	if err := h.checkUpLocked(id); err != nil {
		return err
	}
	h.journal.BrokerCrashed(cause.Rule)
	h.server.CrashBroker(id, cause)
	h.backend.SetCrashed(id)
	h.log.Info("broker crashed", zap.Int32("broker", id), zap.String("cause", cause.Rule))
	o := h.beginOutageLocked(id)
	if c.Detect > 0 {
		o.timers = append(o.timers, time.AfterFunc(c.Detect, func() { h.duringOutage(id, o, h.noticeLocked) }))
	} else {
		h.noticeLocked(id, o)
	}
	if c.Down > 0 {
		o.timers = append(o.timers, time.AfterFunc(c.Down, func() { h.duringOutage(id, o, h.restartLocked) }))
	}
	return nil
}

// StopBroker shuts a broker down gracefully.
func (h *Host) StopBroker(id int) error {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	node := int32(id)
	if err := h.checkUpLocked(node); err != nil {
		return err
	}
	h.takeOver(node)
	h.server.StopBroker(node)
	h.log.Info("broker stopped", zap.Int("broker", id))
	h.beginOutageLocked(node).noticed = true
	return nil
}

// StartBroker starts a broker that is down.
func (h *Host) StartBroker(id int) error {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	if err := h.checkIDLocked(int32(id)); err != nil {
		return err
	}
	o := h.outages[int32(id)]
	if o == nil {
		return fmt.Errorf("broker %d is running", id)
	}
	return h.startLocked(int32(id), o)
}

// Cluster returns the state of all brokers and partitions.
func (h *Host) Cluster() cluster.Status {
	s := cluster.Status{Partitions: h.backend.Partitions()} // a real cluster may take a while
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	for _, id := range h.backend.Nodes() {
		n := cluster.Broker{ID: id, Running: h.outages[id] == nil}
		for _, p := range h.portsOf(id) {
			n.Addresses = append(n.Addresses, p.String())
		}
		if len(n.Addresses) == 0 {
			n.Addresses = []string{backend.PipeAddr(id)}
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

func (h *Host) checkIDLocked(id int32) error {
	if h.closed {
		return errors.New("the brokers are closed")
	}
	if ids := h.backend.Nodes(); !slices.Contains(ids, id) {
		return fmt.Errorf("there is no broker %d: want %d to %d", id, ids[0], ids[len(ids)-1])
	}
	return nil
}

func (h *Host) checkUpLocked(id int32) error {
	if err := h.checkIDLocked(id); err != nil {
		return err
	}
	if h.outages[id] != nil {
		return fmt.Errorf("broker %d is down", id)
	}
	return nil
}

// beginOutageLocked marks a broker as down, and keeps other programs from taking its ports.
func (h *Host) beginOutageLocked(id int32) *outage {
	o := &outage{}
	h.outages[id] = o
	for _, p := range h.portsOf(id) {
		if err := p.hold(); err != nil {
			h.log.Warn("another program can take the port of a broker that is down", zap.Stringer("address", p), zap.Error(err))
		}
	}
	return o
}

// duringOutage calls do unless the outage has ended. Timers use it, because the broker may have
// started again since.
func (h *Host) duringOutage(id int32, o *outage, do func(int32, *outage)) {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	if h.outages[id] == o {
		do(id, o)
	}
}

// noticeLocked lets the other brokers take over.
func (h *Host) noticeLocked(id int32, o *outage) {
	o.noticed = true
	h.takeOver(id)
}

// takeOver moves the leaders and coordinators away from a broker that goes down.
func (h *Host) takeOver(id int32) {
	moved, stuck := h.backend.SetAlive(id, false)
	h.log.Info("partitions have other leaders", zap.Int32("broker", id), zap.Int("partitions", moved))
	if len(h.backend.Nodes()) == 1 {
		stuck = nil // more replicas would not help
	}
	h.journal.LeadersMoved(moved, stuck)
}

// restartInterval is how long restartLocked waits between two attempts.
const restartInterval = time.Second

// restartLocked starts a broker that is down. It tries until that succeeds, because another program may use the port for
// a while.
func (h *Host) restartLocked(id int32, o *outage) {
	if err := h.startLocked(id, o); err != nil {
		level := zap.ErrorLevel
		if o.retries {
			level = zap.DebugLevel
		}
		h.log.Log(level, "a broker cannot start yet", zap.Int32("broker", id), zap.Error(err))
		o.retries = true
		o.stopTimers()
		o.timers = []*time.Timer{time.AfterFunc(restartInterval, func() { h.duringOutage(id, o, h.restartLocked) })}
	}
}

// startLocked ends the outage of a broker: it opens the broker's ports again and makes its replicas available.
func (h *Host) startLocked(id int32, o *outage) error {
	if !o.noticed {
		h.noticeLocked(id, o) // its leader epochs end in any case
	}
	for _, p := range h.portsOf(id) {
		if p.listener != nil {
			continue // an earlier attempt failed at another port
		}
		if err := p.reopen(); err != nil {
			return &ListenError{Address: p.String(), Err: err}
		}
	}
	o.stopTimers()
	delete(h.outages, id)
	h.server.StartBroker(id)
	h.backend.SetAlive(id, true)
	for _, p := range h.portsOf(id) {
		p.serve(h.server, h.log)
	}
	h.log.Info("broker started", zap.Int32("broker", id))
	return nil
}

// SetReachable closes the port of a broker of a real cluster while fencepost cannot connect to the broker. Open connections stay
// open, because they may still work, for example if only the name server failed. Those to a broker that is down end by themselves.
func (h *Host) SetReachable(id int32, reachable bool) {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	o := h.outages[id]
	switch {
	case h.closed:
	case !reachable && o == nil:
		h.server.ClosePorts(id)
		o = h.beginOutageLocked(id)
		o.noticed, o.unreachable = true, true
	case reachable && o != nil && o.unreachable:
		h.restartLocked(id, o)
	}
}
