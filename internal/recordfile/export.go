package recordfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
)

// The tools whose exports are read as whole records.
const (
	formatRPK             = "rpk"
	formatKafkaUI         = "kafka-ui"
	formatConsole         = "console"
	formatRedpandaConsole = "redpanda-console"
	formatControlCenter   = "control-center"
)

// Formats are the values of Options.Format, apart from "".
var Formats = []string{formatRPK, formatKafkaUI, formatRedpandaConsole, formatControlCenter, formatConsole}

// FormatUsage is the help text of --input-format.
const FormatUsage = "`TOOL`: read an export of rpk, kafka-ui, redpanda-console, control-center or console"

// exported has the fields of the JSON of rpk, Kafka UI and Control Center, which differ in their case. Others are ignored.
type exported struct {
	Partition *int32
	Offset    *int64
	Timestamp json.RawMessage
	Key       json.RawMessage
	Value     json.RawMessage // rpk leaves out an empty one
	Headers   json.RawMessage
	ValueSize json.RawMessage `json:"value_size"` // rpk prints it in place of the value
}

// exportedRecord reads a record of rpk, Kafka UI or Control Center.
func (e entry) exportedRecord() (readback.Record, error) {
	var x exported
	err := json.Unmarshal([]byte(e.text), &x)
	switch wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); {
	case ok && wrongType.Field != "":
		return readback.Record{}, fmt.Errorf("unexpected %s in %q: want a whole number", wrongType.Value, strings.ToLower(wrongType.Field))
	case !ok && err != nil:
		return readback.Record{}, fmt.Errorf("invalid JSON: %w", err)
	case x.Value == nil && x.ValueSize != nil:
		return readback.Record{}, errors.New("the export has only the size of the value: run rpk without --meta-only")
	case x.Value == nil && (x.Partition == nil || x.Offset == nil):
		return readback.Record{}, errors.New("not an exported record: want a JSON object with a value, or with a partition and an offset")
	}
	f := fields{Partition: x.Partition, Key: x.Key, Value: x.Value, Headers: x.Headers}
	if millis, err := strconv.ParseInt(strings.Trim(string(x.Timestamp), `"`), 10, 64); err == nil {
		f.Millis = &millis
	} else {
		f.Time = x.Timestamp
	}
	return f.record(e.text)
}

// splitConsole is split for the output of kafka-console-consumer.
func splitConsole(s string) (entries []entry, read func(entry) (readback.Record, error), err error) {
	entries, err = splitLines(s)
	// The first of two columns, such as type:paid, may be a key or headers. Only a record without headers shows which.
	hasHeaders := slices.ContainsFunc(entries, func(e entry) bool {
		columns := e.consoleColumns(new(readback.Record))
		return len(columns) > 1 && columns[0] == noHeaders
	})
	read = func(e entry) (readback.Record, error) { return e.consoleRecord(hasHeaders) }
	return slices.DeleteFunc(entries, isConsoleSummary), read, err
}

// consoleColumns returns the columns without a label, and stores the others in r.
func (e entry) consoleColumns(r *readback.Record) []string {
	parts := strings.Split(e.text, "\t")
	for len(parts) > 1 && readLabel(parts[0], r) {
		parts = parts[1:]
	}
	return parts
}

// consoleRecord reads a line of kafka-console-consumer. Tabs separate what its print.* properties select, in this order:
// time, partition, offset, delivery count, epoch, headers, key and value. The first five have labels.
func (e entry) consoleRecord(hasHeaders bool) (r readback.Record, err error) {
	if err := text.Check(e.text); err != nil {
		return r, err
	}
	r.Partition = AnyPartition
	parts := e.consoleColumns(&r)
	if len(parts) > 2 || len(parts) == 2 && hasHeaders {
		var ok bool
		if r.Headers, ok = consoleHeaders(parts[0]); ok {
			parts = parts[1:]
		}
	}
	if len(parts) > 1 {
		r.Key, parts = consoleBytes(parts[0]), parts[1:]
	}
	r.Value = consoleBytes(strings.Join(parts, "\t"))
	return r, nil
}

// readLabel reports whether a part of a line is a label with a number, and stores the time or the partition.
func readLabel(part string, r *readback.Record) bool {
	label, digits, _ := strings.Cut(part, ":")
	n, err := strconv.ParseInt(digits, 10, 64)
	switch {
	case part == "NO_TIMESTAMP" || digits == "NOT_PRESENT":
	case err != nil:
		return false
	case label == "CreateTime" || label == "LogAppendTime":
		if t := time.UnixMilli(n); n >= 0 && t.Year() <= 9999 {
			r.Timestamp = t
		}
	case label == "Partition" && n >= 0 && n == int64(int32(n)):
		r.Partition = int32(n)
	default:
		return label == "Offset" || label == "Delivery" || label == "Epoch"
	}
	return true
}

const noHeaders = "NO_HEADERS"

// consoleHeaders parses name:value,name:value. A part without a colon belongs to the value before it.
func consoleHeaders(part string) (headers []readback.Header, ok bool) {
	if part == noHeaders {
		return nil, true
	}
	for header := range strings.SplitSeq(part, ",") {
		name, value, found := strings.Cut(header, ":")
		switch {
		case found:
			headers = append(headers, readback.Header{Key: name, Value: consoleBytes(value)})
		case headers == nil:
			return nil, false
		default:
			last := &headers[len(headers)-1]
			last.Value = append(last.Value, ","+header...)
		}
	}
	return headers, true
}

func consoleBytes(s string) []byte {
	if s == "null" {
		return nil
	}
	return []byte(s)
}

// isConsoleSummary reports whether a line is the one that the console consumer prints at its end.
func isConsoleSummary(e entry) bool {
	return strings.HasPrefix(e.text, "Processed a total of ") && strings.HasSuffix(e.text, " messages")
}

// noteOnExport returns a note if the first entry of a file of values looks like the export of a tool.
func noteOnExport(first string) string {
	var names map[string]json.RawMessage
	_ = json.Unmarshal([]byte(first), &names)
	has := func(a, b, c string) bool { return names[a] != nil && names[b] != nil && names[c] != nil }
	before, _, hasTab := strings.Cut(first, "\t")
	last := first[strings.LastIndex(first, "\t")+1:]
	var tool, format string
	switch {
	case isOfRedpandaConsole(first):
		tool, format = "Redpanda Console", formatRedpandaConsole
	case has("partition", "offset", "timestampType"):
		tool, format = "Control Center", formatControlCenter
	case has("partition", "offset", "timestamp"):
		tool, format = "rpk", formatRPK
	case has("Partition", "Offset", "Timestamp"):
		tool, format = "Kafka UI", formatKafkaUI
	case hasTab && !json.Valid([]byte(first)) && (readLabel(before, new(readback.Record)) || strings.HasPrefix(last, "{") && json.Valid([]byte(last))):
		tool, format = "kafka-console-consumer", formatConsole
	default:
		return ""
	}
	return fmt.Sprintf("this looks like an export of %s, but each entry is sent as a value; for whole records with their keys, add --input-format %s", tool, format)
}

// CheckFormat returns an error unless format is "" or one of Formats.
func CheckFormat(format string) error {
	if format == "" || slices.Contains(Formats, format) {
		return nil
	}
	return fmt.Errorf("invalid --input-format %q: want %s", format, text.JoinOr(Formats))
}
