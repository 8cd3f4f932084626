package stage

import (
	"strings"
	"testing"
	"time"
)

func TestLogWatch(t *testing.T) {
	var w logWatch
	w.reset()
	long := strings.Repeat("at a.b.c ", 100)
	for _, c := range []struct {
		text  string
		isNew bool
	}{
		{"12:00:01 migrating table orders\n", true},
		{"12:00:09 migrating table ", false},
		{"payments\n", true},
		{"%3|1712.5|FAIL| localhost:9092: connection refused (after 1ms)\n", true},
		{"%3|1713.9|FAIL| localhost:9092: connection refused (after 0ms)\n12:00:11 migrating table orders\n", false},
		{long + "one\n", true},
		{long + "two\n", false},
	} {
		w.lastNew = time.Time{}
		if n, err := w.Write([]byte(c.text)); n != len(c.text) || err != nil || w.lastNew.IsZero() == c.isNew {
			t.Errorf("%.70q: got %d, %v and the time %v; new is %v", c.text, n, err, w.lastNew, c.isNew)
		}
	}
}
