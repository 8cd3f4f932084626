package recordfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file tells binary files from text. Valid UTF-8 proves nothing, because a small Protobuf message is valid, and often begins with a line feed.

var (
	binaryExtensions = []string{".bin", ".binpb", ".pb"}
	textExtensions   = []string{".csv", ".json", ".jsonl", ".log", ".ndjson", ".tsv", ".txt", ".xml"}
)

func isControl(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' }

// isNamedBinary reports whether the name of a file makes it one value, whatever its content and the flags are.
func (o Options) isNamedBinary() bool {
	return o.inFolder && slices.Contains(binaryExtensions, o.extension)
}

// isBinary reports whether a file of a folder is one value, byte for byte.
func (o Options) isBinary(data []byte) bool {
	if o.isNamedBinary() {
		return true
	}
	if o.KeySeparator != "" || o.Format != "" || len(data) == 0 || slices.Contains(textExtensions, o.extension) {
		return false
	}
	s, err := text.Normalize(data)
	if err != nil {
		s = string(data)
	}
	if json.Valid([]byte(s)) {
		return false
	}
	return strings.ContainsFunc(s, isControl) && containerOf(data) == ""
}

// binaryFile returns a file whose only value is data.
func (o Options) binaryFile(data []byte) (*File, error) {
	encoded, plain, err := o.encode(readback.Record{Partition: AnyPartition, Value: data})
	if err != nil {
		return nil, err
	}
	return &File{Records: []readback.Record{encoded}, Plain: []readback.Record{plain}, Lines: []int{1}, Note: "each binary file is sent as one value, byte for byte"}, nil
}

// noteOnBinary returns a note if text that is read as lines of values may be binary.
func (o Options) noteOnBinary(s string, first entry) string {
	const remedy = "to send a binary message byte for byte, save it as NAME.bin in a folder, and name that folder as the input"
	const mayBeBinary = "the file may be binary, but each line is sent as a value, without its line end; " + remedy
	switch {
	case slices.Contains(binaryExtensions, o.extension): // a short Protobuf message may also be JSON
		return mayBeBinary
	case slices.Contains(textExtensions, o.extension), json.Valid([]byte(first.text)):
		return ""
	case strings.ContainsFunc(s, isControl):
		return mayBeBinary
	case o.inFolder && first.line > 1:
		return "the line feed at the start of the file is not sent; " + remedy
	}
	return ""
}

// containerOf returns the name of the format if data is an archive or a table, or "".
func containerOf(data []byte) string {
	for _, c := range []struct {
		offset      int
		magic, name string
	}{
		{0, "PK\x03\x04", "a zip archive or a spreadsheet"}, {257, "ustar", "a tar archive"}, {0, gzipMagic, "packed twice"},
		{0, "\x28\xb5\x2f\xfd", "packed with zstd"}, {0, "\xfd7zXZ", "packed with xz"}, {4, "1AY&SY", "packed with bzip2"},
		{0, "Obj\x01", "an Avro container"}, {0, "PAR1", "a Parquet table"},
	} {
		if bytes.HasPrefix(data[min(c.offset, len(data)):], []byte(c.magic)) {
			return c.name
		}
	}
	return ""
}

// explainContainer replaces the error for data that cannot be parsed, if its format is the cause.
func explainContainer(data []byte, err error) error {
	if name := containerOf(data); name != "" {
		return fmt.Errorf("the file is %s: want text with one value in each line, which may be packed with gzip", name)
	}
	return err
}
