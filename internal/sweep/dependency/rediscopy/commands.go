package rediscopy

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file follows the commands that a program sends on one connection. Responses pass unread, so RESP3 and subscriptions need nothing.

// Commands has what a server says about its commands, by their names in lower case.
type Commands map[string]Command

// A Command is one of those.
type Command struct {
	writes   bool
	isScript bool // its keys follow their number
	firstKey int  // the index of that argument, or 0
}

func (c *client) commands() Commands {
	all := Commands{}
	r, _ := c.do("COMMAND")
	for _, entry := range r.list {
		has := func(field int, flag string) bool {
			return slices.ContainsFunc(entry.at(field).list, func(r reply) bool { return r.text == flag })
		}
		const flags, firstKey, categories, subcommands = 2, 3, 6, 9
		name := strings.ToLower(entry.at(0).text)
		// No flag says that a script may write, that PUBLISH has an effect, or what a subcommand such as that of XGROUP does.
		isScript := has(flags, "noscript") && has(flags, "movablekeys") && !has(flags, "write")
		mayWrite := isScript && !strings.HasSuffix(name, "_ro") || strings.HasSuffix(name, "publish") || len(entry.at(subcommands).list) > 0
		all[name] = Command{writes: has(flags, "write") || has(categories, "@write") || mayWrite, isScript: isScript, firstKey: entry.at(firstKey).number()}
	}
	return all
}

// A Session is the state of one connection.
type Session struct {
	original *Original
	database string
	isInTxn  bool

	line    []byte   // the beginning of a line
	args    []string // of the command so far
	missing int      // arguments
	rest    int      // of the bytes of the last argument, with its line end
}

// NewSession begins a connection.
func (o *Original) NewSession() *Session { return &Session{original: o, database: "0"} }

// A Request is what the commands in some bytes do.
type Request struct {
	Writes  bool
	Txn     database.TxnPart
	Keys    []Key  // the first of each command, and those of a script
	Lacking string // a command that the copy does not know
}

// The limits of what a Session keeps of a command.
const maxArgs, maxArg = 16, 1024

// Feed takes the next bytes of the program.
func (s *Session) Feed(data []byte) (r Request) {
	wasInTxn := s.isInTxn
	for len(data) > 0 {
		if s.rest > 0 {
			data = s.readArgument(data)
		} else {
			data = s.readLine(data)
		}
		if s.missing == 0 && s.rest == 0 && len(s.args) > 0 {
			s.apply(&r)
			s.args = s.args[:0]
		}
	}
	if isPartial := s.missing+s.rest+len(s.line) > 0; isPartial {
		r.Writes = true
	}
	switch {
	case s.isInTxn && wasInTxn:
		r.Txn = database.Inside
	case s.isInTxn:
		r.Txn = database.Begins
	case !wasInTxn:
		r.Txn = "" // a whole transaction is like one command
	}
	return r
}

func (s *Session) readLine(data []byte) (rest []byte) {
	part, rest, isWhole := bytes.Cut(data, []byte("\n"))
	if s.line = append(s.line, part[:min(len(part), maxArg-len(s.line))]...); !isWhole {
		return nil
	}
	line := strings.TrimSpace(string(s.line))
	size, err := strconv.ParseUint(line[min(1, len(line)):], 10, 30)
	switch s.line = s.line[:0]; {
	case err == nil && line[0] == '*':
		s.args, s.missing = s.args[:0], int(size)
	case err == nil && line[0] == '$' && s.missing > 0:
		s.missing, s.rest = s.missing-1, int(size)+len("\r\n")
		s.args = append(s.args[:min(len(s.args), maxArgs)], "")
	default: // as one types it
		s.args, s.missing = strings.Fields(line), 0
	}
	return rest
}

func (s *Session) readArgument(data []byte) (rest []byte) {
	n, arg := min(len(data), s.rest), &s.args[len(s.args)-1]
	*arg += string(data[:max(0, min(n, s.rest-len("\r\n"), maxArg-len(*arg)))])
	s.rest -= n
	return data[n:]
}

func (s *Session) apply(r *Request) {
	name := strings.ToLower(s.args[0])
	command := s.original.Commands[name]
	if _, isLacking := s.original.Lacking[name]; isLacking {
		r.Lacking = strings.ToUpper(name)
	}
	r.Writes = r.Writes || command.writes
	switch {
	case name == "multi":
		s.isInTxn = true
	case name == "exec" && s.isInTxn:
		s.isInTxn, r.Txn, r.Writes = false, database.Commits, true
	case (name == "discard" || name == "reset") && s.isInTxn:
		s.isInTxn, r.Txn = false, database.Aborts
	case name == "select" && len(s.args) > 1:
		s.database = s.args[1]
	}
	first, count := command.firstKey, 1
	if command.isScript && len(s.args) > 2 {
		first = 3
		count, _ = strconv.Atoi(s.args[2])
	}
	for i := first; first > 0 && i < min(len(s.args), maxArgs) && i-first < count; i++ {
		r.Keys = append(r.Keys, Key{s.database, s.args[i]})
	}
}
