package stage

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// A Proxy is a server other than the broker, as a Dependency.
type Proxy struct {
	Calls *dependency.Proxy
	Kind  dependency.Kind
	name  string
	traps []callTrap

	LacksTransactions bool     // a table that was read does
	Unreadable        []string // the sinks of the tables that the last poll had no privilege for

	Expiring []string // the tables of the keys of Redis that had a time to live at the last poll

	isRedis         bool
	comparesRoutes  bool   // see Config.Units
	mayBeUnreadable bool   // its keys are kept apart, so no verdict rests on them
	prefix          string // of the names of tables, if the program has several databases
	ignores         func(name string) bool
	isOrdered       bool // rows get their serial numbers

	serialTargets map[string]string // at the last poll, see serialTargets
	untouched     []string          // the large tables that were not read at some poll
	bypassed      time.Time         // when the program was first seen to connect to the server itself

	mu     sync.Mutex
	failed []recording.FailedCall
}

func (s *Stage) startProxy(server *dependency.Server) (*Proxy, error) {
	c := s.config
	p := &Proxy{name: server.Spec().Name, ignores: s.Outputs.ignores, isOrdered: s.Kafka.Server.Config.Ordered, comparesRoutes: c.Units != nil}
	if p.isRedis = server.Spec().IsRedis(); p.isRedis || slices.ContainsFunc(c.Servers, func(d *dependency.Server) bool { return d != server && d.Kind().IsDatabase() }) {
		p.prefix = p.name + "."
	}
	// All tables of its keys begin with the prefix.
	p.mayBeUnreadable = p.isRedis && c.IsApart(compare.TableSink.Named(p.prefix))
	calls, err := server.Start(s.Context(), dependency.Run{
		Instances:   len(s.Instances),
		Expand:      func(url string) string { return s.Commands.Variables.Expand(url, 0) },
		IsInputWord: c.Input.Index.MayBeValue,
		Carries:     s.valuesCarry,
		HasID:       s.idFinder(),
		IsOfInput:   func(values [][]byte) bool { return s.filter.isOfInput(recordOf(values)) },
		SkipTable:   func(name string) bool { return p.ignores(p.prefix + name) },
		HasCommands: c.hasCommands(),
		ThinsCalls:  c.ThinsCalls,
		Connections: s.connections,
		Listen:      func() (net.Listener, error) { return s.listenFor(server) },
		Stub:        s.Commands.machine.Stub(p.name),
		Observe:     func(call dependency.Call) { p.observe(s.Kafka.Trace, call) },
	})
	if err != nil {
		return nil, err
	}
	p.Calls, p.Kind = calls, calls.Server().Kind()
	calls.Ignore(c.Polls[p.name])
	return p, nil
}

// listenFor opens a port of a proxy. The proxy of a database lends the sweep's login to its clients, so it keeps out other users where it can.
func (s *Stage) listenFor(server *dependency.Server) (net.Listener, error) {
	l, err := s.Commands.machine.Listen()
	if isConfined := s.config.Policy != nil; err == nil && isConfined && server.HasCopies() {
		l = process.ForOwnUser(l)
	}
	return l, err
}

func (s *Stage) linkClones() {
	var all []*dependency.Proxy
	for _, p := range s.Proxies {
		all = append(all, p.Calls)
	}
	if s.Err() == nil {
		s.Fail(dependency.Link(s.Context(), all))
	}
}

// protectClones covers the foreign tables that Setup has created.
func (s *Stage) protectClones() {
	for _, p := range s.Proxies {
		if s.config.Setup != "" && s.Err() == nil {
			s.Fail(p.Calls.Protect(s.Context()))
		}
	}
}

// RaiseSequences makes the ids in the databases differ from those of other runs, if the Config asks for that. It covers the tables that exist by now.
func (s *Stage) RaiseSequences() {
	for _, p := range s.Proxies {
		if s.config.OtherIDs && s.Err() == nil {
			s.Fail(p.Calls.RaiseSequences(s.Context()))
		}
	}
}

func (p *Proxy) observe(t *trace.Trace, call dependency.Call) {
	delivery := map[bool]trace.Delivery{true: trace.Delivered, false: trace.NotDelivered}
	e := trace.Event{
		Kind: trace.Called, Dependency: p.name, Instance: call.Instance, Text: call.Text, Error: call.Error, Fault: string(call.Fault),
		Request: delivery[call.Delivered], Response: delivery[call.Answered],
	}
	t.NoteAct(call.Began, trace.Act{
		Event: e, Shape: call.Shape, Uncut: call.Uncut, Carries: trace.Carries(call.Carries), Writes: call.Writes, Applied: call.Delivered && call.Error == "", Rows: call.Rows,
		SQL: call.SQL, Chatter: call.Chatter, Answer: call.Answer, Conn: strconv.Itoa(call.Conn), Txn: trace.TxnPart(call.Txn),
	})
	if call.Fault != "" && call.Fault != dependency.Hold {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.failed = append(p.failed, recording.FailedCall{Dependency: p.name, Text: call.Text, Fault: call.Fault, Delivered: call.Delivered, Seconds: t.Seconds(call.Began)})
	}
}

// Failed returns the calls that a fault has made fail.
func (p *Proxy) Failed() []recording.FailedCall {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.failed)
}

