package recordfile

import (
	"compress/gzip"
	"path/filepath"
	"strings"
	"testing"
)

func gzipped(content string) string {
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(content))
	_ = w.Close()
	return packed.String()
}

// summaryOfFile returns the summary of a file, without its directory.
func summaryOfFile(t *testing.T, name, content string, o Options) string {
	t.Helper()
	dir := writeFolder(t, map[string]string{name: content})
	return strings.ReplaceAll(summary(ReadWith(filepath.Join(dir, name), o)), dir+string(filepath.Separator), "")
}

func TestGzip(t *testing.T) {
	packed := gzipped("a\nb\n")
	for _, c := range []struct{ name, content, want string }{
		{"lines", packed, "1 <> a;2 <> b;"},
		{"two joined files", packed + gzipped("c"), "1 <> a;2 <> b;3 <> c;"},
		{"an incomplete download", packed[:len(packed)-4], "orders: cannot unpack the gzip file: unexpected EOF"},
		{"a tar archive", gzipped(strings.Repeat("\x00", 257) + "ustar"), "orders: the file is a tar archive: want text"},
		{"twice", gzipped(packed), "orders: the file is packed twice: want text"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := summaryOfFile(t, "orders", c.content, Options{}); !strings.HasPrefix(got, c.want) {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestGzipLimit(t *testing.T) {
	packed := []byte(gzipped(strings.Repeat("a", 1000)))
	if content, err := unpack(packed, 1000, nil); err != nil || len(content) != 1000 {
		t.Errorf("at the limit: %d bytes, %v", len(content), err)
	}
	if _, err := unpack(packed, 999, nil); err == nil {
		t.Error("too many bytes are accepted")
	}
}

func TestGzipMemory(t *testing.T) {
	packed := gzipped("a" + strings.Repeat("\n", 1<<20))
	for memory, want := range map[int64]string{
		7 << 20: "1 <> a;",
		4 << 20: "orders: the input has 1 MiB when it is unpacked, and needs at least 6 times that of memory, but there are only 4 MiB: use fewer records",
	} {
		if got := summaryOfFile(t, "orders", packed, Options{Memory: &Memory{Limit: memory}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
