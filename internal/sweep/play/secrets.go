package play

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the secrets in the tables of a run. A report may show any of them, as in the name of a row or in the program's log.

// CollectSecrets adds them to those of the Spec, and the names that must not be hidden.
func CollectSecrets(s *spec.Spec, r *recording.Recording) {
	r = r.WithUnnamed(nil)
	for _, name := range namesIn(s, r) {
		s.FoundSecrets.AddNames(name, naming.PlainName(name, r.Name))
	}
	eachCell(r.Outputs, func(_, column string, value []byte) {
		// A column such as dedup_token may have the ids of the input, by which a report names the records.
		if text.IsSecretField(column, "") && !s.Input.Index.HasWord(string(value)) {
			s.FoundSecrets.Add(string(value))
		}
	})
	if r.Survey == nil {
		return
	}
	eachCell(r.Survey.Early, func(sink, column string, value []byte) {
		isKey := slices.ContainsFunc(r.Survey.Tables[sink], func(c compare.Column) bool { return c.Key && c.Name == column })
		if isOriginalSecret(s, column, string(value), isKey) {
			s.FoundSecrets.Add(string(value))
		} else if isKey {
			collectFromKey(s, string(value))
		}
	})
	for _, server := range s.Servers {
		for _, key := range server.OriginalKeys() { // a note or the program's log may also show a key that is not compared
			collectFromKey(s, key)
		}
	}
}

// namesIn returns the topics, groups and tables of a run.
func namesIn(s *spec.Spec, r *recording.Recording) (names []string) {
	t := &r.Trace
	names = slices.Concat(slices.Collect(maps.Keys(t.Topics)), slices.Collect(maps.Keys(t.Unknown)), slices.Collect(maps.Keys(t.Groups)), slices.Collect(maps.Keys(t.Joins)))
	for _, commit := range t.Commits {
		names = append(names, commit.Group)
	}
	if r.Survey == nil {
		return names
	}
	hasRedis := slices.ContainsFunc(s.DependencySpecs, dependency.Spec.IsRedis)
	for sink, columns := range r.Survey.Tables {
		_, table := compare.SplitSink(sink)
		// The table of some keys of Redis is named after them, and so may have a token, as with quota:TOKEN:today.
		mayBeOfKeys := hasRedis && slices.ContainsFunc(columns, func(c compare.Column) bool { return c.Name == "key" })
		if !mayBeOfKeys || onlyWords().MatchString(table) {
			names = append(names, table)
		}
	}
	return slices.Concat(names, r.Survey.Unused)
}

var onlyWords = text.Regexp(`^[a-z_.-]+$`)

// keyPart matches the parts of quota:TOKEN and of quota{TOKEN}.
var keyPart = text.Regexp(`[\w+/=.~%|-]+`)

// collectFromKey adds the secret parts of a key. The part before each is like the name of its column, as in session:UUID.
func collectFromKey(s *spec.Spec, key string) {
	label := ""
	for _, part := range keyPart().FindAllString(key, -1) {
		if isSecretPart(label, part) && !isInInput(s, part) {
			s.FoundSecrets.Add(part)
		}
		label = part
	}
}

func isSecretPart(label, part string) bool {
	if label == "" && !strings.ContainsFunc(part, unicode.IsDigit) {
		return false // a long prefix, such as customerPreferencesByAccount
	}
	if text.IsUUID(part) {
		return text.MayNameSecret(label) || text.IsSecretField(label, part)
	}
	return text.IsGenerated(part)
}

// isOriginalSecret decides about a value that exists before the input, and so comes from the user's database.
func isOriginalSecret(s *spec.Spec, column, value string, isKey bool) bool {
	if text.IsSecretField(column, value) {
		return true
	}
	if !isKey {
		return false
	}
	if text.MayNameSecret(column) { // such as session_id
		return text.IsGenerated(value) || text.IsUUID(value)
	}
	// The key of a table of quotas may be an API key, whatever its column is called. If the input has it, it is rather the id of a customer.
	return text.IsGenerated(value) && !isInInput(s, value)
}

func isInInput(s *spec.Spec, value string) bool {
	if s.RequestFile != nil {
		return s.RequestFile.Mentions(value)
	}
	return s.Input.Index.HasWord(value)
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
