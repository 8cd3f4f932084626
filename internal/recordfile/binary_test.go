package recordfile

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/schema"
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
		{"JSON", "1", "{}\n", "{}", ""},
		{"a message that is packed", "1.bin.gz", gzipped("8\n"), "8\n", "byte for byte"},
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

func TestExtensionDecides(t *testing.T) {
	for _, name := range []string{"1.bin", "1.pb", "1.binpb", "1.BIN"} {
		for _, content := range []string{"\x30\x00", "\x38\x0a", "\x30\x0d", "{}\n", "[1, 2]", "\ufeff1", "\xff\xfe1\x00", "a:b\n", ""} {
			for _, o := range []Options{{}, {KeySeparator: ":"}, {Format: "console"}} {
				f, err := ReadWith(writeFolder(t, map[string]string{name: content}), o)
				if err != nil {
					t.Errorf("%s with %q and %+v: %v", name, content, o, err)
				} else if r := f.Records[0]; r.Value == nil || string(r.Value) != content || r.Key != nil {
					t.Errorf("%s with %q and %+v: got %+v", name, content, o, r)
				}
			}
		}
	}
}

func TestBinaryWithSchema(t *testing.T) {
	for _, c := range []struct{ name, schema, content, want string }{
		{"bare, and also JSON", "bare:long.avsc", "0", "0"},
		{"framed by another registry", "long.avsc", "\x00\x00\x00\x00\x090", "\x00\x00\x00\x00\x010"},
		{"without its framing", "long.avsc", "0", "put bare: before the file"},
	} {
		t.Run(c.name, func(t *testing.T) {
			set, err := schema.Load(schema.Flags{Values: []string{"t=" + c.schema}}, writeFolder(t, map[string]string{"long.avsc": `"long"`}))
			if err != nil {
				t.Fatal(err)
			}
			f, err := ReadWith(writeFolder(t, map[string]string{"1.bin": c.content}), Options{Schemas: set, Topic: "t"})
			if err != nil {
				if !strings.HasSuffix(err.Error(), c.want) {
					t.Error(err)
				}
			} else if got := string(f.Records[0].Value); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
