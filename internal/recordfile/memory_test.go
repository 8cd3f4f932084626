package recordfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestMemory(t *testing.T) {
	large := strings.Repeat("a", 1<<20)
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a file that fits":          {map[string]string{"a": large}, "<nil>"},
		"a file without gzip":       {map[string]string{"a": large + large}, "the input has 2 MiB"},
		"files that only fit alone": {map[string]string{"a": gzipped(large), "b": gzipped(large)}, "the input has 2 MiB"},
		"many short records":        {map[string]string{"a": strings.Repeat("a\n", 10_000)}, "10000 records, and needs at least 9 MiB of memory, but there are only 7 MiB"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := ReadWith(writeFolder(t, c.files), Options{Memory: &Memory{Limit: 7 << 20}})
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
