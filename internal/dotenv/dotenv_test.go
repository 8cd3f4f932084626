package dotenv

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func read(t *testing.T, content string) (map[string]string, error) {
	path := filepath.Join(t.TempDir(), ".env")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(path)
}

func TestRead(t *testing.T) {
	t.Setenv("DOTENV_HOST", "outside")
	got, err := read(t, "\ufeff# a comment\r\nexport A=pa$SWORD # why\r\nB=\"two\nlines\"\nC=${D}/${DOTENV_HOST}/${NONE:-x}\nD='${A}'\nE=")
	want := map[string]string{"A": "pa$SWORD", "B": "two\nlines", "C": "pa$SWORD/outside/x", "D": "pa$SWORD", "E": ""}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestValues(t *testing.T) {
	for content, want := range map[string]string{
		`V= # empty on a laptop`: "",
		`V=orders # see #12`:     "orders",
		`V=#fff`:                 "#fff",
		`V=a#b`:                  "a#b",
		`V = a b  `:              "a b",
		`V: http://a:1/?b=c`:     "http://a:1/?b=c",
		`V="a # b" # "c"`:        "a # b",
		`V="^orders\.\d+$"`:      `^orders\.\d+$`,
		`V="a\nb\t\$c\\n\\"`:     "a\nb\t$c\\n\\",
		`V="say \"hi\""`:         `say "hi"`,
		`V='a\n\'b'`:             `a\n\'b`,
		`V=it's`:                 "it's",
		`A="a" V="b"`:            "b",
		"topics[0]=a\nV=x":       "x",
		"V=\nB=1":                "",
		"group-id=billing\nV=x":  "x",
		"DEBUG # on\nV=x":        "x",
		"V=x\nexport V":          "x",
	} {
		values, err := read(t, content)
		if got, isSet := values["V"]; got != want || !isSet {
			t.Errorf("%s: got %q, %v, want %q", content, values, err, want)
		}
	}
}

func TestRepeatedName(t *testing.T) {
	t.Setenv("V", "")
	t.Setenv("W", "")
	for _, c := range []struct{ content, want string }{
		{"V=a\nV=${V}b", "ab"},
		{"V=${V}b", "b"},
		{"V=a\nV=${V:-b}", "a"},
		{"V=a\nW=${V}\nV=${W}b", "ab"},
		{"W=a\nW=${W}b\nV=${W}${W}", "abab"},
		{"W=a\nV=${W}\nW=b", "b"},
		{strings.Repeat("V=${V}b\n", 30), strings.Repeat("b", 30)},
	} {
		if got, err := read(t, c.content); got["V"] != c.want {
			t.Errorf("%q: got %q and %v, want %q", c.content, got, err, c.want)
		}
	}
}

func TestErrors(t *testing.T) {
	for content, want := range map[string]string{
		"A=1\nB=\"s3cret\n":                 "line 2: want NAME=VALUE",
		"A='1\n2'\nB=\"a\"s3cret":           "line 3",
		"=s3cret":                           "line 1",
		"s3cret!\n":                         "line 1",
		strings.Repeat("A=${A}${A}x\n", 50): "its references add more than",
		strings.Repeat("A=1\n", maxLines+1): "at most",
	} {
		if _, err := read(t, content); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%.20q: got %v, want %q", content, err, want)
		}
	}
}

func TestLine(t *testing.T) {
	for _, name := range []string{"V", "Kafka:GroupId", "app.topics[0]", `export "a" #b`} {
		for _, value := range []string{"", "dlq.${topic}", `\${A:-b}\`, "\"a\"=\"b\"\r\n"} {
			if got, err := read(t, Line(name, value)); !cmp.Equal(got, map[string]string{name: value}) {
				t.Errorf("%s: got %q and %v", Line(name, value), got, err)
			}
		}
	}
}
