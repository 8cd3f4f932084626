// Package databasetest has a database.Link whose two peers are fixed bytes, for fuzz tests.
package databasetest

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A Link has no faults.
type Link struct {
	client, server *peer
	fromClient     *bufio.Reader
	InFlight       int // the calls that have begun and not ended
	Missed         string
	Aborted        error
}

// NewLink returns a link whose client and server send some bytes, and then close their connections.
func NewLink(requests, responses []byte) *Link {
	l := &Link{client: &peer{sent: bytes.NewReader(requests)}, server: &peer{sent: bytes.NewReader(responses)}}
	l.fromClient = bufio.NewReader(l.client)
	return l
}

// ToServer returns what the server has got.
func (l *Link) ToServer() []byte { return l.server.got.Bytes() }

func (l *Link) Client() (net.Conn, *bufio.Reader) { return l.client, l.fromClient }

func (l *Link) Connect(func(context.Context) (net.Conn, error)) (net.Conn, error) {
	return l.server, nil
}

func (l *Link) Relay(requests, responses func()) {
	requests()
	responses()
}

func (l *Link) Watch(wait func())                    { wait() }
func (l *Link) Carries([][]byte) database.Carries    { return database.Carries{} }
func (l *Link) Begin(database.Request) database.Call { return l.BeginChore() }
func (l *Link) Abort(err error)                      { l.Aborted = err }
func (l *Link) Note(string)                          {}
func (l *Link) Subscribe()                           {}
func (l *Link) Miss(why string)                      { l.Missed = why }

func (l *Link) BeginChore() database.Call {
	l.InFlight++
	return call{sync.OnceFunc(func() { l.InFlight-- })}
}

type call struct{ end func() }

func (call) Trapped(database.Phase) bool   { return false }
func (call) Pass(database.Phase) bool      { return true }
func (call) Deadlock() bool                { return false }
func (call) Deliver()                      {}
func (call) Count(int, *bool)              {}
func (call) Fail(string)                   {}
func (call) Correct(_, _ database.TxnPart) {}
func (c call) End(bool)                    { c.end() }

type peer struct {
	net.Conn // is nil
	sent     *bytes.Reader
	got      bytes.Buffer
}

func (p *peer) Read(b []byte) (int, error)  { return p.sent.Read(b) }
func (p *peer) Write(b []byte) (int, error) { return p.got.Write(b) }
