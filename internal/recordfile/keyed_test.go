package recordfile

import (
	"strings"
	"testing"
)

func TestKeySeparator(t *testing.T) {
	const missing = `line 2: no key separator ":": want a key, the separator and the value in each line`
	for _, c := range []struct{ name, separator, file, want string }{
		{"a colon", ":", "ada:{\"n\": 1}\r\n\r\n:a:b\r\ncem:", `1 <ada> {"n": 1};3 <> a:b;4 <cem> ;`},
		{"a tab", `\t`, "{\"id\":1}\t{}", `1 <{"id":1}> {};`},
		{"several characters", " | ", "a|b | c", "1 <a|b> c;"},
		{"a key of JSON", ":", `{"id":1}:{"n":2}`, `1 <{"id":1}> {"n":2};`},
		{"a key with the separator", ":", "urn:1:{}", `1 <urn> 1:{};the value in line 1 is not JSON, because the key ends at the first separator ":"`},
		{"another separator", ":", `a|{"n":1}`, `1 <a|{"n"> 1};the value in line 1 is not JSON, because the key ends at the first separator ":"`},
		{"a line without it", ":", "a:1\nb", missing},
		{"a line with only a value", ":", "a:1\n{\"n\": 1}", missing},
		{"a file without keys", ":", "{\n\"n\": 1\n}", `1 <> {"n":1};the records have no keys, because the file begins with JSON that no ":" follows`},
		{"whole records", ":", `{"partition": 0, "offset": 0, "time": null, "key": "a", "value": "b:c"}`, "1 <a> b:c;"},
		{"Latin-1", ":", "\xe4:1", "line 1: the text is not UTF-8: save it as UTF-8"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := summary(Parse([]byte(c.file), Options{KeySeparator: c.separator})); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestKeySeparatorHint(t *testing.T) {
	for line, want := range map[string]string{
		`1:{"id": 1}`: "':'", `o-1|{"a": {}}`: "'|'", `"o-1": {}`: "': '", `{"id":1};{"n":2}`: "';'",
		`{"a":{}}`: "", ` {"a": 1}`: "", `{"a":{}`: "", `12:30`: "", `dear {name}`: "",
	} {
		f, err := Parse([]byte(line), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if _, got, _ := strings.Cut(f.Note, "--key-separator "); got != want || string(f.Records[0].Value) != line {
			t.Errorf("%s: got %s, want the line as the value and the hint %q", line, summary(f, nil), want)
		}
	}
}

func TestInvalidKeySeparator(t *testing.T) {
	for _, o := range []Options{
		{KeySeparator: "\n"}, {KeySeparator: strings.Repeat(":", maxSeparator+1)}, {KeySeparator: ":", Key: "id"}, {KeySeparator: ":", Format: "rpk"},
	} {
		if _, err := ReadWith("orders.txt", o); err == nil || !strings.Contains(err.Error(), "--key-separator") {
			t.Errorf("%+v: got %v", o, err)
		}
	}
}
