package play

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the secrets in the tables of a run. A report may show any of them, as in the name of a row or in the program's log.

// CollectSecrets adds them to those of the Spec.
func CollectSecrets(s *spec.Spec, r *recording.Recording) {
	eachCell(r.Outputs, func(_, column string, value []byte) {
		// A column such as dedup_token may have the ids of the input, by which a report names the records.
		if text.IsSecretField(column, "") && !s.Input.Index.HasWord(string(value)) {
			s.TableSecrets.Add(string(value))
		}
	})
	if r.Survey == nil {
		return
	}
	eachCell(r.Survey.Early, func(sink, column string, value []byte) {
		isKey := slices.ContainsFunc(r.Survey.Tables[sink], func(c compare.Column) bool { return c.Key && c.Name == column })
		if isOriginalSecret(s, column, string(value), isKey) {
			s.TableSecrets.Add(string(value))
		}
	})
}

var (
	// longRun matches a value that is too long for a number such as customer_0001.
	longRun = text.Regexp(`[A-Za-z0-9]{16}`)
	// uuidShape matches a value that is generated, too, but is the usual id of a row.
	uuidShape = text.Regexp(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
)

// isOriginalSecret decides about a value that exists before the input, and so comes from the user's database.
func isOriginalSecret(s *spec.Spec, column, value string, isKey bool) bool {
	if text.IsSecretField(column, value) {
		return true
	}
	if !isKey {
		return false
	}
	isGenerated := longRun().MatchString(value) && text.IsToken(value)
	if text.MayNameSecret(column) { // such as session_id
		return isGenerated || uuidShape().MatchString(value)
	}
	if !isGenerated {
		return false
	}
	// The key of a table of quotas may be an API key, whatever its column is called. If the input has it, it is rather the id of a customer.
	if s.RequestFile != nil {
		return !s.RequestFile.Mentions(value)
	}
	return !s.Input.Index.HasWord(value)
}

func eachCell(outputs compare.Run, visit func(sink, column string, value []byte)) {
	for sink, rows := range outputs {
		for _, row := range rows {
			for _, cell := range row.Headers {
				visit(sink, cell.Key, cell.Value)
			}
		}
	}
}
