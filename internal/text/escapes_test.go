package text

import "testing"

func TestStripEscapes(t *testing.T) {
	for in, want := range map[string]string{
		"\x1b[1;31mERROR\x1b[m \x1b[38:5:208mü\x1b(B\x1b[0m\n":      "ERROR ü\n",
		"\x1b[?25l\x1b[2K\x1b[1Aloading\x1b7\x1b8":                  "loading",
		"\x1b]0;title\a\x1b]8;;http://a\x1b\\a link\x1b]8;;\x1b\\.": "a link.",
		"[31m is text\tand\r\nstays":                                "[31m is text\tand\r\nstays",
		"\x1b]never ends\nnext \x1b[3":                              "\x1b]never ends\nnext \x1b[3",
	} {
		if got := StripEscapes(in); got != want {
			t.Errorf("%q became %q, want %q", in, got, want)
		}
	}
}
