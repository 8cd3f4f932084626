package text

import (
	"strings"
	"testing"
)

func TestJSONError(t *testing.T) {
	for s, want := range map[string]string{
		"[\n{\"a\":1},\n{\"a\":\nx}]": "line 4: invalid character 'x'",
		"[\n1\n2]":                    "line 3: invalid character '2'",
		"[\"a\n\"]":                   `line 1: invalid character '\n'`,
		"{}\n\nx":                     "line 3: invalid character 'x'",
		"[\n{“a”:1}]":                 "line 2: invalid character '“' looking for beginning of object key string",
		"[\n🙂]":                       "line 2: invalid character '🙂' looking for beginning of value",
		"[\"ü\",\u00a0\n1]":           `line 1: invalid character '\u00a0' looking for beginning of value`,
		"[\n\ufffd]":                  "line 2: invalid character '\ufffd' looking for beginning of value",
		"[\n\xfc]":                    "line 2: the text is not UTF-8",
		"[\n\x93a\x94]":               "line 2: the text is not UTF-8",
		"[\n1,\n\n":                   "line 2: the text ends too early",
		"[\n\"ü":                      "line 2: the text ends too early",
		"":                            "line 1: the text ends too early",
	} {
		if err := JSONError(s, 0); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", s, err, want)
		}
	}
	if err := JSONError("{}\n[1]\n", 2); err != nil {
		t.Errorf("a second value: %v", err)
	}
	if err := JSONError("{}\n[\n“]", 2); err == nil || err.Error() != "line 3: invalid character '“' looking for beginning of value" {
		t.Errorf("a mistake in a second value: got %v", err)
	}
}
