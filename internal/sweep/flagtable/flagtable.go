// Package flagtable lists the flags of a sweep that are also keys of a scenario file. The command declares its flags from
// this table, and the package scenario reads its keys from it. The package checks no values, because the sweep does.
package flagtable

import (
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// Values holds the value of each flag.
type Values struct {
	sweep.Options
	Allowed []string // Options.Allow before it is parsed
}

// A Flag is a flag of the command sweep, and the key with the same name in a scenario file.
type Flag struct {
	Name string
	// Field points to the value. Its type is the kind of the flag: string, []string, bool, int or time.Duration.
	// It points outside Values for a flag that also configures the broker, because the command stores those.
	Field  any
	Usage  string // the help text; "" if the command declares the flag with those of the broker
	Group  Group  // in the help text; a flag with a Usage needs one
	Single bool   // a single run has the flag, too
	IsOn   bool   // the default of a bool

	// These apply to the key in a scenario file.
	Max      int    // of a number; the minimum is 1
	Path     string // matches a value that ends with a path relative to the file; the first group is the text before the path
	Absolute bool   // the path becomes absolute, because it is read in the directory of the commands
	ByName   bool   // the flag replaces only the NAME=VALUE entries with the same name
}

// Values of Flag.Path.
const (
	whole       = `^()`
	afterName   = `^([^=]*=)`
	afterStub   = `^([^=]*=stub:)`
	afterSchema = `^([^=]*=(?:bare:)?).*\.` // a key may have a type such as long instead
)

// The help texts of flags that init and records have, too.
const (
	ConfineUsage    = "keep the program from other servers than those of its run, and from changing your SQLite files; needs Linux. To do without, use --confine=false or FENCEPOST_CONFINE=false"
	MayConnectUsage = "let the confined program also reach `ADDRESS`: HOST:PORT, or the path of a unix socket; repeatable"
)

// maxParallel is far more runs at a time than a sweep has cells.
const maxParallel = 1000

// Flags returns the table, with fields that point into v. Within a group, its order is that of the help text.
func (v *Values) Flags() []Flag {
	return []Flag{
		{Name: "input", Group: Records, Field: &v.Inputs, Single: true, Path: afterName, Usage: "feed a service the records of a file or a folder, as `TOPIC=FILE`; repeatable"},
		{Name: "in-order", Group: Records, Field: &v.InOrder, Single: true, Usage: "feed each --input file only after the program has handled the one before, in the order of the flags; to check the order of outputs, use --ordered"},
		{Name: "input-key", Group: Records, Field: &v.InputKey, Single: true, Usage: "take each record's key from the JSON `FIELD`"},
		{Name: "key-separator", Group: Records, Field: &v.KeySeparator, Single: true, Usage: "read each line as a key, this `TEXT` and a value, as kafka-console-producer does"},
		{Name: "input-format", Group: Records, Field: &v.InputFormat, Single: true, Usage: recordfile.FormatUsage},
		{Name: "service", Group: Records, Field: &v.Service, Single: true, Usage: "the program keeps running; needed if it has no --input, or exits when it is idle"},

		{Name: "requests", Group: Requests, Field: &v.Requests, Path: whole, Usage: "send an application the HTTP requests of a .http `FILE`"},
		{Name: "requests-env", Group: Requests, Field: &v.RequestsEnv, Usage: "use the environment `NAME` of http-client.env.json"},
		{Name: "requests-var", Group: Requests, Field: &v.RequestsVars, ByName: true, Usage: "set `NAME=VALUE` in the requests, such as 'host=127.0.0.1:{port:web}'; repeatable"},
		{Name: "requests-key", Group: Requests, Field: &v.RequestsKeys, Usage: "retry failed requests that have an idempotency key in the header, parameter or field `NAME`; repeatable"},
		{Name: "retry", Group: Requests, Field: &v.Retry, Usage: "also retry requests that have no idempotency key"},

		{Name: "process", Group: Program, Field: &v.Processes, Usage: "run one of several processes, as `NAME=COMMAND`, in place of a program after --; repeatable"},
		{Name: "env", Group: Program, Field: &v.Env, Single: true, ByName: true, Usage: "give the program the variable `NAME=VALUE`, such as 'BROKERS={brokers}' for the broker's address; repeatable"},
		{Name: "env-file", Group: Program, Field: &v.EnvFile, Single: true, Path: whole, Usage: "give the program the variables of the dotenv `FILE` that are not set otherwise"},
		{Name: "template", Group: Program, Field: &v.Templates, Single: true, Path: whole, Usage: "copy the config `FILE` to {dir}, the directory of each run, and replace its placeholders; repeatable"},
		{Name: "setup", Group: Program, Field: &v.Setup, Single: true, Usage: "run `COMMAND` before each run"},
		{Name: "teardown", Group: Program, Field: &v.Teardown, Single: true, Usage: "run `COMMAND` after each run, also after Ctrl-C"},
		{Name: "signal", Group: Program, Field: &v.Signal, Single: true, Usage: "kill or pause a container or a daemon with `COMMAND`, such as 'docker kill --signal {signal} billing-{run}'"},
		{Name: "instances", Group: Program, Field: &v.Instances, Max: 2, Usage: "run at most `N` instances of a consumer at a time, 1 or 2 (default: 2 if it joins a group)"},
		{Name: "listen", Group: Program, Field: &v.Listen, Usage: "serve Kafka at the fixed address `HOST:PORT`, which allows only one run at a time"},

		{Name: "dependency", Group: Dependencies, Field: &v.Dependencies, Single: true, Path: afterStub, Absolute: true, ByName: true, Usage: "put a proxy in front of a database or an API, as `NAME=URL`; the program finds the proxy's URL in the variable NAME. NAME alone takes the URL from that variable; repeatable"},
		{Name: "confine", Group: Dependencies, Field: &v.Confine, Single: true, IsOn: true, Usage: ConfineUsage},
		{Name: "may-connect", Group: Dependencies, Field: &v.MayConnect, Single: true, Usage: MayConnectUsage},
		{Name: "may-change", Group: Dependencies, Field: &v.MayChange, Single: true, Usage: "with --upstream, let the runs change the topic, group or transactional id `NAME`, although the cluster had it before; repeatable"},
		{Name: "calls", Group: Dependencies, Field: &v.Calls, Single: true, Usage: "check that the program's HTTP calls that match `PATTERN`, such as 'POST /charges', are neither lost nor repeated; repeatable"},
		{Name: "calls-key", Group: Dependencies, Field: &v.CallsKey, Single: true, Usage: "calls with the same `HEADER` count once (default: Idempotency-Key)"},
		{Name: "effects", Group: Dependencies, Field: &v.Effects, Single: true, Usage: "read what the program has written outside Kafka with `COMMAND`, which prints one line for each write"},
		{Name: "copy", Group: Dependencies, Field: &v.Copies, Single: true, Usage: "always compare the keys of the Redis dependency `NAME`; with a placeholder in a URL of Redis or MySQL, also make the copy whose data is compared; repeatable"},
		{Name: "allow-foreign-writes", Group: Dependencies, Field: &v.AllowForeignWrites, Single: true, Usage: "let the program change real data outside its copy of the database: roles, other databases, foreign tables and dblink"},

		{Name: "list", Group: Cells, Field: &v.List, Usage: "run without faults, and list the outputs and cells"},
		{Name: "only", Group: Cells, Field: &v.Only, Usage: "run only the cells that match `PATTERN`, such as kill; repeatable"},
		{Name: "max-kinds", Group: Cells, Field: &v.MaxKinds, Max: spec.MostKinds, Usage: "test up to `N` kinds of records (default 12), or N kinds of requests beside the first of each route (default 20)"},
		{Name: "repeat", Group: Cells, Field: &v.Repeat, Max: sweep.MaxRepeat, Usage: "run each cell `N` times"},
		{Name: "disturb", Group: Cells, Field: &v.Disturb, Usage: "add a cell in which `COMMAND` disrupts a dependency for a moment"},
		{Name: "response", Group: Cells, Field: &v.Responses, Path: afterName, ByName: true, Usage: "add cells in which an HTTP dependency returns the error response that you have saved in a file, as `NAME=FILE`; repeatable"},
		{Name: "outage", Group: Cells, Field: &v.Outage, Usage: "for a program that ends: how long a long-outage lasts at most, and a crashed leader stays down (default: 25s and 500ms)"},

		{Name: "expect", Group: Outcomes, Field: new([]string), Usage: "expect `exactly-once|at-least-once` of all outputs, or of one topic or table, as in invoices=at-least-once; repeatable"},
		{Name: "last", Group: Outcomes, Field: &v.Last, Single: true, Usage: "compare only the last value of each key in a topic, or one JSON field of that value, as `TOPIC[=FIELD]`; repeatable"},
		{Name: "given-up", Group: Outcomes, Field: &v.GivenUp, Usage: "work is given up on purpose, and not lost, if the program writes it with the status `NAME`, or to a topic or table of that name; repeatable"},
		{Name: "allow", Group: Outcomes, Field: &v.Allowed, Usage: "let `WHAT` pass: cells, an outcome or a note, or CELLS=OUTCOME, such as kill=duplicated; repeatable"},
		{Name: "forbid", Group: Outcomes, Field: &v.Forbid, Usage: "fail for `WHAT`, which is written as for --allow, such as blocked; repeatable"},

		{Name: "verbose", Group: Reports, Field: &v.Verbose, Usage: "list each cell in the report, and say what was tried also if the sweep fails"},
		{Name: "baseline", Group: Reports, Field: &v.Earlier, Path: whole, Usage: "fail only for bugs that the JSON report `FILE` lacks"},

		{Name: "quick", Group: Speed, Field: &v.Quick, Usage: "run only the cells that find the most bugs, for each kind of record"},
		{Name: "parallel", Group: Speed, Field: &v.Parallel, Max: maxParallel, Usage: "`N` runs at a time (default: by CPU and memory)"},
		{Name: "fail-fast", Group: Speed, Field: &v.FailFast, Usage: "end at the first bug that is confirmed"},
		{Name: "wait", Group: Speed, Field: &v.Wait, Single: true, Usage: "wait this long for late outputs"},
		{Name: "timeout", Group: Speed, Field: &v.Timeout, Single: true, Usage: "limit the time of each run (default: 3m for a service or an application, and 1m in a sweep of a program that ends, without its waits for a dropped or delayed response)"},
		{Name: "abort-transactions", Group: Speed, Field: &v.AbortTransactions, Single: true, Usage: "abort a killed program's transactions at once"},
		{Name: "plain-starts", Group: Speed, Field: &v.PlainStarts, Usage: "do not speed up starts: set no JAVA_TOOL_OPTIONS or NODE_COMPILE_CACHE, and extract no jar"},

		{Name: "ordered", Field: new(bool)},
		{Name: "schema", Field: new([]string), Path: afterSchema},
		{Name: "key-schema", Field: new([]string), Path: afterSchema},
	}
}

// Parsed returns the options of the sweep.
func (v *Values) Parsed() (sweep.Options, error) {
	o := v.Options
	for _, entry := range v.Allowed {
		a, err := sweep.ParseSelector(&v.Program, entry)
		if err != nil {
			return o, fmt.Errorf("--allow %w", err)
		}
		o.Allow = append(o.Allow, a)
	}
	return o, nil
}

// InDir returns a value of a scenario file in dir, with its path as the command line would have it.
func (f *Flag) InDir(dir, value string) string {
	if f.Path == "" {
		return value
	}
	m := regexp.MustCompile(f.Path).FindStringSubmatch(value)
	if m == nil || filepath.IsAbs(value[len(m[1]):]) {
		return value
	}
	if f.Absolute {
		dir, _ = filepath.Abs(dir)
	}
	return m[1] + filepath.Join(dir, value[len(m[1]):])
}
