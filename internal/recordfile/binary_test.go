package recordfile

import (
	"strings"
	"testing"
)

func TestBinaryInFolder(t *testing.T) {
	const id = "0b0e7a52-3c1f-4b6e-9d55-1f2a3b4c5d6e" // its length is a dollar sign
	for _, c := range []struct{ name, file, content, want, note string }{
		{"Protobuf", "1", "\n\x04o-01\x10\r", "\n\x04o-01\x10\r", "byte for byte"},
		{"not UTF-8", "1.dat", "\x08\x96\x01\n", "\x08\x96\x01\n", "byte for byte"},
		{"like UTF-16", "1", "\x08\x00\x10\x00", "\x08\x00\x10\x00", "byte for byte"},
		{"only the name tells", "1.bin", "\n$" + id, "\n$" + id, "byte for byte"},
		{"nothing tells", "1", "\n$" + id, "$" + id, "the line feed at the start of the file is not sent"},
		{"a message that is gzip", "1.bin", gzipped("a"), gzipped("a"), "byte for byte"},
		{"JSON", "1.bin", "{}\n", "{}", ""},
		{"text with control characters", "1.txt", "8=FIX\x01\n", "8=FIX\x01", ""},
		{"UTF-16", "1", "\xff\xfea\x00\n\x00", "a", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, err := ReadWith(writeFolder(t, map[string]string{c.file: c.content}), Options{})
			if err != nil {
				t.Fatal(err)
			}
			if got := string(f.Records[0].Value); got != c.want || !strings.Contains(f.Note, c.note) || (f.Note == "") != (c.note == "") {
				t.Errorf("got %q with the note %q", got, f.Note)
			}
		})
	}
	t.Run("an archive", func(t *testing.T) {
		if got := summary(ReadWith(writeFolder(t, map[string]string{"a.zip": "PK\x03\x04\x00"}), Options{})); !strings.Contains(got, "is a zip archive") {
			t.Errorf("got %q", got)
		}
	})
}
