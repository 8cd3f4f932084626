package scenario

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
)

func asUTF16(s string) string {
	var data []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
		data = append(data, byte(u), byte(u>>8))
	}
	return string(data)
}

func TestAsEditorsSaveIt(t *testing.T) {
	const file = "# für später\nseed: 1\nfaults:\n  - drop after produce client=büro\n  - >\n    drop after fetch\n    topic=a\n"
	want, err := Parse("", []byte(file))
	if err != nil || len(want.Faults) != 2 {
		t.Fatal(want, err)
	}
	crlf := strings.ReplaceAll(file, "\n", "\r\n")
	for _, saved := range []string{
		crlf, strings.ReplaceAll(file, "\n", "\r"), "\ufeff" + file, asUTF16(crlf),
		"# f\xfcr sp\xe4ter\n" + strings.Replace(file, "seed: 1", "seed: 1 # \xff\x00", 1),
	} {
		if got, err := Parse("", []byte(saved)); err != nil || !cmp.Equal(want, got) {
			t.Errorf("%q: got %+v, %v", saved, got, err)
		}
	}
}

func TestColonsWithinBraces(t *testing.T) {
	want, err := Parse("", []byte("seed: 1\ntopics: [app:5, 2024:2, {name: a}, b]\nidentity: app:key\nfaults: [drop after produce client=a:b:c]"))
	if err != nil {
		t.Fatal(err)
	}
	got, err := Parse("", []byte("{seed:1, topics: [app:5, 2024:2, name:a, {name:b}], identity: app:key, faults: [drop after produce client=a:b:c]}"))
	if err != nil || !cmp.Equal(want, got) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestErrorsOfText(t *testing.T) {
	for file, want := range map[string]string{
		"faults:\n  - drop after produce client=b\xfcro":               "a.yaml:2: the text is not UTF-8",
		"# \xfc \xfc\nfaults:\n  - \"drop after produce\n  #b\xfcro\"": "a.yaml:4: the text is not UTF-8",
		asUTF16("seed: 1\n") + "#":                                     "a.yaml:2: the text begins as UTF-16",
		"seed:\u00a042\ntopics: [a]":                                   "a.yaml:1:6: a non-breaking space (U+00A0): want a normal space\n",
		"# a:\u00a0b\ntopics:\n\u3000- a":                              "a.yaml:3:1: an unusual space (U+3000): want a normal space\n",
		"topics:\n  - orders: 3":                                       `a.yaml:2:5: a space after the colon: want NAME:PARTITIONS; did you mean "orders:3"?`,
		"{topics: [orders: 3]}":                                        "a.yaml:1:11: a space after the colon",
		`{"seed": 1} {"seed": 2}`:                                      "a.yaml:1:13: ",
		`{"seed": 1}` + "\nmore":                                       "a.yaml:2:1: ",
		"seed: 1\n...\nseed: 2":                                        "a.yaml:3:1: a second document",
		"---\n---\nseed: 1\n---\n---\nseed: 2":                         "a.yaml:6:1: a second document",
	} {
		if _, err := Parse("a.yaml", []byte(file)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q:\ngot  %v\nwant %s", file, err, want)
		}
	}
}

func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestLimits(t *testing.T) {
	repeat := strings.Repeat
	for name, c := range map[string]struct{ file, want string }{
		"lists":            {"topics: " + repeat("[", 30_000), "nested more than 32 deep"},
		"mappings":         {repeat("{a: ", 20_000), "nested more than 32 deep"},
		"dashes":           {repeat("- ", 49_000), "nested more than 32 deep"},
		"question marks":   {repeat("? ", 49_000), "nested more than 32 deep"},
		"colons":           {repeat("a: ", 49_000), "nested more than 32 deep"},
		"the largest file": {repeat("[", MaxFileSize), "nested more than 32 deep"},
		"keys":             {numbered("k%d:\n", 20_000), "more than 100 keys"},
		"documents":        {repeat("---\na\n", 20_000), "more than 100 documents"},
		"a long key":       {repeat("k", 10_000) + ": [" + repeat("a,", 20_000) + "]", "a key has more than 256 bytes"},
		"empty entries":    {"topics:\n" + repeat("-\n", 500_000), "more than 20000 keys and dashes have no value"},
		"repeated errors":  {"topics:\n- &a {" + numbered("k%d: 1,", 90) + "}\n" + repeat("- *a\n", 10_000), "there are more errors"},
	} {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := Parse("", []byte(c.file))
			runtime.ReadMemStats(&after)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %.300v, want %s", err, c.want)
			}
			// The race detector makes sync.Pool drop its items, so then the number is not that of the product.
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 50e6 && !fixture.RaceEnabled() {
				t.Errorf("allocated %d bytes", allocated)
			}
		})
	}
	for rest, want := range map[string]string{
		"- " + repeat("[", 30_000):          "nested more than 32 deep",
		"- [" + repeat("{a, b:}, ", 10_001): "have no value",
		repeat("- ? a\n", 20_001):           "have no value",
		repeat("- a:\n  b:\n", 10_001):      "have no value",
	} {
		if _, err := Parse("", []byte("topics:\n"+numbered("- t%d\n", 10_000)+rest)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q after many topics: got %.300v, want %s", rest, err, want)
		}
	}
}

// The size of a file is the only limit of its topics and comments.
func TestLargeScenario(t *testing.T) {
	const topics = 12_000
	rules := "faults:\n" + numbered("- drop after produce topic=t%d\n", 1000)
	list := "topics:\n" + numbered("- name: t%d\n  partitions: 3\n", topics) + rules
	for name, file := range map[string]string{
		"a list":          list,
		"JSON":            `{"topics": [` + strings.TrimSuffix(numbered(`{"name": "t%d", "partitions": 3},`, topics), ",") + `], "faults": [` + strings.Repeat(`"drop after produce",`, 999) + `"drop after fetch"]}`,
		"comments":        strings.Repeat("# - [{a: b, 'c': [\n", 10_000) + list,
		"empty documents": strings.Repeat("---\n", 1000) + list,
	} {
		if s, err := Parse("", []byte(file)); err != nil || len(s.Topics) != topics || len(s.Faults) != 1000 {
			t.Errorf("%s: %.300v", name, err)
		}
	}
}

func TestMayHaveLostLines(t *testing.T) {
	for body, want := range map[string]bool{
		"# chaosfaults:  - drop after produce": true, "seed: 1 # fixedtopics: [a]": true, "# a\n# b\n": true,
		"": false, "# chaos\nseed: 1": false, `{"faults": ["drop after produce client=#1"]}`: false,
	} {
		if got := MayHaveLostLines([]byte(body)); got != want {
			t.Errorf("%q: got %t", body, got)
		}
	}
}

func FuzzScenario(f *testing.F) {
	for _, seed := range []string{everyKey, asUTF16(everyKey), `{"topics": [&a {"name": "a"}, *a]}`, "? a\n: !!str |\n b\n---\n# \xff", "topics:\n- a: 3"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, file string) {
		s, err := Parse("a.yaml", []byte(file))
		if err != nil {
			if !strings.HasPrefix(err.Error(), "a.yaml:") {
				t.Errorf("the error does not name the file: %v", err)
			}
			return
		}
		if s.Describe() == "" {
			t.Error("no description")
		}
	})
}
