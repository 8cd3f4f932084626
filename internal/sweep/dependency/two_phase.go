package dependency

import "strings"

// PreparesTransaction reports whether a call is the first phase of a two-phase commit in PostgreSQL or MySQL.
func (c Call) PreparesTransaction() bool {
	shape := " " + c.Shape + " "
	return strings.Contains(shape, " prepare transaction ") || strings.Contains(shape, " xa prepare ")
}
