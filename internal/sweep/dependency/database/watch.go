package database

import (
	"context"
	"time"
)

// A Watched database shows who else uses it, and whether it changes.
type Watched interface {
	// Observer returns an Observer, which the caller has to close before the Database.
	Observer(context.Context) (Observer, error)
}

// An Observer looks at the user's database. One goroutine uses it.
type Observer interface {
	// Activity returns the sessions and the counters of now. It is cheap.
	Activity(context.Context) (Activity, error)
	// Versions returns a text for each table, which differs after a write.
	Versions(context.Context) (map[string]string, error)
	Close()
}

// An Activity is what happens on the server outside the sweeps' databases.
type Activity struct {
	Sessions  []Session
	Forwarded bool   // the server sees other ports than its clients have
	Socket    string // how the path of the server's unix socket ends
	// HidesSessions is set if the server does not show those of other users.
	HidesSessions bool
	Rest          time.Duration // that the server needs before the next look; may be 0
	// These count for the user's database, since the server's statistics began.
	Opened int64 // sessions; -1 if some may be missed between two looks, and 0 to rely on those that are seen
	Writes int64 // grows at least whenever a table changes
}

// A Session is a client's connection. The server hides Port and Writes of other roles.
type Session struct {
	PID         string
	InDatabase  bool // in the user's
	Application string
	Port        uint16 // of the client; 0 for a unix socket
	Writes      bool   // its current or last statement
}

// MaxSessions is the number of sessions that an Activity has at most.
const MaxSessions = 1000
