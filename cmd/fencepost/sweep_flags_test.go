package main

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"
)

// What a flag does with a kind of program.
const (
	works   = '+' // it has an effect, or the kind implies it
	warns   = 'w'
	rejects = 'x'
	changes = '>' // it makes the program another kind
)

// programKinds are the columns of flagUses. Each has the flags that make it, and a program of testPrograms.
var programKinds = []struct {
	name    string
	isSweep bool
	flags   []string
	program string
}{
	{"a producer that ends", true, nil, "producer"},
	{"a job that ends", true, []string{"input", "dependency"}, "job"},
	{"a service", true, []string{"input", "dependency"}, "service"},
	{"an application", true, []string{"requests", "env", "dependency"}, "api"},
	{"a single run", false, []string{"dependency"}, "producer"},
	{"a single run with input", false, []string{"input", "dependency"}, "service"},
}

// flagUses has each flag of the sweep, with what it does for each kind of program. Read the code that uses a new flag to fill in its
// row, and add a warning to idle_flags.go in internal/sweep where it has no effect.
//
// The argument follows the name after an equals sign. DIR has the files, and COUNT is the number of records that the program writes.
// A flag without an argument is left out of the runs, unless it is a switch.
var flagUses = map[string]string{
	"input=in=DIR/in.jsonl": ">++x>+", "in-order": "xw+xx+", "input-key=id": "x++xx+", "input-format": "x++xx+", "key-separator": "x++xx+", "service": ">>++++",

	"requests=DIR/in.http": ">xx+xx", "requests-env": "xxx+xx", "requests-var=path=orders": "xxx+xx", "requests-key": "xxx+xx", "retry": "xxx+xx",

	"process": ">>++xx", "env=PORT={port:web}": "++++++", "env-file=DIR/in.env": "++++++", "template=DIR/in.jsonl": "++++++", "setup=true": "++++++", "teardown=true": "++++++",
	"signal": "++++++", "instances=2": "ww+xxx", "listen": "++++++", "scenario": "++++++", "exit-on-eof": "++++xx",

	"dependency=API=stub": ">+++++", "calls=POST /charges": "x+++w+", "calls-key=Key": "x+++w+", "effects=echo done": ">+++w+",
	"copy": "x+++++", "allow-foreign-writes": "w+++++", "confine": "++++++", "may-connect": "++++++", "may-write": "++++++", "may-change=out": "++++++",

	"list": "++++xx", "only=*": "++++xx", "repeat=2": "++++xx", "max-kinds=5": "ww++xx", "disturb=true": "xw+xxx", "response=API=DIR/in.jsonl": "xw++xx", "delay=1s": "++wwxx", "outage=1s": "++wwxx",

	"expect=out=at-least-once": "++++++", "last=out": ">+++w+", "given-up=FAILED": "w+++xx", "allow=kill": "++++xx", "records=out=COUNT": "++++++",
	"ignore=other": "++++++", "identity=key": "+++w++", "strict": "+w++++", "ordered": "+w+w++",

	"forbid=undecided": "++++xx", "baseline": "++++xx", "verbose": "++++xx", "output=text": "++++++", "report": "++++++",

	"parallel=2": "++++xx", "fail-fast": "++++xx", "quick": "++++xx", "wait=10ms": "xw++x+", "timeout=1m": "++++++", "abort-transactions": "ww++++",
	"plain-starts": "++++xx", "shard=1/1": "++++xx",

	// These configure the broker, which every kind has.
	"topic": "++++++", "broker-config": "++++++", "group-config": "++++++", "brokers": "++++++", "upstream": "++++++", "upstream-config": "++++++", "unknown-producer": "++++++",
	"kafka-version": "++++++", "partitioner": "++++++", "seed": "++++++", "tls": "++++++", "tls-client-ca": "++++++", "sasl": "++++++",
	"registry": "++++++", "schema": "++++++", "key-schema": "++++++",
}

// notInRuns are the switches that the runs leave out, because they need more than the test programs have.
var notInRuns = []string{"exit-on-eof", "registry", "confine"}

// A flagUse is a row of flagUses.
type flagUse struct {
	word   string // for the command line; "" if the flag needs an argument, and has none
	byKind string
}

