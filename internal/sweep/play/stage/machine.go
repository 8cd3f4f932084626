package stage

import (
	"context"
	"net"
	"net/http"
	"net/netip"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// A Machine has the processes and the ports of one run. It is this computer, unless the run's broker is a Machine, as in a simulation.
type Machine interface {
	Start(process.Command) (Process, error)
	Run(context.Context, process.Command) (code int, err error)
	// EndTagged ends the processes that have left their group.
	EndTagged(ctx context.Context, tag string)
	// Listen opens a port for a proxy. Its address is a *net.TCPAddr.
	Listen() (net.Listener, error)
	// Stub returns what responds in place of a dependency's stub, or nil.
	Stub(name string) http.Handler
}

// A Process is a program with its children, see process.Group.
type Process interface {
	Exited() <-chan struct{}
	ExitCode() (code int, exited bool)
	Kill()
	Pause()
	Resume()
	Terminate(context.Context) bool
	Usage() (u process.Usage, known bool)
	Peers() []netip.AddrPort
}

func machineOf(b Broker) Machine {
	if m, ok := b.(Machine); ok {
		return m
	}
	return localMachine{new(process.Load)}
}

type localMachine struct{ *process.Load }

func (localMachine) Start(c process.Command) (Process, error) {
	g, err := c.Start()
	if err != nil {
		return nil, err
	}
	return g, nil
}

func (localMachine) Run(ctx context.Context, c process.Command) (int, error) { return c.Run(ctx) }

func (localMachine) EndTagged(ctx context.Context, tag string) { process.EndTagged(ctx, tag) }

func (localMachine) Listen() (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }

func (localMachine) Stub(string) http.Handler { return nil }
