package stage

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// RegistryVariable is the name of the schema registry as a dependency.
const RegistryVariable = "SCHEMA_REGISTRY_URL"

// A Proxy is a server other than the broker, as a Dependency.
type Proxy struct {
	Calls *dependency.Proxy
	Kind  dependency.Kind
	name  string
	traps []callTrap

	mu     sync.Mutex
	failed []FailedCall
}

// A FailedCall is a call that a fault has hit.
type FailedCall struct {
	Dependency string
	Text       string
	Fault      dependency.Action
	Delivered  bool    // the server has got it
	Seconds    float64 // as in the timeline
}

func startProxy(ctx context.Context, server *dependency.Server, t *trace.Trace, v *Variables, c *Config) (*Proxy, error) {
	p := &Proxy{name: server.Spec().Name, Kind: server.Spec().Kind()}
	calls, err := server.Start(ctx, dependency.Run{
		Name: c.Name, Expand: func(url string) string { return v.Expand(url, 0) }, RaiseSequences: c.OtherIDs,
		IsInputWord: c.Input.Index.HasWord, Observe: func(call dependency.Call) { p.observe(t, call) },
	})
	if err != nil {
		return nil, err
	}
	p.Calls = calls
	calls.Ignore(c.Polls[p.name])
	return p, nil
}

func (p *Proxy) observe(t *trace.Trace, call dependency.Call) {
	delivery := map[bool]trace.Delivery{true: trace.Delivered, false: trace.NotDelivered}
	e := trace.Event{
		Kind: trace.Called, Dependency: p.name, Instance: call.Instance, Text: call.Text, Error: call.Error, Fault: string(call.Fault),
		Request: delivery[call.Delivered], Response: delivery[call.Answered],
	}
	t.NoteAt(call.Began, e)
	if call.Fault == dependency.Cut || call.Fault == dependency.Unavailable {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.failed = append(p.failed, FailedCall{Dependency: p.name, Text: call.Text, Fault: call.Fault, Delivered: call.Delivered, Seconds: t.Seconds(call.Began)})
	}
}

// Failed returns the calls that a fault has made fail.
func (p *Proxy) Failed() []FailedCall {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.failed)
}

// Name implements Dependency.
func (p *Proxy) Name() string { return p.name }

// Env implements Dependency.
func (p *Proxy) Env(instance int) []string {
	return []string{p.name + "=" + p.Calls.Vars(instance)[p.name]}
}

// Placeholders implements Dependency.
func (p *Proxy) Placeholders(instance int) map[string]string {
	vars := p.Calls.Vars(instance)
	if p.name == RegistryVariable {
		return map[string]string{p.name: vars[p.name], "registry": vars[p.name]}
	}
	return vars
}

// isOwn reports whether an address is that of the proxy.
func (p *Proxy) isOwn(address netip.AddrPort) bool {
	port := strconv.Itoa(int(address.Port()))
	return address.Addr().IsLoopback() && (port == p.Calls.Vars(1)[p.name+".port"] || port == p.Calls.Vars(2)[p.name+".port"])
}

// Arm implements Dependency.
func (p *Proxy) Arm(at Point, a Action) (Trap, error) {
	if a == Withhold {
		a = Hold
	}
	t := callTrap{p.Calls.Arm(at.Call, dependency.Phase(at.Phase), dependency.Action(a))}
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

type callTrap struct{ *dependency.Trap }

func (t callTrap) Fired() int {
	select {
	case <-t.Sprung():
		return 1
	default:
		return 0
	}
}

// read returns the tables and the accepted calls. It leaves out generated columns, and what the user ignores.
func (p *Proxy) read(ctx context.Context, ignores func(name string) bool) (Effects, error) {
	tables, err := p.Calls.Tables(ctx)
	if err != nil {
		return Effects{}, fmt.Errorf("cannot read the tables of %s: %w", p.name, err)
	}
	e := Effects{Outputs: compare.Run{}, Tables: map[string][]compare.Column{}}
	for _, t := range tables {
		if !ignores(t.Name) {
			sink := compare.TableSink.Named(t.Name)
			e.Tables[sink], e.Outputs[sink] = rowsOf(t, ignores)
		}
	}
	for pattern, calls := range p.Calls.Accepted() {
		sink := compare.CallsSink.Named(pattern)
		for _, call := range calls {
			e.Outputs[sink] = append(e.Outputs[sink], compare.Record{Value: []byte(call)})
		}
	}
	return e, nil
}

func rowsOf(t dependency.Table, ignores func(name string) bool) (columns []compare.Column, rows []compare.Record) {
	rows = make([]compare.Record, len(t.Rows))
	isLeftOut := func(c dependency.Column) bool { return c.Generated || ignores(t.Name+"."+c.Name) }
	hasKey := !slices.ContainsFunc(t.Columns, func(c dependency.Column) bool { return c.Key && isLeftOut(c) })
	for i, c := range t.Columns {
		if isLeftOut(c) {
			continue
		}
		columns = append(columns, compare.Column{Name: c.Name, Numeric: c.Numeric, Integer: c.Integer, Key: c.Key && hasKey})
		for j, row := range t.Rows {
			cell := readback.Header{Key: c.Name}
			if row[i] != nil {
				cell.Value = []byte(*row[i])
			}
			rows[j].Headers = append(rows[j].Headers, cell)
		}
	}
	return columns, rows
}
