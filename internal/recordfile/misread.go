package recordfile

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the notes for files of values that were probably meant differently. Each may also be meant as it is read, so none is an error.

// noteOnMisreading returns the first note that applies, or "". There is at least one entry.
func (o Options) noteOnMisreading(s string, entries []entry) string {
	return cmp.Or(
		o.noteOnBinary(s, entries[0]), o.noteOnWrappedList(entries), noteOnNearJSON(entries[0]),
		o.noteOnHeader(entries), o.noteOnDocument(entries), noteOnBrokenJSON(entries),
	)
}

// noteOnComment returns a note for a line such as "# refunds" among lines that end with a JSON object.
// In other text, such a line may well be a value, as the color #ff0000 is.
func noteOnComment(entries []entry) string {
	isComment := func(e entry) bool { return strings.HasPrefix(strings.TrimSpace(e.text), "#") }
	isJSON := func(e entry) bool { return !isComment(e) && strings.HasSuffix(strings.TrimSpace(e.text), "}") }
	first := slices.IndexFunc(entries, isComment)
	if first < 0 || !slices.ContainsFunc(entries, isJSON) {
		return ""
	}
	return fmt.Sprintf("line %d looks like a comment, but is read as a record; remove such lines with grep -v '^[[:space:]]*#'", entries[first].line)
}

// noteOnWrappedList returns a note for a value that holds the records, as the response of an API does.
func (o Options) noteOnWrappedList(entries []entry) string {
	first := []byte(entries[0].text)
	if o.fitsSchema(first) {
		return "" // the list is a part of the message, and its elements would not fit
	}
	isAll := len(entries) == 1 && !o.inFolder // otherwise a list is usually a part of an event, such as the items of an order
	var list []json.RawMessage
	if isAll && json.Unmarshal(first, &list) == nil && len(list) > 1 {
		return "the whole list is sent as one value; for one record for each element, convert the file with jq -cr '.[]'"
	}
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(first, &fields)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var objects []struct{}
		if json.Unmarshal(fields[name], &objects) != nil || len(objects) == 0 {
			continue
		}
		if strings.EqualFold(name, "records") || isAll && (len(objects) > 1 || len(fields) == 1) {
			return fmt.Sprintf("the object with the list %.*q is sent as one value", maxFieldName, name) + adviceOnList(name)
		}
	}
	return ""
}

func (o Options) fitsSchema(value []byte) bool {
	if !o.Schemas.Has(o.Topic, false) {
		return false
	}
	_, _, err := o.Schemas.Encode(o.Topic, false, value)
	return err == nil
}

// maxFieldName is the length of the longest name of a field that a note prints.
const maxFieldName = 100

// adviceOnList returns the end of a note, with the command that prints the elements of a field.
// That command needs jq 1.7, because jq 1.6 rounds numbers above 2^53, such as long ids.
func adviceOnList(name string) string {
	if len(name) > maxFieldName {
		return ""
	}
	quoted, _ := json.Marshal(name)
	return "; for one record for each element, convert the file with jq -c " + text.ShellWord(text.Printable(".["+string(quoted)+"][]"))
}

// noteOnNearJSON returns a note for a line that only resembles a JSON object.
func noteOnNearJSON(e entry) string {
	line := strings.TrimSpace(e.text)
	isObject := func(s string) bool { return strings.HasPrefix(s, "{") && json.Valid([]byte(s)) }
	var unquoted string
	switch {
	case isObject(line):
		return ""
	case isObject(strings.TrimSuffix(line, ",")):
		return fmt.Sprintf("line %d is not JSON, because it ends with a comma, which is sent too; remove such commas with sed 's/,[[:space:]]*$//'", e.line)
	case json.Unmarshal([]byte(line), &unquoted) == nil && isObject(unquoted):
		return fmt.Sprintf("line %d is JSON in a string, and is sent with its quotes and backslashes; to send the JSON itself, convert the file with jq -c fromjson", e.line)
	case strings.HasPrefix(line, "{"): // such as an object that Python or Node has printed
		return fmt.Sprintf("line %d is not JSON; each line is sent as a value, also this one", e.line)
	}
	return ""
}

var columnName = text.Regexp(`^[\pL_][\pL\pN_ .()/-]*$`)

// noteOnHeader returns a note if the first line seems to name the columns of the second.
func (o Options) noteOnHeader(entries []entry) string {
	if len(entries) < 2 {
		return ""
	}
	isTable := o.extension == ".csv" || o.extension == ".tsv"
	for _, separator := range ",;\t|" {
		names, values := columnsOf(entries[0].text, separator), columnsOf(entries[1].text, separator)
		hasColumns := len(names) == len(values) && (len(names) > 1 || len(names) == 1 && isTable)
		if hasColumns && isHeader(names, values, isTable) {
			return fmt.Sprintf("line %d looks like the header of a CSV file, but is sent as a record; remove it with tail -n +%d, "+
				"or convert the rows to JSON with mlr --icsv --ojsonl cat", entries[0].line, entries[0].line+1)
		}
	}
	return ""
}

func columnsOf(line string, separator rune) []string {
	r := csv.NewReader(strings.NewReader(line))
	r.Comma = separator
	columns, _ := r.Read()
	return columns
}

// isHeader goes by digits, which values have more often than names. Without any, only the name of the file tells.
func isHeader(names, values []string, isTable bool) bool {
	hasDigit := func(s string) bool { return strings.ContainsAny(s, "0123456789") }
	differs := false
	for i, name := range names {
		if !columnName().MatchString(strings.TrimSpace(name)) {
			return false
		}
		differs = differs || !hasDigit(name) && hasDigit(values[i])
	}
	return differs || isTable && !slices.ContainsFunc(names, hasDigit)
}

// openingTag matches a line of XML that leaves its element open, or is only the declaration.
var openingTag = text.Regexp(`^<[^<>]*[^/<>]>$`)

// noteOnDocument returns a note for lines that belong together.
func (o Options) noteOnDocument(entries []entry) string {
	const remedy = ", but each of its lines is sent as a value; write each record in one line"
	first := strings.TrimSpace(entries[0].text)
	switch {
	case len(entries) < 2:
		return ""
	case strings.HasPrefix(first, "version https://git-lfs."):
		return "this is a pointer of Git LFS, and its lines are sent as values; get the file itself with git lfs pull"
	case openingTag().MatchString(first):
		return "this looks like XML or HTML" + remedy
	case first == "---", (o.extension == ".yaml" || o.extension == ".yml") && !json.Valid([]byte(first)):
		return "this looks like YAML" + remedy + ", as yq -o json -I 0 '.[]' does for a list"
	}
	return ""
}

// noteOnBrokenJSON returns a note for JSON with other lines in it. They may be broken on purpose, to test a consumer,
// or be a comment that keeps a list from being recognized.
func noteOnBrokenJSON(entries []entry) string {
	hasJSON, first := false, 0
	for _, e := range entries {
		line := strings.TrimSpace(e.text)
		valid := json.Valid([]byte(line))
		hasJSON = hasJSON || line == "{" || line == "[" || valid && line[0] == '{'
		if !valid && first == 0 {
			first = e.line
		}
		if hasJSON && first > 0 {
			return fmt.Sprintf("line %d is not JSON; each line is sent as a value, also this one", first)
		}
	}
	return ""
}
