package logs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/text"
)

// distinctLines returns n lines with different shapes.
func distinctLines(prefix string, n int) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(prefix + strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, fmt.Sprint(i)) + "\n")
	}
	return b.String()
}

func TestLimits(t *testing.T) {
	flood := distinctLines("INFO ", 2*maxOfLevel/entryCost)
	t.Run("new lines without end", func(t *testing.T) {
		if l, _ := logOf(flood); len(l.Entries) > maxOfLevel/entryCost || !l.Full[routine] {
			t.Errorf("%d entries, full: %v", len(l.Entries), l.Full)
		}
		wantLines(t, quoteOf("", fault+flood+"ERROR lost", false), "ERROR lost")
	})
	t.Run("the same without faults", func(t *testing.T) {
		wantLines(t, quoteOf(flood+"INFO late", fault+"INFO late", false), "")
		wantLines(t, quoteOf(flood, fault+"ERROR lost", false), "ERROR lost")
	})
	t.Run("a line without end", func(t *testing.T) {
		l, _ := logOf(strings.Repeat("word ", 10*maxLine) + "\nnext")
		if len(l.Entries) != 2 || len(l.Entries[0].Text) > maxLine+len(cutMark) || !strings.HasSuffix(l.Entries[0].Text, "word ...") {
			t.Errorf("got %.100v", l.Entries)
		}
	})
	t.Run("a trace without end", func(t *testing.T) {
		q := quoteOf("", fault+"Overflow\n"+strings.Repeat("\tat a.B.c(B.java:1)\n", maxEntry)+"Caused by: recursion", false)
		wantLines(t, q, "Overflow\n  at a.B.c(B.java:1)\nCaused by: recursion")
		if size := len(q.Entries[0].Text); size > maxEntry {
			t.Errorf("the entry has %d bytes", size)
		}
	})
	t.Run("many errors", func(t *testing.T) {
		if q := quoteOf("", fault+distinctLines("ERROR ", 100), false); len(q.Lines) != maxLines || len(q.Entries) != maxEntries {
			t.Errorf("%d lines and %d entries", len(q.Lines), len(q.Entries))
		}
	})
}

// TestCutKeepsSecretsHidden moves each secret across the end of a long line.
func TestCutKeepsSecretsHidden(t *testing.T) {
	redactor := text.NewRedactor("ZZ47-ZZ11-ZZ08")
	for _, secret := range []string{"ZZ47-ZZ11-ZZ08", "postgres://app:ZZ4711ZZ@db/shop", `password="ZZ ZZ ZZ"`, "password='ZZ ZZ'", `{"token":"ZZ47-ZZ11-ZZ08"}`} {
		for kept := range len(secret) + 2 {
			l, _ := logOf(strings.Repeat("x", maxLine-kept) + " " + secret + " and more")
			if got := redactor.Redact(l.Entries[0].Text); strings.Contains(got, "Z") {
				t.Errorf("%s after %d bytes: %s", secret, kept, strings.TrimLeft(got, "x"))
			}
		}
	}
}

func BenchmarkStream(b *testing.B) {
	for name, line := range map[string]string{
		"plain":    "2026-03-02 10:15:04,033 INFO [main] com.shop.Billing consumed order o-01 at offset 17\n",
		"JSON":     `{"time":"2026-03-02T10:15:04Z","level":"info","offset":17,"message":"consumed order o-01"}` + "\n",
		"one line": "word ",
	} {
		b.Run(name, func(b *testing.B) {
			var c Collector
			w, chunk := c.Stream("", func() float64 { return 0 }), []byte(strings.Repeat(line, 300))
			b.SetBytes(int64(len(chunk)))
			for b.Loop() {
				w.Write(chunk) // it never fails
			}
		})
	}
}
