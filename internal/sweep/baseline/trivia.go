package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// triviaOf returns the tables and columns that can hide no bug although they are not compared: those that a run without faults does not
// write, and a table's own generated key. A table has the name of its sink, and a column that of compare.FieldName.
func triviaOf(r *recording.Recording) map[string]bool {
	trivia := map[string]bool{}
	for sink, columns := range r.Survey.Tables {
		before, after := r.Survey.Early[sink], r.Outputs[sink]
		isWritten := slices.Contains(r.Survey.WrittenTables, sink) || len(before) != len(after)
		for _, c := range columns {
			hasChanged := !slices.Equal(filledCells(before, c.Name), filledCells(after, c.Name))
			isWritten = isWritten || hasChanged // as by a trigger
			if c.IsReference() {
				continue
			}
			trivia[compare.FieldName(sink, c.Name)] = !hasChanged || c.Primary
		}
		trivia[sink] = !isWritten
	}
	return trivia
}

// zeroValues are those of a text, a number, a boolean, an array and an object.
var zeroValues = []string{"", "0", "f", "[]", "{}"}

// filledCells returns the values of a column that are neither NULL nor zero, sorted.
func filledCells(rows []compare.Record, column string) (values []string) {
	for _, row := range rows {
		for _, cell := range row.Headers {
			if cell.Key == column && !slices.Contains(zeroValues, string(cell.Value)) {
				values = append(values, string(cell.Value))
			}
		}
	}
	slices.Sort(values)
	return values
}
