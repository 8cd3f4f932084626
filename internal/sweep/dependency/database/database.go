// Package database says what the sweep needs of a kind of database server. A package for one kind exports an Engine, which package
// dependency lists. An Engine never writes to the user's database, and drops only databases that a sweep has created.
package database

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// An Engine is a kind of database server.
type Engine struct {
	Name    string
	Schemes []string // of its URLs, the usual one first
	Open    func(context.Context, Config) (Database, error)

	// Locate returns the parts of a URL with the engine's defaults. It is nil if a URL must have a host.
	Locate func(address.Address) (host, port, database string)
	// Speaks reports whether the server of a new connection is of this kind. It may be nil.
	Speaks func(net.Conn) bool
	// RejectsPassword tries a login, and reports whether it fails for its password. It may be nil.
	RejectsPassword func(context.Context, address.Address) bool
	// SharedSchemes are also those of other kinds of servers, so Speaks decides.
	SharedSchemes []string
	// CopiesDatabaseOfRun also copies a database that a placeholder gives to one run, so that its tables are compared. It is off
	// where a copy needs rights that the owner of such a database usually lacks.
	CopiesDatabaseOfRun bool

	RejectsZeroByte bool // in a text
}

// A Config has what Open needs.
type Config struct {
	URL                 address.Address
	Touched             *Touched
	AllowsForeignWrites bool     // a clone may write to data that has no clone
	Dependencies        []string // the names of the databases that any dependency of the sweep names
}

// A DownError is an error that may go away because the server is still starting.
type DownError struct{ Err error }

func (e DownError) Error() string { return e.Err.Error() }

// IsDown reports whether an error is a DownError.
func IsDown(err error) bool {
	_, ok := errors.AsType[DownError](err)
	return ok
}

// A Database is a user's database, and the databases that were made from it. It may also be Watched, Shared and Limited.
type Database interface {
	Name() string
	// Host returns the server's host, or the directory of its socket, and its port.
	Host() (string, uint16)
	// FreeConnections returns how many connections the server had left for runs when it was opened.
	FreeConnections() int
	// Mark shows other sweeps again that the copies are in use, if the session that Open has made for that has ended.
	Mark(context.Context) error
	// Unmarked returns the copies of other sweeps that lack such a session.
	Unmarked(context.Context) ([]string, error)
	// DropLeftover drops one of those, with its prepared transactions and its slots.
	DropLeftover(ctx context.Context, name string) error
	// DropCommand returns a shell command that drops some copies.
	DropCommand(names []string) string
	// Copy copies the user's database, and makes later clones from the copy. So others may use the database meanwhile.
	Copy(context.Context) error
	Clone(context.Context) (Clone, error)
	// Originals returns some tables as they are in a new clone.
	Originals(ctx context.Context, names []string) ([]Table, error)
	// Fingerprint returns a text for each table of the user's database, which differs after a change of its rows or its definition.
	// It opens one session, and scans no large table. It is called one at a time.
	Fingerprint(context.Context) (map[string]string, error)
	// Close drops the databases that were made.
	Close() error
}

// A Clone is the database of one run. It may also be Leaky and Linked.
type Clone interface {
	Reader
	Replacer
	Name() string
	// Uncopied returns a phrase for the parts of the user's database that the clone lacks, and why, or "".
	Uncopied() string
	// URL returns the clone's URL at the server, and ProxyURL that for a program which connects to the proxy.
	URL() address.Address
	ProxyURL(host, port string) address.Address
	// Serve passes a connection of the program on to the clone, and reports its calls.
	Serve(Link)
	// RaiseSequences makes generated ids skip SequenceGap values.
	RaiseSequences(context.Context) error
	// Disconnect closes the connection to the clone, until a method needs it again.
	Disconnect()
	// Drop drops the clone. If that fails, the Close of its Database tries again and reports it.
	Drop()
}

// SequenceGap is the number of ids that RaiseSequences skips.
const SequenceGap = 1000

// A Leaky clone has objects that lead outside it.
type Leaky interface {
	// Protect keeps writes away from those that exist by now, as far as it can.
	Protect(context.Context) error
	// Leaks returns a sentence for each that is not protected.
	Leaks(context.Context) []string
}

// A Linked clone is on a server at which one connection reaches all databases.
type Linked interface {
	// Link sends the statements that name the original of one of the run's clones to that clone.
	Link(ctx context.Context, clones []Clone) error
}

// A Limited database has room for only some clones at a time. Clone waits for that.
type Limited interface {
	// MaxClones returns the limit as far as the runs have shown it, or 0 for none.
	MaxClones() int
}

// A Shared database notices changes of what all databases of its server share.
type Shared interface {
	// RememberShared reads what SharedChanges compares with. A database that belongs to a run is left out, because it comes and goes.
	RememberShared(ctx context.Context, isOfRun bool) error
	// SharedChanges returns a phrase for each change, such as "role reader was created". It also works after Close.
	SharedChanges(context.Context) ([]string, error)
}

// NewID returns the beginning of the names of a Database's copies, which go on with _N. IDPattern matches it.
func NewID() string {
	var id [6]byte
	rand.Read(id[:])
	return fmt.Sprintf("fencepost_%x", id)
}

// IDPattern is a regular expression.
const IDPattern = "fencepost_[0-9a-f]{12}"

// IsCopy reports whether a name is exactly that of a copy. A server's own match may ignore the case.
func IsCopy(name string) bool { return copyName().MatchString(name) }

var copyName = text.Regexp("^" + IDPattern + "_[0-9]+$")

// maxNamed is the number of names in a note.
const maxNamed = 10

// ListNames joins the first names of a list, and counts the others.
func ListNames(names []string) string { return text.JoinAnd(text.FirstFew(names, maxNamed)) }
