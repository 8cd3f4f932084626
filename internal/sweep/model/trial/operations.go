package trial

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file names the operations that share a route, such as the mutations at /graphql.

// MaxOperations is the number of operations that get faults, besides the first of each route, unless Program.MaxKinds is set.
const MaxOperations = 20

// maxNamed is the number of operations without faults that a report names.
const maxNamed = 50

// OperationName returns the name of an operation that is not the first of its route, such as POST-graphql@2.
func OperationName(route string, number int) string { return fmt.Sprint(route, cell.KindSign, number) }

// OperationsLeftOut names the operations beyond that limit.
func (pr *Profile) OperationsLeftOut() []Untried {
	if pr.LeftOut == nil {
		return nil
	}
	named := text.FirstFew(pr.LeftOut, maxNamed)
	why := fmt.Sprintf("only %d operations get faults besides the first of each method and path", pr.MaxOperations)
	return NotTried("faults at "+text.JoinAnd(named), why, fmt.Sprint("--max-kinds ", pr.MaxOperations+len(pr.LeftOut)))
}
