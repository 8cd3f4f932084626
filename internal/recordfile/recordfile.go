// Package recordfile reads records that users give in a file, a folder or a request body.
//
// A file has values or whole records. Its first entry decides:
//
//   - Whole records are JSON objects as GET /records, fencepost records and kcat -J print them: with a partition, an
//     offset, a time and a value, and with no field that a record does not have.
//   - In a JSON list, an object with a value and no other fields than those of a record is a whole record, too,
//     because that is the format of POST /records.
//   - Everything else is a value, and is kept byte for byte. So a line {"key": "a", "value": 1} is a value.
//
// The exports of other tools are whole records only with Options.Format. If the user may have meant the other kind, File.Note says so.
// A file with both kinds is an error.
package recordfile

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// MaxFileSize is the size of the largest file, in bytes. It also limits what a gzip file unpacks to.
	MaxFileSize = 1 << 30
	// MaxRecords is the highest number of records in a file or a body.
	MaxRecords = 5_000_000
	// AnyPartition is the partition of a record for which the input names none.
	AnyPartition = readback.AnyPartition
)

// A File is the content of a file of records.
type File struct {
	// Records are in the order of the file. A record without a time has the zero time. Offsets are 0.
	Records []readback.Record
	// Plain are the same records with JSON in place of what a schema has encoded, as schema.Registry decodes it.
	Plain []readback.Record
	// Lines has the line at which each record begins, from 1. For a folder it has the number of each file.
	Lines []int
	// Names has the file of each record of a folder. It is nil for a file.
	Names []string
	// Whole reports whether the file has whole records, and not only their values. It is false for a folder.
	Whole bool
	// Note is a sentence that the user must see, or "". It says how a file with two possible meanings was read.
	// A folder may have several, one in each line.
	Note string

	size      int64 // in bytes, unpacked
	lacksFlag bool  // the values seem to have keys or to be an export, and Note names the flag for that
}

// Options say how a file is read.
type Options struct {
	// Key is the field of each value that becomes the key of its record, or "". Dots separate the names of nested fields.
	Key string
	// KeySeparator is the text between the key and the value in each line, or "". \t stands for a tab.
	KeySeparator string
	// Format is the tool that has exported the file, or "". See Formats.
	Format string
	// Schemas encodes the keys and values, if it has a schema for Topic.
	Schemas *schema.Set
	Topic   string
	// Memory rejects an input that cannot fit. All its files have the same. It may be nil.
	Memory *Memory

	extension string // of the file, in lower case and without .gz
	inFolder  bool
}

// ReadWith reads the file or the folder at path. Errors about the file, and the note, begin with the path.
func ReadWith(path string, o Options) (*File, error) {
	if err := cmp.Or(CheckFormat(o.Format), o.checkSeparator()); err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return readFolder(path, o)
	}
	return readFile(path, o, MaxFileSize)
}

