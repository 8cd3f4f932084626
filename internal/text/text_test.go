package text

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func toUTF16(s string, order binary.AppendByteOrder) string {
	var data []byte
	for _, u := range utf16.Encode([]rune(s)) {
		data = order.AppendUint16(data, u)
	}
	return string(data)
}

func TestDecode(t *testing.T) {
	const want = "client: Müller\n\ntopic: 注文 🙂 \ufffd\n"
	for _, end := range []string{"\n", "\r\n", "\r"} {
		for _, mark := range []string{"", "\ufeff"} {
			s := mark + strings.ReplaceAll(want, "\n", end)
			for _, data := range []string{s, toUTF16("\ufeff"+s, binary.LittleEndian), toUTF16("\ufeff"+s, binary.BigEndian)} {
				if got, err := Decode([]byte(data)); got != want || err != nil {
					t.Errorf("%q: got %q, %v", data, got, err)
				}
			}
		}
	}
	for data, want := range map[string]string{"": "", "a": "a", "\xff\xfe": "", "\ufeffa\r\n\ufeffb": "a\nb"} {
		if got, err := Decode([]byte(data)); got != want || err != nil {
			t.Errorf("%q: got %q, %v", data, got, err)
		}
	}
}

func TestDecodeErrors(t *testing.T) {
	start := toUTF16("\ufeffa\r\n", binary.LittleEndian)
	for data, want := range map[string]string{
		"a\rb\r\nM\xfcller":        "line 3: the text is not UTF-8",
		"order\n\xe6\xb3":          "line 2: the text is not UTF-8",
		"order\nan\x00other":       "line 2: a NUL byte",
		"\xff\xfe\x00\x00a\x00":    "line 1: the text looks like UTF-32",
		"\x00\x00\xfe\xff":         "line 1: the text looks like UTF-32",
		"a\x00\n\x00":              "line 1: the text looks like UTF-32, or like UTF-16 without a byte order mark",
		"\x00a\x00\n":              "line 1: the text looks like UTF-32, or like UTF-16 without a byte order mark",
		"\ufeffa\nM\xfcller":       "line 2: the text is not UTF-8",
		start + "b":                "line 2: the text begins as UTF-16",
		start + "\x3d\xd8":         "line 2: the text begins as UTF-16",
		start + "\x3d\xd8b\x00":    "line 2: the text begins as UTF-16",
		start + "\x42\xde\x3d\xd8": "line 2: the text begins as UTF-16",
	} {
		if _, err := Decode([]byte(data)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", data, err, want)
		}
	}
}

func TestLatin1(t *testing.T) {
	s, err := Normalize([]byte("M\xfcller\r\n"))
	if got := FromLatin1(s); got != "Müller\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestReadFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "orders")
	if _, err := ReadFile(path, 5); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v for a missing file", err)
	}
	if err := os.WriteFile(path, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	if data, err := ReadFile(path, 5); string(data) != "12345" || err != nil {
		t.Errorf("got %q, %v", data, err)
	}
	if _, err := ReadFile(path, 4); err == nil || err.Error() != path+": the file has more than 4 bytes" {
		t.Errorf("got %v", err)
	}
}

func TestPrintable(t *testing.T) {
	for s, want := range map[string]string{
		`Müller "注文" C:\dir 🙂`:        `Müller "注文" C:\dir 🙂`,
		"a\x1b[2Jb\r\nexactly once\t": `a\x1b[2Jb\r\nexactly once\t`,
		"\u202eabc\u009b\x7f\u00a0":   `\u202eabc\u009b\x7f\u00a0`,
		"\xff\ufffd":                  `\xff` + "\ufffd",
	} {
		if got := Printable(s); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := PrintableLines("a\r\n\tb\x1b\r"); got != "a\n\tb\\x1b\\r" {
		t.Errorf("got %q", got)
	}
}

func TestPrintableJSON(t *testing.T) {
	const s = "ü\x1b\x7f\u009b\u202e\U000e0041🙂"
	var out bytes.Buffer
	var back string
	if err := errors.Join(json.NewEncoder(JSONWriter{&out}).Encode(s), json.Unmarshal(out.Bytes(), &back)); err != nil || back != s {
		t.Errorf("read back as %q, %v", back, err)
	}
	if want := `"ü\u001b\u007f\u009b\u202e\udb40\udc41🙂"` + "\n"; out.String() != want {
		t.Errorf("got %s, want %s", &out, want)
	}
}

func FuzzText(f *testing.F) {
	for _, seed := range []string{"a\r\nb", "\xff\xfea\x00", "\x00a\x00b", "\xfc\x1b\u202e"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data string) {
		s, err := Decode([]byte(data))
		if at := new(Error); err != nil && (!errors.As(err, &at) || at.Line < 1) {
			t.Errorf("the error has no line: %v", err)
		}
		if !utf8.ValidString(s) || strings.ContainsAny(s, "\r\x00") {
			t.Errorf("decoded to %q", s)
		}
		p := Printable(data)
		if !utf8.ValidString(p) || strings.ContainsFunc(p, func(r rune) bool { return !strconv.IsPrint(r) }) || Printable(p) != p {
			t.Errorf("printed as %q", p)
		}
	})
}
