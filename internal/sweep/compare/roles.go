package compare

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file decides what a field is, by its values without faults. A name only breaks a tie.

// A Role is what a field is.
type Role uint8

// The roles.
const (
	Counted     Role = iota // its value is a result of the work
	Tally                   // it has 0 in all rows, or 1 in all, as a counter of attempts has
	Bookkeeping             // it may be an offset, a duration or an error, and its values do not show otherwise
	Unset                   // no row has it
	Echo                    // no row has it, and now it has a value that its row has already
	Loose                   // the runs agree on it, but order or chance may decide it
	Time
	Pointer   // it has a foreign key, so it is neither an amount nor a status
	Unordered // an array that is compared without its order
	Listed    // such an array in an application, which lacks or repeats the id in Subject.Name, as Subject.Means says
)

// lastName returns the last part of a path: cents for value.order.cents.
func lastName(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }

// RoleOf returns the role of a field on which the runs without faults agree. values are all that it has there, apart from null.
func RoleOf(path string, values []string, clock Clock) Role {
	values = distinctOf(values)
	all, areNumbers := parseAll(values)
	switch {
	case len(values) == 0:
		return Unset
	case slices.Equal(values, []string{AnyTime}), areNumbers && clock.areTimes(all):
		return Time
	case naming.IsBookkeeping(path) && (!areNumbers || areDense(all)):
		return Bookkeeping // such as error or offset; numbers that are far apart overrule the name
	case slices.Equal(all, []float64{0}), slices.Equal(all, []float64{1}):
		return Tally
	}
	return Counted
}

// distinctOf returns the different values, sorted.
func distinctOf(values []string) []string {
	values = slices.Clone(values)
	slices.Sort(values)
	return slices.Compact(values)
}

func parseAll(values []string) (all []float64, ok bool) {
	for _, value := range values {
		n, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return nil, false
		}
		all = append(all, n)
	}
	return all, len(all) > 0
}

// maxStep is the most by which offsets grow from one record to the next, on average. The marker of a transaction takes one, too.
const maxStep = 4

// areDense reports whether some different numbers are as close together as offsets are.
func areDense(all []float64) bool {
	return slices.Max(all)-slices.Min(all) <= maxStep*float64(len(all)-1)
}

// MayEcho reports whether a value is unlikely to be in a row twice by chance.
func MayEcho(value string) bool {
	return len(value) > 1 && !slices.Contains([]string{"true", "false", AnyTime}, value)
}

// maxTally is the most attempts that a Tally counts.
const maxTally = 1000

// HasGrown reports whether a Tally has counted on, as attempts does from 1 to 3.
func (s Subject) HasGrown() bool {
	if s.Role != Tally || s.Excess <= 0 {
		return false
	}
	n, err := strconv.Atoi(s.Got)
	return err == nil && n <= maxTally
}

// statusText matches a value that may be a status. A longer one is a message, which says nothing about the outcome.
var statusText = text.Regexp(`^\pL[^ ]{0,47}(?: [^ ]{1,24})?$`)

// IsStatus reports whether the value of a field may be a status.
func IsStatus(path, value string) bool {
	return statusText().MatchString(value) && !slices.Contains([]string{"t", "f", "true", "false", AnyTime}, value) && !naming.IsBookkeeping(path)
}

// A Skipped is a field whose value is not compared.
type Skipped struct {
	Field string `json:"field"`
	Why   Reason `json:"why"`
}

// A Reason is why a field is not compared.
type Reason string

// The reasons.
const (
	Varies        Reason = "varies"      // the runs without faults disagree
	IsTime        Reason = "time"        // see Clock
	IsBookkeeping Reason = "bookkeeping" // a difference is only a note
	HasNoOwner    Reason = "no-owner"    // its row or record does not name one input record
)