// readFile reads a file that may have limit bytes when it is unpacked.
func readFile(path string, o Options, limit int64) (*File, error) {
	data, err := o.Memory.readFile(path)
	if err != nil {
		return nil, err
	}
	f, err := parseFile(strings.ToLower(path), data, o, limit)
	if at := (*text.Error)(nil); errors.As(err, &at) {
		return nil, fmt.Errorf("%s:%d: %s", path, at.Line, at.Problem)
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if f.Note != "" {
		f.Note = path + ": " + f.Note
	}
	return f, nil
}

func parseFile(name string, data []byte, o Options, limit int64) (f *File, err error) {
	o.extension = filepath.Ext(strings.TrimSuffix(name, ".gz"))
	if !o.isNamedBinary() || strings.HasSuffix(name, ".gz") { // the consumer of a binary message may expect gzip
		if data, err = unpack(data, limit, o.Memory); err != nil {
			return nil, err
		}
	}
	if o.inFolder && o.isBinary(data) {
		f, err = o.binaryFile(data)
	} else {
		f, err = Parse(data, o)
	}
	if err != nil {
		return nil, explainContainer(data, err)
	}
	f.size = int64(len(data))
	return f, nil
}

// Parse parses the content of a file. A file without records is no error.
func Parse(data []byte, o Options) (*File, error) {
	s, err := text.Normalize(data)
	if err != nil {
		return nil, err
	}
	f := new(File)
	entries, read, err := f.split(s, o)
	if err != nil {
		return nil, err
	}
	comment := noteOnComment(entries)
	if comment != "" { // any other note may come from taking the comment for a record
		f.Note = comment
	}
	if err := o.Memory.reserve(0, len(entries)); err != nil {
		return nil, err
	}
	f.Records, f.Lines = make([]readback.Record, len(entries)), make([]int, len(entries))
	if f.Plain = f.Records; o.Schemas.Has(o.Topic, false) || o.Schemas.Has(o.Topic, true) {
		f.Plain = make([]readback.Record, len(entries))
	}
	if near := text.Suggest(o.Topic, o.Schemas.Topics()); near != "" && near != o.Topic && f.Note == "" {
		f.Note = fmt.Sprintf("the records are not encoded, because the schema is for topic %q, and they are for %q", near, o.Topic)
	}
	for i, e := range entries {
		r, err := read(e)
		if err == nil && o.Format != "" {
			err = f.checkReplaced(r, e.line)
		}
		if err == nil {
			f.Records[i], f.Plain[i], err = o.encode(r)
		}
		if err != nil && (f.lacksFlag || comment != "") {
			err = fmt.Errorf("%w; %s", err, f.Note)
		}
		if err != nil {
			return nil, e.wrap(err)
		}
		f.Lines[i] = e.line
	}
	f.noteInnerRecord()
	return f, nil
}

// split returns the entries of a file and the function that reads one, and sets Whole and Note.
func (f *File) split(s string, o Options) (entries []entry, read func(entry) (readback.Record, error), err error) {
	if o.KeySeparator != "" {
		entries, read, err = f.splitKeyed(s, o.KeySeparator)
		f.Note = cmp.Or(f.Note, o.noteOnHeader(entries))
		return entries, read, err
	}
	f.Whole = o.Format != ""
	if o.Format == formatConsole {
		return splitConsole(s)
	}
	entries, isList, err := splitFile(s)
	if err != nil || len(entries) == 0 {
		return nil, nil, err
	}
	if o.Format == formatRedpandaConsole {
		return entries, o.redpandaRecord, nil
	}
	if f.Whole {
		if isOfRedpandaConsole(entries[0].text) {
			f.Note = noteOnRedpandaPayloads
		}
		return entries, entry.exportedRecord, nil
	}
	if f.Whole, f.Note = classify(entries[0].text, isList); f.Whole {
		return entries, entry.recordOfFile, nil
	}
	if note := cmp.Or(noteOnExport(entries[0].text), noteOnKeys(entries[0].text)); note != "" {
		f.Note, f.lacksFlag = note, true
	} else if f.Note == "" {
		f.Note = o.noteOnMisreading(s, entries)
	}
	return entries, entry.value, nil
}

// encode gives a record its key, and returns it as it is sent and as JSON.
func (o Options) encode(r readback.Record) (encoded, plain readback.Record, err error) {
	encoded, plain = r, r
	if o.isNamedBinary() {
		encoded.Value, plain.Value, err = o.Schemas.EncodeBinary(o.Topic, r.Value)
	} else {
		encoded.Value, plain.Value, err = o.Schemas.Encode(o.Topic, false, r.Value)
	}
	if err != nil {
		return encoded, plain, err
	}
	if o.Key != "" {
		// The plain value has defaults and no tags of unions. The given one may spell the name as Protobuf's JSON does.
		if r.Key, err = fieldOf(plain.Value, o.Key); err != nil {
			r.Key, err = fieldOf(r.Value, o.Key)
		}
	}
	if err == nil {
		encoded.Key, plain.Key, err = o.Schemas.Encode(o.Topic, true, r.Key)
	}
	return encoded, plain, err
}

// ParseBody parses whole records: a JSON list of them, or one after the other. Each field may be missing.
func ParseBody(data []byte) ([]readback.Record, error) {
	s, err := text.Normalize(data)
	if err != nil {
		return nil, err
	}
	entries, _, err := splitJSON(s)
	if err != nil {
		return nil, err
	}
	records := make([]readback.Record, len(entries))
	for i, e := range entries {
		if records[i], err = e.record(); err != nil {
			return nil, e.wrap(fmt.Errorf("record %d: %w", i+1, err))
		}
	}
	return records, nil
}

// classify reports whether the first entry of a file is a whole record, and returns the note of the file.
func classify(first string, isList bool) (whole bool, note string) {
	switch shape := shapeOf(first); {
	case shape == printedRecord:
		return true, ""
	case isList && shape == shortRecord:
		return true, `the list has whole records, so only their field "value" is sent as the value; to send each object as a value, write one in each line`
	case isList:
		return false, "each element of the list is one value"
	case shape == shortRecord:
		return false, `each JSON object is sent as a value, with all its fields; for whole records with keys and headers, put them in a list: [{"key": "o-1", "value": "an order"}]`
	case shape == recordWithMore:
		return false, "each JSON object is sent as a value, with all its fields, because it has fields that a whole record does not have"
	}
	return false, ""
}

// recordOfFile is stricter than record, so that a value among whole records does not become an empty record.
func (e entry) recordOfFile() (readback.Record, error) {
	f, err := decodeFields(e.text)
	if err == nil && f.Value == nil && f.Payload == nil {
		err = errors.New(`no field "value"`)
	}
	if err != nil {
		return readback.Record{}, fmt.Errorf("%w; the file begins with a whole record, so all must be", err)
	}
	return f.record(e.text)
}

func (e entry) value() (readback.Record, error) {
	if err := text.Check(e.text); err != nil {
		return readback.Record{}, err
	}
	if mayBePrinted(e.text) && shapeOf(e.text) == printedRecord {
		return readback.Record{}, errors.New("a whole record, but the file begins with a value: want one kind in a file")
	}
	return readback.Record{Partition: AnyPartition, Value: oneLine([]byte(e.text))}, nil
}
