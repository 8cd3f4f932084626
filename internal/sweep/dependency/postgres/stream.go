package postgres

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file follows a connection on which the program waits for the server: a replication stream, or LISTEN.

const (
	// msgCopyBoth begins a stream, and msgCopyData is each message in it.
	msgCopyBoth, msgCopyData = 'W', 'd'
	// logData begins a message with a part of the log. The output of the slot's plugin follows after logHeader bytes.
	logData, logHeader = 'w', 25
	// frames are the first bytes of the outputs of pgoutput that are no change: begin, commit, origin, relation and type.
	frames = "BCORY"
)

// followStream reads a message of the server, and reports whether it goes on to the program.
func (s *session) followStream(kind byte, body []byte) (passed bool) {
	switch {
	case kind == msgCopyBoth:
		s.isStreaming = true
		s.Subscribe()
		s.endWaiting()
	case kind == msgComplete && string(body) == "LISTEN\x00":
		s.Subscribe()
	case kind == msgCopyData && s.isStreaming && isChange(body):
		c := s.Begin(database.Request{Shape: database.StreamShape, Text: "a change in the replication stream"})
		c.Deliver()
		passed := c.Pass(database.After)
		c.End(passed)
		return passed
	}
	return true
}

func isChange(body []byte) bool {
	return len(body) > logHeader && body[0] == logData && strings.IndexByte(frames, body[logHeader]) < 0
}

// endWaiting ends the call that has begun a stream. Its ReadyForQuery comes only after the stream.
func (s *session) endWaiting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.waiting {
		endAll([]database.Call{r.call}, true)
	}
}
