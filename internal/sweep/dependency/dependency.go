// Package dependency puts a proxy between a service and a server that it calls.
package dependency

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"

	_ "github.com/jackc/pgx/v5/pgconn"
)

type Kind string

const (
	PostgreSQL Kind = "PostgreSQL"
	HTTP       Kind = "HTTP"
	TCP        Kind = "TCP"
)

type Spec struct{ Name, URL string }

func Parse(text string) (Spec, error) { return Spec{}, errors.ErrUnsupported }
func (s Spec) Kind() Kind             { return TCP }
func (s Spec) Secrets() []string      { return nil }

type Options struct {
	Dir      string
	Calls    []string
	CallsKey string
	Notice   func(string)
}

func CheckCalls(patterns []string) error { return errors.ErrUnsupported }

type Server struct{}

func Open(context.Context, Spec, Options) (*Server, error) { return nil, errors.ErrUnsupported }
func Local(name string, h http.Handler) *Server            { return &Server{} }
func (s *Server) Spec() Spec                               { return Spec{} }
func (s *Server) Describe() string                         { return "" }
func (s *Server) MaxRuns(connections int) int              { return 0 }
func (s *Server) Close() error                             { return nil }

type Run struct {
	Name           string
	Expand         func(string) string
	RaiseSequences bool
	IsInputWord    func(word string) bool
	Observe        func(Call)
}

type Proxy struct{}

func (s *Server) Start(context.Context, Run) (*Proxy, error) { return nil, errors.ErrUnsupported }
func (p *Proxy) Vars(instance int) map[string]string         { return nil }
func (p *Proxy) Addresses() []netip.AddrPort                 { return nil }

type Call struct {
	Instance            int
	Began, Ended        time.Time
	Shape, Text         string
	Writes              bool
	Delivered, Answered bool
	Error               string
	Fault               Action
}

type Point struct {
	Shape  string
	Nth    int
	Text   string
	Writes bool
}

func (p *Proxy) Mark() int                  { return 0 }
func (p *Proxy) CallsSince(mark int) []Call { return nil }
func Points(idle, busy []Call) []Point      { return nil }

type Phase string
type Action string

const (
	Before      Phase  = "before"
	After       Phase  = "after"
	Cut         Action = "cut"
	Hold        Action = "hold"
	Unavailable Action = "503"
)

type Trap struct{}

func (p *Proxy) Arm(Point, Phase, Action) *Trap { return &Trap{} }
func (t *Trap) Sprung() <-chan struct{}         { return nil }
func (t *Trap) Call() Call                      { return Call{} }
func (t *Trap) Release()                        {}
func (t *Trap) Drop()                           {}
func (p *Proxy) Ignore(shapes []string)         {}

type Activity struct {
	InFlight    [3]int
	Last        time.Time
	Connections int
}

func (p *Proxy) Activity() Activity { return Activity{} }

type Column struct {
	Name                             string
	Numeric, Integer, Generated, Key bool
}

type Table struct {
	Name    string
	Columns []Column
	Rows    [][]*string
}

var ErrLocked = errors.New("a table is locked")

func (p *Proxy) Tables(context.Context) ([]Table, error) { return nil, errors.ErrUnsupported }
func (p *Proxy) Accepted() map[string][]string           { return nil }
func (p *Proxy) Close() error                            { return nil }
