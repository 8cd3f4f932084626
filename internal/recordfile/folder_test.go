package recordfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func writeFolder(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// summary returns the line, the key and the value of each record, and then the note. After an error it returns that.
func summary(f *File, err error) string {
	if err != nil {
		return err.Error()
	}
	var s strings.Builder
	for i, r := range f.Records {
		fmt.Fprintf(&s, "%d <%s> %s;", f.Lines[i], r.Key, r.Value)
	}
	return s.String() + f.Note
}

func TestFolder(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name    string
		files   files
		options Options
		want    string
	}{
		{"indented JSON", files{"o-10.json": "\ufeff{\r\n  \"id\": 10\r\n}\r\n", "o-2.json": `{"id": 2}`}, Options{Key: "id"}, `1 <2> {"id": 2};2 <10> {"id":10};`},
		{"hidden files", files{"a": "text\n", ".DS_Store": "\x00", ".git/HEAD": "main"}, Options{}, "1 <> text;"},
		{"keys", files{"a": "ada:{}"}, Options{KeySeparator: ":"}, "1 <ada> {};"},
		{"the note of a file", files{"a": "{}", "b": "[{}]"}, Options{}, "1 <> {};2 <> {};DIR/b: each element of the list is one value"},
		{"a stray file", files{"a": "{}", "notes": "Hi"}, Options{}, "1 <> {};2 <> Hi;DIR/notes: the value is not JSON; each file is sent as a record, also this one"},
		{
			"a README and backups", files{"a": "{}", "a~": "{}", "#a#": "{}", "a.BAK": "{}", "README.md": "# A\n\nB", "readme.json": "[{}]"}, Options{},
			"1 <> {};2 <> {};DIR: skipped #a#, a.BAK, a~ and README.md, because a README, a backup or a system file is no record\nDIR/readme.json: each element of the list is one value",
		},
		{
			"many backups", files{"a": "{}", "1~": "", "2~": "", "3~": "", "4~": "", "5~": "", "6~": "", "7~": ""}, Options{},
			"1 <> {};DIR: skipped 1~, 2~, 3~, 4~, 5~ and 2 more, because a README, a backup or a system file is no record",
		},
		{"only backups", files{"a.bak": "{}"}, Options{}, "1 <> {};"},
		{"gzip", files{"a.json.gz": gzipped("{\n\"id\": 1}\n")}, Options{}, `1 <> {"id":1};`},
		{"an order with items", files{"a": `{"items":[{},{}]}`}, Options{}, `1 <> {"items":[{},{}]};`},
		{"no files", nil, Options{}, "DIR has no files: want one file for each record"},
		{"a subfolder", files{"a": "{}", "old/b": "{}"}, Options{}, "DIR/old is a folder in a folder: want only files; give each folder its own --input"},
		{"an empty file", files{"a": "\n"}, Options{}, "DIR/a has 0 records: want one in each file of a folder, as JSON or as one line"},
		{"two records", files{"a": "{}\n{}"}, Options{}, "DIR/a has 2 records: want one in each file of a folder, as JSON or as one line"},
		{"broken JSON", files{"a": "{\n\"id\": 1\n"}, Options{}, "DIR/a:2: invalid JSON: the text ends too early"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := writeFolder(t, c.files)
			if got := filepath.ToSlash(strings.ReplaceAll(summary(ReadWith(dir, c.options)), dir, "DIR")); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestFolderLimits(t *testing.T) {
	dir := writeFolder(t, map[string]string{"a": "12", "b": "34"})
	names, err := listFolder(dir, 2)
	if err != nil {
		t.Fatal(err)
	}
	if err := checkFiles(dir, names, 4); err != nil {
		t.Error(err)
	}
	if _, err := listFolder(dir, 1); err == nil {
		t.Error("too many files are accepted")
	}
	if checkFiles(dir, names, 3) == nil {
		t.Error("too many bytes are accepted")
	}
}

func TestNaturalOrder(t *testing.T) {
	want := strings.Fields("0 02 2 10 99999999999999999999 100000000000000000000 a.2 a.10 o.json o-1.json o-1-2.json o-1-10.json O-3.json o-10.json")
	got := slices.Clone(want)
	slices.Reverse(got)
	sortNaturally(got)
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
