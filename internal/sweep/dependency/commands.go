package dependency

import (
	"net"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file leads --setup, --effects and --teardown to the run's copy. A copy of a SQL database is at the address of its original,
// so a confined command can reach it only through a port of the proxy.

// commandsInstance stands for those commands, where others have the number of an instance.
const commandsInstance = 0

func (p *Proxy) listenForCommands() (err error) {
	h, isDatabase := p.handler.(*databaseHandler)
	if !isDatabase || p.server.isOfRun || !p.run.HasCommands {
		return nil
	}
	if p.forCommands, err = p.run.listen(); err != nil {
		return err
	}
	p.tasks.Go(func() {
		p.accept(p.forCommands, commandsInstance, func(l *link) { h.Serve(commandLink{databaseLink{link: l}}) })
	})
	return nil
}

// CommandVars is Vars for the commands. Their calls get no faults, and are not recorded.
func (p *Proxy) CommandVars() map[string]string {
	if p.forCommands == nil {
		return p.Vars(commandsInstance)
	}
	return p.handler.vars(strconv.Itoa(int(addressOf(p.forCommands).Port())))
}

// CommandAddress returns where the commands find the run's copy, or "" if there is none.
func (p *Proxy) CommandAddress() string {
	if own := p.redisOf(); own != nil {
		return net.JoinHostPort(loopback, strconv.Itoa(own.Port))
	}
	if p.forCommands != nil {
		return addressOf(p.forCommands).String()
	}
	return ""
}

// A commandLink keeps a connection inside the clone, as a databaseLink does, and records none of its calls.
type commandLink struct{ databaseLink }

func (commandLink) Carries([][]byte) Carries             { return Carries{} }
func (commandLink) Begin(database.Request) database.Call { return unrecordedCall{} }
func (commandLink) BeginChore() database.Call            { return unrecordedCall{} }
func (commandLink) Subscribe()                           {}
func (commandLink) Miss(string)                          {}

// Abort leaves it to the command's exit code whether the run goes on.
func (c commandLink) Abort(err error) { c.Note("in --setup, --effects or --teardown, " + err.Error()) }

type unrecordedCall struct{}

func (unrecordedCall) Trapped(Phase) bool            { return false }
func (unrecordedCall) Pass(Phase) bool               { return true }
func (unrecordedCall) Deadlock() bool                { return false }
func (unrecordedCall) Deliver()                      {}
func (unrecordedCall) Count(int, *bool)              {}
func (unrecordedCall) Fail(string)                   {}
func (unrecordedCall) Correct(_, _ database.TxnPart) {}
func (unrecordedCall) End(bool)                      {}
