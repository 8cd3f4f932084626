package dependency

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// MaxPoints is the number of points of one dependency, and MaxPointsOfShape that of one shape, as in a loop.
	MaxPoints        = 20
	MaxPointsOfShape = 4
	// maxText is the length of the text of a call, in characters.
	maxText = 100
	// maxUncut is the length of Call.Uncut, in bytes.
	maxUncut = 32 << 10
)

// A Point is a call that another run can find again: the Nth of its shape since Arm, from 1.
type Point struct {
	Shape    string
	Nth      int
	Text     string
	Uncut    string          `json:",omitempty"` // see Call
	SQL      *access.Summary `json:",omitempty"`
	Writes   bool
	Instance int  `json:",omitempty"` // that makes the call, or AnyInstance
	InTxn    bool `json:",omitempty"` // the call is in a transaction, and does not end it

	Of    lists.Position `json:",omitempty"` // the input record of which the call has a word; none for any
	EndOf string         `json:",omitempty"` // the point is the commit after a call with this shape, and Of is about that call

	Txn          *Transaction `json:"-"` // that the call stores; nil unless it is a commit or a write outside a transaction
	HasTwin      bool         `json:"-"` // another transaction ends with the same call, so Nth counts only those with the writes of Txn
	IsOccasional bool         `json:"-"` // some run without faults lacks the call
}

// Access returns the tables and columns that the point's call uses.
func (p Point) Access() *access.Summary { return access.Of(p.SQL, cmp.Or(p.Uncut, p.Text)) }

// AnyInstance is the Instance of a point that matches the calls of all instances.
const AnyInstance = 0

// IsAimed reports whether the point waits for a call with a word of one particular record.
func (p Point) IsAimed() bool { return p.Of.IsSet() }

// matches reports whether a call has the point's shape, instance and record.
func (p Point) matches(c *Call) bool {
	// A COMMIT names no record, so its point looks for the statement before it, such as the INSERT.
	if c.Shape != cmp.Or(p.EndOf, p.Shape) {
		return false
	}
	if p.Instance != AnyInstance && p.Instance != c.Instance {
		return false
	}
	return !p.IsAimed() || slices.Contains(c.Inputs, p.Of.Index())
}

// Points returns the points among the calls for one record. It skips the shapes that also occur without input,
// calls without a shape, and a driver's chatter.
func Points(idle, busy []Call) (points []Point) {
	skipped := map[string]bool{"": true}
	for _, c := range idle {
		skipped[c.Shape] = true
	}
	seen := map[string]int{}
	open := openTransactions{}
	for _, c := range busy {
		seen[c.Shape]++
		txn := open.add(&c)
		if !skipped[c.Shape] && !c.Chatter && seen[c.Shape] <= MaxPointsOfShape && len(points) < MaxPoints {
			points = append(points, Point{Shape: c.Shape, Nth: seen[c.Shape], Text: c.Text, Uncut: c.Uncut, SQL: c.SQL, Writes: c.Writes, InTxn: c.Txn.IsOpen(), Txn: txn})
		}
	}
	return points
}

// PointsOf returns the points among the calls of one instance.
func PointsOf(instance int, idle, busy []Call) []Point {
	points := Points(idle, slices.DeleteFunc(slices.Clone(busy), func(c Call) bool { return c.Instance != instance }))
	for i := range points {
		points[i].Instance = instance
	}
	return points
}

// StreamPoints returns the first change that each instance has got from the log of a database.
func StreamPoints(calls []Call) (points []Point) {
	for _, c := range calls {
		p := Point{Shape: c.Shape, Nth: 1, Text: c.Text, Instance: c.Instance}
		if c.Shape == StreamShape && !slices.Contains(points, p) {
			points = append(points, p)
		}
	}
	return points
}

// fitLine makes a text fit into a line of a report.
func fitLine(s string) string {
	if start, isCut := text.CutEnd(s, maxText); isCut {
		s = text.WholeWords(s, len(start)) + " ..."
	}
	return text.Printable(s)
}

// uncut returns a text that fitLine cuts, and otherwise "".
func uncut(s string) string {
	switch {
	case len(s) > maxUncut:
		return strings.Clone(s[:maxUncut])
	case utf8.RuneCountInString(s) > maxText:
		return s
	}
	return ""
}

func isDigit(r rune) bool { return '0' <= r && r <= '9' }

// words splits a text into words. An id such as o-05 or ana@example.org is one word.
func words(s string) (all []string) {
	const joiners = "-_.@"
	for w := range strings.FieldsFuncSeq(s, func(r rune) bool {
		isLetter := 'a' <= r|0x20 && r|0x20 <= 'z' || r >= utf8.RuneSelf && r != utf8.RuneError
		return !isLetter && !isDigit(r) && !strings.ContainsRune(joiners, r)
	}) {
		if w = strings.Trim(w, joiners); w != "" {
			all = append(all, w)
		}
	}
	return all
}

func (r Run) isInputWord(w string) bool { return r.IsInputWord != nil && r.IsInputWord(w) }

// isShapeWord reports whether a word is likely the same for every record.
func (r Run) isShapeWord(w string) bool {
	return !strings.ContainsFunc(w, isDigit) && !r.isInputWord(w)
}
