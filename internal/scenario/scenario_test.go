package scenario

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/fencepostmq/fencepost/internal/fault"
)

const everyKey = `
seed: 42
brokers: 3
topics:
  - orders
  - orders.eu:3
  - name: audit
    partitions: 3
    configs: {max.message.bytes: 2000000}
    records: 10
faults:
  - disconnect after produce attempt=1 times=all
expect: exactly-once
identity: key
unknown-producer: reject
`

func parsedRule(t *testing.T, text string) fault.Rule {
	t.Helper()
	r, err := fault.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestParse(t *testing.T) {
	drop := parsedRule(t, "drop after produce topic=a,b")
	all := &Scenario{
		Seed: new(uint64(42)), Brokers: 3,
		Topics: []Topic{
			{Name: "orders"},
			{Name: "orders.eu", Partitions: 3},
			{Name: "audit", Partitions: 3, Configs: map[string]string{"max.message.bytes": "2000000"}, Records: new(uint64(10))},
		},
		Faults: []fault.Rule{parsedRule(t, "disconnect after produce attempt=1 times=all")},
		Expect: ExpectExactlyOnce, Identity: Identities{"key"}, UnknownProducer: RejectUnknown,
	}
	for _, c := range []struct {
		name, text string
		want       *Scenario
	}{
		{"every key", everyKey, all},
		{"line ends and byte order mark of Windows", "\ufeff" + strings.ReplaceAll(everyKey, "\n", "\r\n"), all},
		{"empty", "", &Scenario{}},
		{"comment", "# nothing\n", &Scenario{}},
		{"null", "~", &Scenario{}},
		{"document marks", "# one\n---\nseed: 1\n...\n", &Scenario{Seed: new(uint64(1))}},
		{"highest seed", "seed: 18446744073709551615", &Scenario{Seed: new(uint64(18446744073709551615))}},
		{"keys without values", "seed:\ntopics:\n# - orders\nfaults: ~\nexpect:\n", &Scenario{}},
		{"JSON", `{"topics": [{"name": "a", "partitions": 2}], "faults": ["drop after produce topic=a,b"]}`,
			&Scenario{Topics: []Topic{{Name: "a", Partitions: 2}}, Faults: []fault.Rule{drop}}},
		{"names that look like numbers", "topics: [2024, '2025:1']", &Scenario{Topics: []Topic{{Name: "2024"}, {Name: "2025", Partitions: 1}}}},
		{"configs of each type", "topics: [{name: a, configs: {preallocate: true, min.cleanable.dirty.ratio: 0.5, cleanup.policy: 'compact', segment.bytes: 2000000}}]",
			&Scenario{Topics: []Topic{{Name: "a", Configs: map[string]string{"preallocate": "true", "min.cleanable.dirty.ratio": "0.5", "cleanup.policy": "compact", "segment.bytes": "2000000"}}}}},
		{"a rule over several lines", "faults:\n  - drop after produce\n    topic=a,b\n  - >\n    drop after produce\n    topic=a,b\n",
			&Scenario{Faults: []fault.Rule{drop, drop}}},
		{"booleans with capitals", "strict: True\nregistry: FALSE\nsweep: {retry: TRUE, list: False}", &Scenario{Strict: true, Sweep: Sweep{"retry": true}}},
		{"an application", "sweep:\n  requests: orders.http\n  process:\n    - worker=./worker\n    - api=PORT={port:web} ./api\n",
			&Scenario{Sweep: Sweep{"requests": "orders.http", "process": []string{"worker=./worker", "api=PORT={port:web} ./api"}}}},
		{"header", "identity: header=id", &Scenario{Identity: Identities{"header=id"}}},
		{"identities", "identity: [key, 'orders:field=order.id', 'audit:none']", &Scenario{Identity: Identities{"key", "orders:field=order.id", "audit:none"}}},
		{"at least once", "expect: at-least-once\nignore: audit", &Scenario{Expect: ExpectAtLeastOnce, Ignore: []string{"audit"}}},
		{"ignored topics", "ignore: [audit, '*-changelog']", &Scenario{Ignore: []string{"audit", "*-changelog"}}},
		{"alias", "topics:\n  - name: a\n    configs: &c {retention.ms: 1}\n  - name: b\n    configs: *c\n",
			&Scenario{Topics: []Topic{{Name: "a", Configs: map[string]string{"retention.ms": "1"}}, {Name: "b", Configs: map[string]string{"retention.ms": "1"}}}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := Parse("", []byte(c.text))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// TestJSON checks that a scenario as JSON is the same scenario.
func TestJSON(t *testing.T) {
	want, err := Parse("", []byte(everyKey))
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Parse("", text); err != nil || !cmp.Equal(want, got) {
		t.Errorf("%s: got error %v and the difference\n%s", text, err, cmp.Diff(want, got))
	}
}

func TestParseErrors(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"expects: nothing", `1:1: unknown key "expects": want seed, brokers, topics, faults, expect, ignore, identity, broker-config, group-config, registry, strict, unknown-producer, kafka-version, partitioner or sweep; did you mean "expect"?`},
		{"group-config: {share.auto.offset.reset: earliest}", `1:15: unexpected mapping: want [GROUP:]NAME=VALUE, such as share.auto.offset.reset=earliest`},
		{"group-config: [share.isolation.levl=x]", `1:16: unknown group config "share.isolation.levl"; did you mean "share.isolation.level"?`},
		{"seed: -1", `1:7: unexpected "-1": want a whole number from 0 to 18446744073709551615`},
		{"brokers: 10", `1:10: unexpected "10": want a whole number from 1 to 9`},
		{"seed: [1]", `1:7: unexpected sequence: want a whole number from 0 to 18446744073709551615`},
		{"expect: exactlyonce", `1:9: unexpected "exactlyonce": want exactly-once, at-least-once or nothing; did you mean "exactly-once"?`},
		{"identity: kee", `1:11: unexpected "kee": want key, value, header=NAME or field=PATH, or for one topic TOPIC:key and so on; did you mean "key"?`},
		{"identity: header=", `1:11: unexpected "header=": want key, value, header=NAME or field=PATH, or for one topic TOPIC:key and so on`},
		{"unknown-producer: maybe", `1:19: unexpected "maybe": want reject or accept`},
		{"topics: orders", `1:9: unexpected "orders": want a list, with "- " before each value`},
		{"topics:\n  - orders:0", `2:5: unexpected "orders:0": want NAME or NAME:PARTITIONS, with 1 to 10000 partitions`},
		{"topics:\n  - a\n  - a:2", `3:5: a second topic "a"`},
		{"topics:\n  - order events", `2:5: topic "order events": Topic name is invalid: 'order events' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`},
		{"topics:\n  - partitions: 2", `2:5: a topic without a name`},
		{"topics:\n  - name: a\n    partition: 2", `3:5: unknown key "partition": want name, partitions, configs or records; did you mean "partitions"?`},
		{"topics:\n  - name: a\n    partitions: 10001", `3:17: unexpected "10001": want a whole number from 1 to 10000`},
		{"topics:\n  - name: a\n    configs: x", `3:14: unexpected "x": want topic configs, such as max.message.bytes: 2000000`},
		{"topics:\n  - name: a\n    configs:\n      preallocate: true\n      max.mesage.bytes: 2", `5:7: Unknown topic config name: max.mesage.bytes; did you mean "max.message.bytes"?`},
		{"topics:\n  - name: a\n    configs: {preallocate: true, max.message.bytes: much}", `3:34: Invalid value much for configuration max.message.bytes: Not a number of type INT`},
		{"topics:\n  - name: a\n    configs: {x: [1]}", `3:18: unexpected sequence: want a text, a number, true or false`},
		{"faults:\n  - drop aftr produce", `2:5: fault "drop aftr produce", column 6: unexpected "aftr": want before or after; did you mean "after"?`},
		{"faults:\n  - drop: x", `2:5: unexpected mapping: want a fault rule, such as disconnect after produce; in quotes if it contains a colon`},
		{"faults:\n  - drop after produce name=a\n  - drop after fetch name=a", `3:5: a second fault rule with name=a`},
		{"orders", `1:1: unexpected "orders": want the keys seed, brokers, topics, faults, expect, ignore, identity, broker-config, group-config, registry, strict, unknown-producer, kafka-version, partitioner or sweep`},
		{"topics: *orders", `1:10: unknown alias "orders": want an anchor &orders before it`},
		{"seed: 1\n---\nseed: 2", `3:1: a second document: want one scenario in a file`},
		{"seed: 1\nseed: 2", `2:1: mapping key "seed" already defined at [1:1]`},
		{"topics:\n\t- a", `2:1: found character '\t' that cannot start any token`},
		{"topics: [a", `1:9: sequence end token ']' not found`},
		{"sed: 1\nexpect: all", "1:1: unknown key \"sed\": want seed, brokers, topics, faults, expect, ignore, identity, broker-config, group-config, registry, strict, unknown-producer, kafka-version, partitioner or sweep; did you mean \"seed\"?\n" +
			`a.yaml:2:9: unexpected "all": want exactly-once, at-least-once or nothing`},
	} {
		_, err := Parse("a.yaml", []byte(c.text))
		if err == nil || err.Error() != "a.yaml:"+c.want {
			t.Errorf("%q:\ngot  %v\nwant a.yaml:%s", c.text, err, c.want)
		}
	}
}

func TestParseErrorWithoutName(t *testing.T) {
	const want = `unexpected "all": want exactly-once, at-least-once or nothing`
	if _, err := Parse("", []byte("seed: 1\nexpect: all")); err == nil || err.Error() != "2:9: "+want {
		t.Errorf("got %v, want 2:9: %s", err, want)
	}
	if _, err := Parse("", []byte(`{"expect": "all"}`+"\n")); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.yaml")
	if _, err := Read(file); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	for _, c := range []struct {
		size int
		ok   bool
	}{{MaxFileSize, true}, {MaxFileSize + 1, false}} {
		if err := os.WriteFile(file, []byte("seed: 1 #"+strings.Repeat(" ", c.size-9)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(file); (err == nil) != c.ok {
			t.Errorf("%d bytes: %v", c.size, err)
		}
	}
}

func TestDescribe(t *testing.T) {
	for text, want := range map[string]string{
		everyKey: `seed       42, so that random choices are the same in every run
brokers    3, with ids from 1 on
topics     orders, the default number of partitions
           orders.eu, 3 partitions
           audit, 3 partitions, max.message.bytes=2000000, 10 records expected
faults     disconnect after produce attempt=1 times=all
             After handling a Produce request with attempt 1, every time, close the connection without a response: the client does not know that the batch was appended.
expect     every record is stored exactly once and was acknowledged
identity   records with the same key are equal
producers  the first batch of a producer in a partition must begin at sequence 0
`,
		"expect: nothing\nidentity: header=id\nunknown-producer: accept\ntopics: [a:1]": `seed       a random one, which is printed
topics     a, 1 partition
faults     none
expect     nothing: the run never fails because of the verdict
identity   records with the same header id are equal
producers  the first batch of a producer in a partition may begin at any sequence
`,
	} {
		s, err := Parse("", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, s.Describe()); diff != "" {
			t.Error(diff)
		}
	}
}

// TestSchema checks that the JSON schema has the keys that Parse accepts, and that Parse
// accepts its values and examples.
func TestSchema(t *testing.T) {
	type schema struct {
		Properties map[string]*schema
		Items      *schema
		AnyOf      []*schema
		Enum       []any
		Examples   []any
	}
	data, err := os.ReadFile("scenario.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var root schema
	if err := json.Unmarshal(data, &root); err != nil {
		t.Fatal(err)
	}
	accepts := func(value any) {
		t.Helper()
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Parse("", text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, example := range root.Examples {
		accepts(example)
	}
	for key, property := range root.Properties {
		for _, value := range property.Enum {
			accepts(map[string]any{key: value})
		}
		for _, value := range property.Examples {
			accepts(map[string]any{key: value})
		}
	}
	for _, c := range []struct {
		text       string // has an unknown key, so that the error lists the known ones
		properties map[string]*schema
	}{
		{"x: 1", root.Properties},
		{"topics: [{name: a, x: 1}]", root.Properties["topics"].Items.AnyOf[1].Properties},
	} {
		_, err := Parse("", []byte(c.text))
		if err == nil {
			t.Fatalf("%s is accepted", c.text)
		}
		_, list, _ := strings.Cut(err.Error(), "want ")
		keys := strings.Split(strings.Replace(list, " or ", ", ", 1), ", ")
		for _, key := range keys {
			if c.properties[key] == nil {
				t.Errorf("the schema has no key %s", key)
			}
		}
		if len(keys) != len(c.properties) {
			t.Errorf("Parse accepts %v, and the schema has %d keys", keys, len(c.properties))
		}
	}
}
