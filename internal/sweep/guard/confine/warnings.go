package confine

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file names the servers that a program has reached, although they may be outside its run.

// maxWarnings is the number of sockets, and of servers of --setup, that a sweep names.
const maxWarnings = 10

// A warningList has each warning once. It is safe for concurrent use.
type warningList struct {
	mu    sync.Mutex
	texts []string
}

// add passes a warning to notice if it is new.
func (l *warningList) add(warning string, notice func(string)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if hasRoom(l.texts, warning) {
		l.texts = append(l.texts, warning)
		notice(warning)
	}
}

func hasRoom(texts []string, warning string) bool {
	return len(texts) < maxWarnings && !slices.Contains(texts, warning)
}

func (l *warningList) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.texts)
}

func (p *Policy) noteSocket(path string) {
	warning := fmt.Sprintf("the sweep has allowed a connection to the unix socket %s, and cannot tell whether that leads to real data. "+
		"To refuse it, add --confine-sockets; if each run may use it, add --may-connect %s", path, text.ShellWord(path))
	p.sockets.add(text.Printable(warning), p.Notice)
}

// UnknownSockets returns a warning for each unix socket that ConfinesSockets would have refused.
func (p *Policy) UnknownSockets() []string {
	if p == nil {
		return nil
	}
	return p.sockets.all()
}

// findLasting warns of each server of --setup that a run has reached, and that still listens after it.
// For example, "service redis start" brings up the user's usual Redis.
func (p *Policy) findLasting(run *Run) {
	for _, address := range run.ofSetup {
		warning := fmt.Sprintf("the program has connected to %s, which --setup seems to have started. That server outlives its run, so it may have your real data. "+
			"Start it before the sweep, and name it with --dependency; if each run may write there, add --may-connect %[1]s", address)
		if hasRoom(p.lasting.all(), warning) && staysOpen(address) {
			p.lasting.add(warning, p.Notice)
		}
	}
}

// A server may take shutdownTime to close its port, because --teardown may only have sent it a signal.
const shutdownTime, shutdownInterval = 2 * time.Second, 20 * time.Millisecond

func staysOpen(address netip.AddrPort) bool {
	for end := time.Now().Add(shutdownTime); time.Now().Before(end); time.Sleep(shutdownInterval) {
		if !slices.Contains(process.ListeningPorts(), address.Port()) {
			return false
		}
	}
	return true
}

// LastingServers returns a warning for each server of --setup that has outlived a run.
func (p *Policy) LastingServers() []string {
	if p == nil {
		return nil
	}
	return p.lasting.all()
}
