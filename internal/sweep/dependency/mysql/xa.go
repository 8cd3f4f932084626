package mysql

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file gives each clone its own XA transactions. Their ids belong to the server, and a prepared one keeps its locks after its
// connection has ended. At the server, the gtrid is the clone's name, and the bqual is a hash of the program's gtrid and bqual.

const (
	// maxXIDs is the number of transactions that one run may prepare.
	maxXIDs = 100_000
	// maxXIDPart is the server's limit for a gtrid and for a bqual.
	maxXIDPart = 64
)

// The columns of XA RECOVER.
const (
	xidFormat = iota
	xidGtridLength
	xidBqualLength
	xidData
	xidColumns
)

// An xid is the id of a transaction, as the program knows it.
type xid struct {
	gtrid, bqual string
	format       string // as in the statement
}

func (x xid) hash() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%x,%x", x.gtrid, x.bqual)))
}

func rollbackOf(clone, hash, format string) string {
	return fmt.Sprintf("XA ROLLBACK 0x%x, 0x%x, %s", clone, hash, format)
}

// xids has the transactions that the runs may have prepared. XA RECOVER cannot replace it, because that needs a privilege in MySQL.
type xids struct {
	mu      sync.Mutex
	byClone map[string]map[string]xid // and by hash
}

// add reports false if the clone has too many.
func (all *xids) add(clone string, x xid) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byClone == nil {
		all.byClone = map[string]map[string]xid{}
	}
	if all.byClone[clone] == nil {
		all.byClone[clone] = map[string]xid{}
	}
	if len(all.byClone[clone]) == maxXIDs {
		return false
	}
	all.byClone[clone][x.hash()] = x
	return true
}

func (all *xids) find(clone, hash string) (x xid, ok bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	x, ok = all.byClone[clone][hash]
	return x, ok
}

// rollbacks returns a statement for each transaction of a clone. It fails for a transaction that has ended.
func (all *xids) rollbacks(clone string) (statements []string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for hash, x := range all.byClone[clone] {
		statements = append(statements, rollbackOf(clone, hash, x.format))
	}
	return statements
}

func (all *xids) forget(clone string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byClone, clone)
}

// separateXIDs replaces the id in XA START 'gtrid', 'bqual', format and the like, which may also be in the body of a routine.
func (e *edits) separateXIDs(s sqltext.Lexemes) {
	verb := s.After("xa")
	if verb > 0 && s.Has(verb, "recover") {
		e.undo.listsXIDs = true
	}
	if verb < 0 || !s.HasOneOf(verb, "start", "begin", "end", "prepare", "commit", "rollback") {
		return
	}
	var parts []sqltext.Lexeme
	for i := verb + 1; i < len(s) && s[i].Kind == sqltext.Constant && (parts == nil || s.Has(i-1, ",")); i += 2 {
		parts = append(parts, s[i])
	}
	if parts == nil {
		return
	}
	x := xid{gtrid: string(valueOf(parts[0].Text, e.escapes)), format: "1"}
	if len(parts) > 1 {
		x.bqual = string(valueOf(parts[1].Text, e.escapes))
	}
	if len(parts) > 2 {
		x.format = parts[2].Text
	}
	if max(len(x.gtrid), len(x.bqual), len(x.format)) > maxXIDPart { // the server rejects it
		return
	}
	if s.Has(verb, "prepare") && !e.xids.add(e.clone, x) {
		e.reject(fmt.Sprintf("XA PREPARE was rejected, because a run may prepare only %d transactions", maxXIDs))
	}
	gtrid, bqual := fmt.Sprintf(" 0x%x", e.clone), fmt.Sprintf("0x%x ", x.hash())
	if len(parts) == 1 {
		e.texts[parts[0].Start] = gtrid + ", " + bqual
	} else {
		e.texts[parts[0].Start], e.texts[parts[1].Start] = gtrid, bqual
	}
}

func isXIDList(columns [][]byte) bool {
	return len(columns) == xidColumns && bytes.Contains(columns[xidGtridLength], []byte("gtrid_length"))
}

// restoreXID gives a row of XA RECOVER the program's id. It reports false for a transaction of another run, or of the user.
func (b borders) restoreXID(r row) bool {
	data := r.text(xidData)
	decoded, err := hex.DecodeString(strings.TrimPrefix(data, "0x"))
	isHex := err == nil && strings.HasPrefix(data, "0x") // with MySQL's CONVERT XID
	if isHex {
		data = string(decoded)
	}
	quoted, isQuoted := strings.CutPrefix(data, "'"+b.clone+"','") // with MariaDB's FORMAT='SQL'
	hash, isOwn := strings.CutPrefix(data, b.clone)
	if isQuoted {
		hash, _, isOwn = strings.Cut(quoted, "'")
	}
	x, isKnown := b.xids.find(b.clone, hash)
	if !isOwn || !isKnown {
		return false
	}
	data = x.gtrid + x.bqual
	if isHex {
		data = fmt.Sprintf("0x%X", data)
	} else if isQuoted {
		data = fmt.Sprintf("X'%x',X'%x',%s", x.gtrid, x.bqual, x.format)
	}
	r.fields[xidData] = encodeText(data)
	for i, part := range map[int]string{xidGtridLength: x.gtrid, xidBqualLength: x.bqual} {
		if r.head == nil {
			r.fields[i] = encodeText(strconv.Itoa(len(part)))
		} else {
			copy(r.fields[i], binary.LittleEndian.AppendUint64(nil, uint64(len(part))))
		}
	}
	return true
}

// strandedRollbacks returns the statements that end the prepared transactions in a clone of a killed sweep. It needs the privilege for XA RECOVER.
func strandedRollbacks(ctx context.Context, c conn, clone string) (rollbacks []string) {
	rows, _ := c.query(ctx, "XA RECOVER")
	for _, row := range rows {
		hash, isInClone := strings.CutPrefix(row[xidData], clone)
		if isInClone && row[xidGtridLength] == strconv.Itoa(len(clone)) {
			rollbacks = append(rollbacks, rollbackOf(clone, hash, row[xidFormat]))
		}
	}
	return rollbacks
}
