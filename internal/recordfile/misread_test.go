package recordfile

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestMisreading wants each line sent as it is, with a note only if the file was probably meant differently.
func TestMisreading(t *testing.T) {
	for _, c := range []struct{ name, file, content, note string }{
		{"a CSV header", "a", "id,cents\no-1,5", "remove it with tail -n +2"},
		{"with quotes and semicolons", "a", "\"Order id\";\"address1\"\n\"o-1\";\"x\"", "header of a CSV file"},
		{"with tabs", "a", "id\tcents\no-1\t5", "header of a CSV file"},
		{"without digits", "a.CSV", "name,city\nada,Bonn", "header of a CSV file"},
		{"of one column", "a.csv", "id\no-1", "header of a CSV file"},
		{"CSV without a header", "a.csv", "o-1,paid\no-2,open", ""},
		{"words", "a", "hello, world\ngood, bye", ""},
		{"a wrapped list", "a", `{"records": [{"id": 1}]}`, `jq -c '.["records"][]'`},
		{"with other fields", "a", `{"count": 2, "data": [{}, {}]}`, `the list "data"`},
		{"pages", "a", "{\"records\": [{}]}\n{\"records\": [{}]}", `the list "records"`},
		{"orders with items", "a", "{\"items\": [{}, {}]}\n{\"items\": []}", ""},
		{"an order with tags", "a", `{"id": 1, "tags": ["a", "b"]}`, ""},
		{"a list of strings", "a", `["a", "b"]`, "the whole list is sent as one value"},
		{"lines out of a list", "a", "  {\"id\": 1},\n  {\"id\": 2},", "ends with a comma"},
		{"the advice for commas also fits CRLF", "a", `{"id": 1},`, `sed 's/,[[:space:]]*$//'`},
		{"an apostrophe in the name of a list", "a", `{"today's": [{}, {}]}`, `jq -c '.["today'\''s"][]'`},
		{"a record of an unknown tool", "a", `{"Topic": "t", "Partition": 0, "Offset": "1", "Value": null}`, "line 1 has a topic, a partition"},
		{"records in an event of Lambda", "a", `{"records": {"t-0": [{"topic": "t", "partition": 0, "offset": 1, "value": "dg=="}]}}`, "line 1 has a topic, a partition"},
		{"a record of kafkajs in a later line", "a", "{}\n" + `{"topic": "t", "partition": 0, "message": {"offset": "1", "value": "v"}}`, "line 2 has a topic, a partition"},
		{"an event that names its source", "a", `{"source": {"topic": "t", "partition": 0, "offset": 1}, "price": {"value": 5}}`, ""},
		{"JSON in strings", "a", `"{\"id\": 1}"`, "jq -c fromjson"},
		{"printed by Python", "a", "{'id': 1}\n{'id': 2}", "line 1 is not JSON"},
		{"a heading", "a", "# orders\n{\"id\": 1}", "line 1 looks like a comment"},
		{"a record that is commented out", "a", "# old: {\"id\": 1}\n{\"id\": 2}", "line 1 looks like a comment"},
		{"a heading in a file with another note", "a", "{\"key\": \"a\", \"value\": 1}\n  # refunds", "line 2 looks like a comment"},
		{"colors", "a", "#ff0000\nred", ""},
		{"an XML document", "a", "<order id=\"1\">\n</order>", "looks like XML"},
		{"XML in each line", "a", "<order id=\"1\"/>\n<order>2</order>", ""},
		{"YAML", "a.yml", "- id: 1\n- id: 2", "looks like YAML"},
		{"Git LFS", "a", "version https://git-lfs.github.com/spec/v1\nsize 5", "git lfs pull"},
		{"Protobuf that is also JSON", "a.bin", "\x38\x0a\x30\x31", "may be binary"},
		{"Protobuf", "a", "\x08\x01\n\x04o-01", "may be binary"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, err := ReadWith(filepath.Join(writeFolder(t, map[string]string{c.file: c.content}), c.file), Options{})
			if err != nil {
				t.Fatal(err)
			}
			var values []string
			for _, r := range f.Records {
				values = append(values, string(r.Value))
			}
			if strings.Join(values, "\n") != c.content || !strings.Contains(f.Note, c.note) || (f.Note == "") != (c.note == "") {
				t.Errorf("got %q with the note %q", values, f.Note)
			}
		})
	}
	t.Run("a CSV header with keys", func(t *testing.T) {
		if got := summaryOfFile(t, "a", "id,cents\no-1,5", Options{KeySeparator: ","}); !strings.HasPrefix(got, "1 <id> cents;2 <o-1> 5;a: line 1 looks like the header") {
			t.Errorf("got %s", got)
		}
	})
}

func TestCommentWithKeys(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		options Options
		want    bool
	}{
		"it has the separator":   {"# topic: orders\nada:{}", Options{KeySeparator: ":"}, true},
		"it lacks the separator": {"# orders\nada:{}", Options{KeySeparator: ":"}, true},
		"it lacks the field":     {"# orders\n{\"id\": 1}", Options{Key: "id"}, true},
		"each key begins with #": {"#1:{}\n#2:{}", Options{KeySeparator: ":"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := summaryOfFile(t, "a", c.content, c.options); strings.Contains(got, "line 1 looks like a comment") != c.want {
				t.Errorf("got %s", got)
			}
		})
	}
}
