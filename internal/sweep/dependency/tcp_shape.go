package dependency

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
)

// This file names the exchanges of a TCP server by their first words. It skips the random bytes of MongoDB, which may look like words.

const (
	// The shape of an exchange is its first shapeWords words within shapeBytes. Shorter words occur in binary data by chance.
	shapeWords, shapeBytes     = 3, 512
	minShapeWord, maxShapeWord = 3, 32
)

// The values of Activity.Obstacle.
const (
	obstacleTLS        = "TLS hides the calls: turn it off in the driver"
	obstacleMongoDB    = "compression hides the calls: turn it off in the driver, as by removing compressors from the URL"
	obstacleMySQL      = "compression hides the calls: turn it off in the driver, as by removing compress or useCompression from the URL"
	obstacleReplicaSet = "no call was seen, and " + ReplicaSetAdvice
)

// ReplicaSetAdvice is for a driver of MongoDB that connects to the address that the server names.
const ReplicaSetAdvice = "a replica set sends its drivers past the proxy: add directConnection=true to the URL"

// FollowsReplicaSet reports whether the URL lets a driver of MongoDB leave the proxy.
func (s Spec) FollowsReplicaSet() bool {
	return strings.HasPrefix(s.URL, "mongodb://") && !isDirect(address.Split(s.URL))
}

func isDirect(a address.Address) bool {
	return slices.ContainsFunc(a.Params, func(p string) bool { return strings.EqualFold(p, "directConnection=true") })
}

// HidesCalls reports whether an Activity.Obstacle says that the proxy has passed on calls that it could not read.
func HidesCalls(obstacle string) bool { return obstacle != "" && obstacle != obstacleReplicaSet }

// unreadable returns a call without a shape, which gets no cell.
func (e *exchanges) unreadable(text, obstacle string) (c Call, isCall bool) {
	e.setObstacle(obstacle)
	return Call{Text: text, Writes: true}, true
}

// reads are the first words of common calls that change nothing.
var reads = []string{"get", "mget", "hget", "hgetall", "hmget", "exists", "hexists", "sismember", "ping", "select", "find", "hello", "ehlo", "auth", "client", "info"}

// chatter are the first words of the calls with which a driver of MongoDB or Redis opens, checks and closes its connections.
var chatter = []string{"hello", "ismaster", "ping", "buildinfo", "saslstart", "saslcontinue", "endsessions", "auth", "client"}

// isChatter reports whether a shape is that of a driver's own call. MongoDB's first call names the collection admin.$cmd before the command.
func isChatter(shape string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(shape, "admin cmd "), " ")
	return slices.Contains(chatter, first)
}

// inspect reads the first bytes from the server. isGreeting is true if the client has not asked for them.
func (e *exchanges) inspect(data []byte, isGreeting bool) {
	e.isMySQL.Store(isGreeting && isMySQLGreeting(data))
	if bytes.Contains(data, []byte("\x02setName\x00")) && !isDirect(e.handler.server.address) { // a field of the response to hello
		e.setObstacle(obstacleReplicaSet)
	}
}

// callIn returns the call that begins with some bytes. It reports false if the service does not wait for a response to them.
func (e *exchanges) callIn(data []byte) (c Call, isCall bool) {
	e.isTLS = e.isTLS || isTLSRecord(data)
	switch {
	case e.isTLS:
		return e.unreadable("a call with TLS", obstacleTLS)
	case e.isMySQL.Load():
		return e.mysqlCall(data)
	case mongoOpcode(data) == opCompressed:
		return e.unreadable("a compressed call", obstacleMongoDB)
	case !isMongo(data):
		return e.named(e.handler.describe(data), data), true
	}
	c = e.named(e.handler.describe(data), mongoTexts(data)...)
	isMonitor := c.Chatter && bytes.Contains(data, []byte("maxAwaitTimeMS\x00")) // MongoDB responds when its topology changes, or after 10 s
	return c, !isMonitor
}

// named returns the call with some words as its name.
func (e *exchanges) named(name []string, values ...[]byte) Call {
	text := strings.Join(name, " ")
	shape := strings.ToLower(text)
	first, _, _ := strings.Cut(shape, " ")
	carries := e.run.carries(values...)
	carries.Numbers = nil // the numbers of an unknown protocol are often lengths
	isOwn := isChatter(shape) && len(carries.Inputs) == 0
	return Call{Shape: shape, Text: cmp.Or(text, "a call without words"), Writes: !isOwn && !slices.Contains(reads, first), Chatter: isOwn, Carries: carries}
}

// describe returns the words that name an exchange.
func (h *tcpHandler) describe(data []byte) (shape []string) {
	limit := shapeWords
	if isMongo(data) {
		data = data[mongoHeader:] // has the id of the request, which may be random
		if !bytes.Contains(data, []byte("admin.$cmd\x00")) {
			limit = 2 // the command and its collection; the random id of a session may come next
		}
	}
	ascii := strings.Map(func(r rune) rune {
		if r > '~' {
			return ' '
		}
		return r
	}, string(data[:min(len(data), shapeBytes)]))
	for _, secret := range h.secrets {
		ascii = strings.ReplaceAll(ascii, secret, " ")
	}
	for _, w := range words(ascii) {
		if len(w) < minShapeWord || len(w) > maxShapeWord || !h.proxy.run.isShapeWord(w) {
			continue
		}
		shape = append(shape, w)
		if len(shape) == limit || strings.EqualFold(w, "auth") { // a password follows
			break
		}
	}
	return shape
}

// isTLSRecord reports whether some bytes begin with the type and the version of a record of TLS.
func isTLSRecord(data []byte) bool {
	return len(data) > 2 && 0x14 <= data[0] && data[0] <= 0x17 && data[1] == 3 && 1 <= data[2] && data[2] <= 3
}

// mongoHeader is the size of the header of MongoDB's messages. It ends with the opcode.
const mongoHeader = 16

// The opcodes of MongoDB's requests.
const opQuery, opCompressed, opMsg = 2004, 2012, 2013

func mongoOpcode(data []byte) uint32 {
	if len(data) < mongoHeader {
		return 0
	}
	return binary.LittleEndian.Uint32(data[mongoHeader-4:])
}

// isMongo reports whether some bytes begin a request to MongoDB that is not compressed.
func isMongo(data []byte) bool { return mongoOpcode(data) == opQuery || mongoOpcode(data) == opMsg }

// mongoTexts returns the names and strings in a message of MongoDB. A short id is found only in text, and not among binary data.
func mongoTexts(data []byte) [][]byte {
	texts := bytes.Split(data[mongoHeader:], []byte{0})
	return slices.DeleteFunc(texts, func(t []byte) bool { return len(t) < minShapeWord })
}