// Name implements Dependency.
func (p *Proxy) Name() string { return p.name }

func (p *Proxy) vars(instance int) map[string]string {
	if instance == 0 {
		return p.Calls.CommandVars()
	}
	return p.Calls.Vars(instance)
}

// Env implements Dependency.
func (p *Proxy) Env(instance int) []string {
	return []string{p.name + "=" + p.vars(instance)[p.name]}
}

// Placeholders implements Dependency.
func (p *Proxy) Placeholders(instance int) map[string]string {
	vars := p.vars(instance)
	if p.name == spec.RegistryVariable {
		return map[string]string{p.name: vars[p.name], "registry": vars[p.name]}
	}
	return vars
}

// isOwn reports whether an address is that of the proxy.
func (p *Proxy) isOwn(address netip.AddrPort) bool {
	own, _ := p.Calls.Addresses()
	return slices.Contains(own, address)
}

// Arm implements Dependency.
func (p *Proxy) Arm(at trial.Point, a trial.Action) (Trap, error) {
	arm, action := p.Calls.Arm, dependency.Action(a)
	switch a {
	case trial.Withhold:
		action = dependency.Hold
	case Outage:
		arm, action = p.Calls.ArmLasting, p.Kind.Failure()
	}
	t := callTrap{arm(at.Call, dependency.Phase(at.Phase), action)}
	p.traps = append(p.traps, t)
	return t, nil
}

// Fired implements Dependency.
func (p *Proxy) Fired() (n int) {
	for _, t := range p.traps {
		n += t.Fired()
	}
	return n
}

// Close implements Dependency.
func (p *Proxy) Close() error { return p.Calls.Close() }

// A CallTrap is the Trap of a Proxy.
type CallTrap interface {
	Trap
	// Call returns the call on which the trap was triggered.
	Call() dependency.Call
	// Hits returns the number of calls that it has hit.
	Hits() int
	// SpareOthers lets the calls for other input records pass from now on.
	SpareOthers()
}

type callTrap struct{ *dependency.Trap }

func (t callTrap) Fired() int {
	select {
	case <-t.Triggered():
		return 1
	default:
		return 0
	}
}

// read returns the tables and the accepted calls.
func (p *Proxy) read(ctx context.Context) (Effects, error) {
	if err := p.Calls.Err(); err != nil {
		return Effects{}, fatalError{err}
	}
	readTables := p.Calls.Tables
	if p.isRedis {
		readTables = p.readKeys
	}
	tables, err := readTables(ctx)
	if err != nil && p.mayBeUnreadable {
		return Effects{LacksUnnamed: true}, nil
	}
	if err != nil {
		return Effects{}, err
	}
	e := Effects{Outputs: compare.Run{}, Tables: map[string][]compare.Column{}}
	p.Unreadable, p.serialTargets = nil, serialTargets(tables)
	for _, t := range tables {
		sink, columns, rows := p.sinkOf(t)
		if t.Unreadable {
			p.Unreadable = append(p.Unreadable, sink)
			continue
		}
		e.Tables[sink], p.LacksTransactions = columns, p.LacksTransactions || t.LacksTransactions
		if !t.Untouched {
			e.Outputs[sink] = rows
		} else if !slices.Contains(p.untouched, t.Name) {
			p.untouched = append(p.untouched, t.Name)
		}
	}
	accepted := p.Calls.Accepted()
	e.LacksUnnamed = p.Kind == dependency.HTTP && accepted == nil
	for pattern, calls := range accepted {
		sink := compare.CallsSink.Named(pattern)
		if p.comparesRoutes && p.ignores(pattern) {
			continue
		}
		if p.comparesRoutes {
			e.Outputs[sink] = nil // a report lists the routes whose calls have no id
		}
		for _, call := range calls {
			e.Outputs[sink] = append(e.Outputs[sink], compare.Record{Value: []byte(call)})
		}
	}
	return e, nil
}

// Replace sets a column of a table to another value where it has an old one, and returns the number of those rows. That counts as a sign of work.
func (s *Stage) Replace(sink, column, old, value string) (rows int, err error) {
	_, name := compare.SplitSink(sink)
	for _, p := range s.Proxies {
		if table, isOwn := strings.CutPrefix(name, p.prefix); isOwn && rows == 0 && err == nil {
			rows, err = p.Calls.Replace(s.Context(), dependency.Replacement{Table: table, Column: column, Old: old, New: value})
		}
	}
	if rows > 0 {
		s.Outputs.changed = time.Now()
	}
	return rows, err
}

// CompleteEarly adds to the outputs from before the input the large tables that were untouched then, and are read by now.
func (s *Stage) CompleteEarly(early compare.Run) {
	if early == nil {
		return
	}
	for _, p := range s.Proxies {
		missing := slices.DeleteFunc(slices.Clone(p.untouched), func(name string) bool {
			sink := compare.TableSink.Named(p.prefix + name)
			_, wasRead := early[sink]
			return wasRead || !slices.ContainsFunc(s.Outputs.sources, func(from *source) bool { return from.last.Outputs[sink] != nil })
		})
		tables, err := p.Calls.Originals(s.Context(), missing)
		s.Fail(err)
		for _, t := range tables {
			sink, _, rows := p.sinkOf(t)
			early[sink] = rows
		}
	}
}
