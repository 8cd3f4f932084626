package dependency

import (
	"bytes"
	"encoding/binary"
	"sync"
)

// This file finds the calls of MySQL that words alone do not show. The execution of a prepared statement has only a number, some
// commands get no response, and a login has random bytes.

const (
	mysqlPing, mysqlPrepare, mysqlExecute = 0x0e, 0x16, 0x17
	mysqlLongData, mysqlClose             = 0x18, 0x19 // of a prepared statement; they get no response

	// mysqlNoAttributes comes before the text of a query since MySQL 8.0.23.
	mysqlNoAttributes = "\x00\x01"

	// maxStatements is the number of prepared statements of a connection whose words are known.
	maxStatements = 10_000
)

// mysqlPacket splits off the first packet. The payload may be incomplete.
func mysqlPacket(data []byte) (payload []byte, sequence byte, rest []byte) {
	const header = 4
	if len(data) < header {
		return nil, 0, nil
	}
	end := min(len(data), header+int(binary.LittleEndian.Uint32(data)&0xffffff))
	return data[header:end], data[header-1], data[end:]
}

func isMySQLGreeting(data []byte) bool {
	const protocol = 10
	payload, sequence, _ := mysqlPacket(data)
	return sequence == 0 && len(payload) > 0 && payload[0] == protocol
}

// A mysqlLogin says what the first packet of a client has asked for.
type mysqlLogin int

const (
	beforeLogin mysqlLogin = iota
	plainLogin
	compressingLogin // all commands are compressed
)

// loginOf reads the flags with which the first packet of a client begins.
func loginOf(payload []byte) mysqlLogin {
	const zlib, zstd = 1 << 5, 1 << 26
	if len(payload) >= 4 && binary.LittleEndian.Uint32(payload)&(zlib|zstd) != 0 {
		return compressingLogin
	}
	return plainLogin
}

// mysqlCall is callIn for MySQL.
func (e *exchanges) mysqlCall(data []byte) (c Call, isCall bool) {
	payload, sequence, rest := mysqlPacket(data)
	if e.login == beforeLogin {
		e.login = loginOf(payload)
	}
	if e.login == compressingLogin && sequence == 0 {
		return e.unreadable("a compressed call", obstacleMySQL)
	}
	for sequence == 0 && len(payload) > 0 && (payload[0] == mysqlLongData || payload[0] == mysqlClose) {
		if payload[0] == mysqlClose {
			e.prepared.forget(payload)
		}
		if len(rest) == 0 {
			return Call{}, false
		}
		payload, sequence, rest = mysqlPacket(rest)
	}
	if sequence > 0 || len(payload) == 0 { // a response to the server, such as a scrambled password
		return e.named([]string{"auth"}), true
	}
	switch payload[0] {
	case mysqlPing:
		return e.named([]string{"ping"}), true
	case mysqlExecute:
		return e.named(e.prepared.name(payload), payload), true
	}
	statement := bytes.TrimPrefix(payload[1:], []byte(mysqlNoAttributes))
	name := e.handler.describe(statement)
	if payload[0] == mysqlPrepare {
		e.prepared.request(name)
		if len(rest) == 0 { // some drivers send the first execution with it
			c = e.named(append([]string{"prepare"}, name...))
			c.Chatter, c.Writes = true, false // a driver may prepare a statement once for each connection
			return c, true
		}
	}
	return e.named(name, statement, rest), true
}

// statements has the first words of the prepared statements of one connection.
type statements struct {
	mu        sync.Mutex
	requested []string            // of the statement that waits for its id
	names     map[string][]string // by the id
}

// statementID returns the four bytes after the first of a payload.
func statementID(payload []byte) string { return string(payload[1:min(len(payload), 5)]) }

func (s *statements) request(name []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requested = name
}

// respond reads the beginning of the response to any call.
func (s *statements) respond(data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := s.requested
	s.requested = nil
	payload, _, _ := mysqlPacket(data)
	if isOK := len(payload) > 0 && payload[0] == 0; !isOK || name == nil || len(s.names) == maxStatements {
		return
	}
	if s.names == nil {
		s.names = map[string][]string{}
	}
	s.names[statementID(payload)] = name
}

func (s *statements) name(payload []byte) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if name, ok := s.names[statementID(payload)]; ok {
		return name
	}
	return []string{"execute", "a", "statement"}
}

func (s *statements) forget(payload []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.names, statementID(payload))
}
