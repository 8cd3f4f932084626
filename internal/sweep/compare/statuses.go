package compare

import (
	"bytes"
	"math/big"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
)

// This file compares the status in a row that one input record inserts and later ones update, as a payment makes its order PAID.
// isState takes no such column, because the input does not have the text, and the row is new.

// statuses expects some columns of a table to have their texts, in the rows that several records write in a fixed order.
// Other rows may agree only by luck, as last_event does if two partitions race. ownFields compares those, and proves nothing.
type statuses struct {
	columns []Column
	rows    map[string]bool // by identity
	usual   map[string]bool // the texts that those columns have in any row without faults, before or after the input
}

// expectStatuses finds the statuses among the other texts of a table. other has the rows of the second run without faults.
func (r *Rules) expectStatuses(v *values, other groups) (s statuses) {
	if r.FileOf == nil || r.Input.Len() > maxSearched {
		return s // topics race, or the writers of a row are unknown
	}
	s.rows, s.usual = map[string]bool{}, map[string]bool{"": true}
	for _, id := range v.changed {
		if writers := v.writersOf(id); len(writers) > 1 && r.haveFixedOrder(writers) {
			s.rows[id] = true
		}
	}
	s.columns = lists.Filter(v.texts, func(c Column) bool { return s.isStatus(c, v, other) })
	for _, c := range s.columns {
		for _, rows := range []groups{v.early, v.want} {
			for _, id := range rows.ids {
				text, _ := rows.text(id, c)
				s.usual[string(text)] = !slices.Contains(r.GivenUp, string(text))
			}
		}
	}
	return s
}

// findVersions returns the amounts that count the updates of a row with a status, as the column of an optimistic lock does.
// Such a number grows by at most 1 for each record of the row.
func (r *Rules) findVersions(v *values) []Column {
	if r.FileOf == nil || len(v.states)+len(v.statuses.columns) == 0 {
		return nil
	}
	return lists.Filter(v.amounts, func(c Column) bool {
		return lists.Every(v.changed, func(id string) bool {
			growth := new(big.Rat).Sub(v.want.sum(id, c), v.early.sum(id, c))
			return growth.IsInt() && growth.Sign() >= 0 && growth.Cmp(big.NewRat(int64(len(v.writersOf(id))), 1)) <= 0
		})
	})
}

// writersOf returns the input records that have the rarest word of a row's identity: the id of the order, and not its customer.
func (v *values) writersOf(id string) (inputs []int) {
	for _, word := range strings.Split(id, ", ") {
		if with := v.records[strings.ToLower(word)]; len(with) > 0 && (inputs == nil || len(with) < len(inputs)) {
			inputs = with
		}
	}
	return inputs
}

// haveFixedOrder reports whether the program gets some input records in the same order in every run. The files must be fed in order.
func (r *Rules) haveFixedOrder(inputs []int) bool {
	for i := 1; i < len(inputs); i++ {
		earlier, later := inputs[i-1], inputs[i]
		if r.FileOf(earlier) == r.FileOf(later) && r.Partition(earlier) != r.Partition(later) {
			return false
		}
	}
	return true
}

// isStatus reports whether both runs without faults agree on a column, and it has a text without digits in the rows of s.
func (s *statuses) isStatus(c Column, v *values, other groups) (changes bool) {
	if naming.IsBookkeeping(c.Name) {
		return false // a retry may rightly leave another text in last_error
	}
	for _, id := range v.changed {
		want, isOne := v.want.text(id, c)
		second, _ := other.text(id, c)
		if !isOne || !bytes.Equal(want, second) {
			return false
		}
		before, _ := v.early.text(id, c)
		if !s.rows[id] || bytes.Equal(want, before) {
			continue
		}
		if hasDigit(want) {
			return false
		}
		changes = true
	}
	return changes
}

// hasDigit reports whether a text may be a time or an id.
func hasDigit(text []byte) bool { return slices.ContainsFunc(text, isDigit) }

// isWrong reports whether a row has a wrong status. One that may give the work up is left to ownFields, and excused there.
// That is one such as FAILED, or one that no row has without faults, such as VOID.
func (s *statuses) isWrong(id string, want, got []byte) bool {
	if !s.rows[id] || bytes.Equal(want, got) {
		return false
	}
	return s.usual[string(got)] && len(naming.FailureWords(string(got))) == 0
}

// list moves the statuses to the values of a sink.
func (s *statuses) list(sink *Sink) {
	for _, c := range s.columns {
		sink.Values = append(sink.Values, c.Name)
		sink.Fields = slices.DeleteFunc(sink.Fields, func(field string) bool { return field == c.Name })
		sink.Skipped = slices.DeleteFunc(sink.Skipped, func(other Skipped) bool { return other.Field == c.Name })
	}
}

// HasWrongStatus reports whether a table has a status that the program sets itself, and each text that may be its status is wrong in some row.
// A wrong text from the input proves nothing, because a correct program may copy the sender of the last event to updated_by.
func (r *Reference) HasWrongStatus(sink string, rows []Record) bool {
	t, isTable := r.expectations[sink].(*table)
	if !isTable || t.values == nil {
		return false
	}
	v, run := t.values, groupRows(rows, t.values.identity)
	isWrong := func(c Column) bool {
		return slices.ContainsFunc(v.changed, func(id string) bool {
			want, _ := v.want.text(id, c)
			got, _ := run.text(id, c)
			return len(run.rows[id]) > 0 && !bytes.Equal(want, got)
		})
	}
	copied := lists.Filter(v.states, func(c Column) bool { return r.rules.comesFromLaterRecord(v, c) })
	return len(v.statuses.columns) > 0 && lists.Every(slices.Concat(v.statuses.columns, copied), isWrong)
}

// comesFromLaterRecord reports whether a row has a text in a column that its first record lacks, as it lacks SENT, but not the customer.
func (r *Rules) comesFromLaterRecord(v *values, c Column) bool {
	return slices.ContainsFunc(v.changed, func(id string) bool {
		want, _ := v.want.text(id, c)
		if len(want) == 0 || hasDigit(want) {
			return false // the id of a payment is no status
		}
		writers := v.writersOf(id)
		return len(writers) > 1 && !r.Input.SharesWord(writers[0], string(want))
	})
}

// withoutStatuses returns the wrong fields of a sink, apart from the statuses that Compare has.
func (r *Reference) withoutStatuses(sink string, rows []Record, fields []Difference) []Difference {
	t, isTable := r.expectations[sink].(*table)
	if !isTable || len(t.values.statuses.columns) == 0 {
		return fields
	}
	d := differences{}
	t.values.compare(rows, d)
	wrong := d.add(WrongValue, 0).Subjects
	return slices.DeleteFunc(fields, func(f Difference) bool {
		return slices.ContainsFunc(wrong, func(s Subject) bool { return s.Field == f.Field && s.Got == f.Got && s.Want == f.Want })
	})
}
