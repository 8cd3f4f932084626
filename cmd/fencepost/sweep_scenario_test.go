package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/spf13/pflag"
)

// parseSweep returns the checked flags of a sweep whose scenario file, in the current directory, has this section sweep.
func parseSweep(t *testing.T, section string, args ...string) (*sweepFlags, *pflag.FlagSet) {
	t.Helper()
	if err := os.WriteFile("s.yaml", []byte("sweep: {"+section+"}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, flags := parseSweepFlags(t, slices.Concat([]string{"--scenario", "s.yaml"}, args, []string{"--", "./billing"})...)
	err := f.applyScenario(flags)
	if err == nil {
		err = f.check(flags.Changed)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f, flags
}

// parseSweepFlags returns the flags and the program of a command line.
func parseSweepFlags(t *testing.T, args ...string) (*sweepFlags, *pflag.FlagSet) {
	t.Helper()
	f, cmd := new(sweepFlags), newSweep()
	cmd.ResetFlags()
	f.register(cmd)
	if err := cmd.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	f.program.Command = cmd.Flags().Args()
	return f, cmd.Flags()
}

func diffFlags(want, got *sweepFlags) string {
	return cmp.Diff(want, got, cmp.Exporter(func(reflect.Type) bool { return true }), cmpopts.EquateEmpty())
}

// TestScenarioKeys checks that each key under sweep does what its flag does.
func TestScenarioKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	values := map[string][]string{
		"service": {"true"}, "abort-transactions": {"true"}, "ordered": {"true"}, "fail-fast": {"true"}, "quick": {"true"}, "list": {"true"}, "baseline": {"old.json"}, "repeat": {"3"}, "max-kinds": {"30"},
		"input": {"orders=orders.jsonl", "refunds=refunds.jsonl"}, "in-order": {"true"}, "input-key": {"customer"}, "input-format": {"rpk"}, "key-separator": {":"},
		"schema": {"orders=order.avsc", "invoices=bare:shop.proto:shop.Invoice"}, "key-schema": {"orders=long", "invoices=key.avsc"},
		"setup": {"./migrate {dir}"}, "teardown": {"./clean"}, "effects": {"cat {dir}/ledger"}, "disturb": {"./restart"}, "signal": {"./send {signal}"},
		"dependency": {"DB=postgres://localhost/billing", "PAYMENTS=stub"}, "calls": {"POST /charges", "PUT /*"}, "calls-key": {"X-Request-Id"},
		"env": {"A=1,2", "B={brokers}"}, "env-file": {"test.env"}, "template": {"a.toml", "b.toml"}, "listen": {"127.0.0.1:9092"}, "instances": {"2"},
		"timeout": {"5m"}, "wait": {"10s"}, "outage": {"6m"}, "parallel": {"4"}, "last": {"totals=sum", "counts"}, "given-up": {"FAILED", "orders.parked"},
		"expect": {"at-least-once", "ledger=exactly-once"}, "only": {"kill", "pause"}, "allow": {"*/outage", "kill=duplicated"}, "forbid": {"stale", "blocked"},
		"requests-key": {"params.request_id", "X-Request-Id"}, "requests-env": {"dev"}, "requests-var": {"host=127.0.0.1:{port:web}", "items=1,2"},
		"confine": {"false"}, "may-change": {"audit", "billing"}, "may-connect": {"localhost:8081", "[::1]:4317"}, "may-write": {"coverage", "/var/log/billing"},
		"requests": {"orders.http"}, "retry": {"true"}, "plain-starts": {"true"}, "verbose": {"true"}, "allow-foreign-writes": {"true"}, "copy": {"DB", "AUDIT"}, "response": {"PAYMENTS=rejected.json", "SEARCH=429.txt"},
	}
	none, _ := parseSweep(t, "")
	for _, flag := range none.program.Flags() {
		key := flag.Name
		if key == "process" { // it replaces the command, see TestScenarioProgram
			continue
		}
		t.Run(key, func(t *testing.T) {
			if values[key] == nil {
				t.Fatal("the test has no value for this key")
			}
			var args []string
			for i, value := range values[key] {
				args = append(args, "--"+key+"="+value)
				text, _ := json.Marshal(values[key][:i+1])
				if i == 0 { // without a list
					text = fmt.Appendf(nil, "%q", value)
				}
				withFlag, _ := parseSweep(t, "", args...)
				withKey, _ := parseSweep(t, key+": "+string(text))
				if diff := diffFlags(withFlag, withKey); diff != "" || diffFlags(none, withKey) == "" {
					t.Errorf("%s has no effect, or another one (-flag +key):\n%s", text, diff)
				}
			}
		})
	}
}

func TestScenarioWithFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ name, section, flags, want string }{
		{"env is merged", "env: [A=1, AB=2, C=3]", "--env A=4 --env D=5", "--env AB=2 --env C=3 --env A=4 --env D=5"},
		{"dependencies are merged", "dependency: [A=stub, B=stub]", "--dependency B=localhost:1", "--dependency A=stub --dependency B=localhost:1"},
		{"the promise for all outputs", "expect: [at-least-once, a=at-least-once]", "--expect exactly-once", "--expect exactly-once --expect a=at-least-once"},
		{"the promise for one output", "expect: at-least-once", "--expect a=exactly-once", "--expect at-least-once --expect a=exactly-once"},
		{"other lists are replaced", "only: [kill, pause]", "--only backlog", "--only backlog"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, _ := parseSweep(t, c.section, strings.Fields(c.flags)...)
			want, _ := parseSweep(t, "", strings.Fields(c.want)...)
			if diff := diffFlags(want, got); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
	t.Run("the command that repeats a cell reads the section", func(t *testing.T) {
		f, flags := parseSweep(t, "expect: at-least-once")
		r := resultWith(result.Problem{Problem: judge.Problem{Verdict: "missing"}})
		words := f.repeatCommand(flags, f.program.Command, r, &r.Findings[0])
		if words[1] != "sweep" || !slices.Contains(words, "s.yaml") {
			t.Errorf("got %q", words)
		}
	})
}

// TestScenarioProgram checks which program runs in which directory, and that paths are relative to the file.
func TestScenarioProgram(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("shop", 0o700); err != nil {
		t.Fatal(err)
	}
	absolute, err := filepath.Abs("shop")
	if err != nil {
		t.Fatal(err)
	}
	in := func(name string) string { return filepath.Join("shop", name) }
	for _, c := range []struct {
		name, section, args string
		want                spec.Program
	}{
		{"a command line", "command: ./api -v", "", spec.Program{Command: process.Shell("./api -v"), Dir: "shop"}},
		{"one process", "process: api=./api", "", spec.Program{Processes: []string{"api=./api"}, Dir: "shop"}},
		{"an application", "process: [b=./b, a=./a], requests: a.http, retry: true", "",
			spec.Program{Processes: []string{"b=./b", "a=./a"}, Requests: in("a.http"), Retry: true, Dir: "shop"}},
		{"--process replaces the processes", "process: [a=./a, b=./b]", "--process a=./c", spec.Program{Processes: []string{"a=./c"}}},
		{"--process replaces the command", "command: [./api]", "--process a=./a", spec.Program{Processes: []string{"a=./a"}}},
		{"a program replaces the processes", "process: a=./a", "-- ./api", spec.Program{Command: []string{"./api"}}},
		{"--requests replaces the key", "requests: a.http", "--requests b.http -- ./api", spec.Program{Command: []string{"./api"}, Requests: "b.http"}},
		{"paths", "input: a=a.jsonl, template: a.toml, dependency: [A=stub:a.json, B=stub]", "-- ./api", spec.Program{
			Command: []string{"./api"}, Inputs: []string{"a=" + in("a.jsonl")}, Templates: []string{in("a.toml")},
			Dependencies: []string{"A=stub:" + filepath.Join(absolute, "a.json"), "B=stub"},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if err := os.WriteFile(in("s.yaml"), []byte("sweep: {"+c.section+"}\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			f, flags := parseSweepFlags(t, append([]string{"--scenario", in("s.yaml")}, strings.Fields(c.args)...)...)
			if err := f.applyScenario(flags); err != nil {
				t.Fatal(err)
			}
			c.want.Confine = true
			if diff := cmp.Diff(c.want, f.program.Program, cmpopts.EquateEmpty(), cmp.AllowUnexported(c.want)); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestExplainHidesSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "s.yaml")
	const content = `sweep:
  dependency: DB=postgres://shop:hunter@localhost/shop
  env: [API_TOKEN=tok-0123456789, PGPASSWORD=sesame, TOPIC=orders]
  setup: mysql -u shop --password=Pa55word <schema.sql
  command: [./billing, --password, 0pen-5esame, --auth, tok-0123456789]
  parallel: 2
`
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	got, whole := outputOf(t, "explain", file), outputOf(t, "explain", "--output", "json", file)
	for _, secret := range []string{"hunter", "tok-0123456789", "sesame", "Pa55word", "0pen-5esame"} {
		if strings.Contains(got, secret) || !strings.Contains(whole, secret) {
			t.Errorf("want %s only in the JSON, which is a scenario file:\n%s%s", secret, got, whole)
		}
	}
	if !strings.Contains(got, "DB=postgres://shop:***@localhost/shop") || !strings.Contains(got, "TOPIC=orders") {
		t.Errorf("a setting is missing:\n%s", got)
	}
}