// readFlagUses returns flagUses by name, and writes the files that they name.
func readFlagUses(t *testing.T) map[string]flagUse {
	dir := t.TempDir()
	const request = "\n###\nPOST http://127.0.0.1:{port:web}/{{path}}\nContent-Type: application/json\n\n"
	for name, content := range map[string]string{"in.env": "A=1", "in.jsonl": strings.Join(testOrders, "\n"), "in.http": "@path = bills" + request + strings.Join(testOrders, request)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	all, flags := map[string]flagUse{}, newSweep().Flags()
	for word, byKind := range flagUses {
		name, _, hasArgument := strings.Cut(word, "=")
		use := flagUse{byKind: byKind}
		if flag := flags.Lookup(name); hasArgument || flag != nil && flag.NoOptDefVal != "" {
			use.word = "--" + strings.Replace(word, "DIR", dir, 1)
		}
		all[name] = use
	}
	return all
}

// commandOf returns the command for a kind of program with more flags.
func commandOf(kind int, uses map[string]flagUse, more ...string) (args []string) {
	k := programKinds[kind]
	if k.isSweep {
		args = []string{"sweep", "--list"}
	}
	for _, name := range k.flags {
		args = append(args, uses[name].word)
	}
	return slices.Concat(args, more, []string{"--", os.Args[0], k.program})
}

func TestEachFlagHasItsUses(t *testing.T) {
	uses := readFlagUses(t)
	newSweep().Flags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden && len(uses[flag.Name].byKind) != len(programKinds) {
			t.Errorf("flagUses does not say what --%s does with each kind of program", flag.Name)
		}
		delete(uses, flag.Name)
	})
	for name := range uses {
		t.Errorf("flagUses has --%s, and the sweep does not", name)
	}
}

// TestFlagsWithEachKind runs each kind of program once, with all flags that it accepts, and compares the warnings.
func TestFlagsWithEachKind(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	uses, warning := readFlagUses(t), regexp.MustCompile(`(?m)^fencepost: --(\S+) has no effect`)
	for i, k := range programKinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			var accepted, want, got []string
			records := len(testOrders)
			if k.program == "producer" {
				records = 1
			}
			for _, name := range slices.Sorted(maps.Keys(uses)) {
				word := strings.Replace(uses[name].word, "=COUNT", "="+strconv.Itoa(records), 1)
				switch use := uses[name].byKind[i]; {
				case use == rejects && word != "":
					if code, _, stderr := runCommand(t, commandOf(i, uses, word)...); code != exitError || !strings.Contains(stderr, "--"+name) {
						t.Errorf("%s is not rejected: exit code %d: %s", word, code, stderr)
					}
				case use == warns:
					accepted, want = append(accepted, word), append(want, name)
				case use == works && word != "" && !slices.Contains(k.flags, name) && !slices.Contains(notInRuns, name):
					accepted = append(accepted, word)
				}
			}
			code, stdout, stderr := runCommand(t, commandOf(i, uses, accepted...)...)
			for _, m := range warning.FindAllStringSubmatch(stderr, -1) {
				got = append(got, m[1])
			}
			slices.Sort(got)
			if diff := cmp.Diff(want, got); code != exitOK || diff != "" {
				t.Errorf("exit code %d, warnings (-want +got):\n%s\n%s%s", code, diff, stdout, stderr)
			}
		})
	}
}

func TestSingleRunWithoutDependency(t *testing.T) {
	code, _, stderr := runCommand(t, "--copy", "DB", "--allow-foreign-writes", "--", os.Args[0], "producer")
	if code != exitOK || strings.Count(stderr, "has no effect without --dependency") != 2 {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestRecordsAreCounted(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	uses := readFlagUses(t)
	// Each kind of program must get the finding that a broker without any client has.
	v, err := kafkatest.RunT(t, kafkatest.ExpectRecords("missing", 3)).Verdict(t.Context(), kafkatest.Query{Final: true})
	if err != nil || v.Topics[0].Totals[verdict.WrongCount] == 0 {
		t.Fatalf("got error %v, want a wrong count:\n%s", err, v)
	}
	wrongCount := v.Topics[0].Findings[0].Text
	commands := map[string][]string{
		"a program with only other effects": {"sweep", "--list", "--effects", "echo done", "--records", "missing=3", "--", os.Args[0], "idle"},
	}
	for i, k := range programKinds {
		commands[k.name] = commandOf(i, uses, "--records", "missing=3")
	}
	for name, args := range commands {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if code, _, stderr := runCommand(t, args...); code == exitOK || !strings.Contains(stderr, wrongCount) {
				t.Errorf("exit code %d: %s", code, stderr)
			}
		})
	}
}
