// Package flagtable lists the flags of a sweep that are also keys of a scenario file. The command declares its flags from
// this table, and the package scenario reads its keys from it. The package checks no values, because the sweep does.
package flagtable

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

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
	ConfineUsage    = "keep the program from other servers and from changing your files; needs Linux"
	MayConnectUsage = "`ADDRESS`: let the program reach this HOST:PORT or socket; repeatable"
	MayWriteUsage   = "`PATH`: let the program change this real folder or file; repeatable"
)

// maxParallel is far more runs at a time than a sweep has cells.
const maxParallel = 1000

// Flags returns the table, with fields that point into v. Within a group, its order is that of the help text.
func (v *Values) Flags() []Flag {
	return []Flag{
		{Name: "input", Group: Records, Field: &v.Inputs, Single: true, Path: afterName, Usage: "`TOPIC=FILE`: feed the records of a file or folder to a topic; repeatable"},
		{Name: "in-order", Group: Records, Field: &v.InOrder, Single: true, Usage: "feed each file after the one before is handled"},
		{Name: "input-key", Group: Records, Field: &v.InputKey, Single: true, Usage: "`FIELD`: take each record's key from this JSON field"},
		{Name: "key-separator", Group: Records, Field: &v.KeySeparator, Single: true, Usage: "`TEXT`: split each line into key and value at this text"},
		{Name: "input-format", Group: Records, Field: &v.InputFormat, Single: true, Usage: recordfile.FormatUsage},
		{Name: "service", Group: Records, Field: &v.Service, Single: true, Usage: "the program runs until it is stopped, or exits only when it is idle"},

		{Name: "requests", Group: Requests, Field: &v.Requests, Path: whole, Usage: "`FILE`: send the HTTP requests of this .http file"},
		{Name: "requests-env", Group: Requests, Field: &v.RequestsEnv, Usage: "`NAME`: use this environment of http-client.env.json"},
		{Name: "requests-var", Group: Requests, Field: &v.RequestsVars, ByName: true, Usage: "`NAME=VALUE`: set a variable of the .http file; repeatable"},
		{Name: "requests-key", Group: Requests, Field: &v.RequestsKeys, Usage: "`NAME`: retry requests that have this idempotency key; repeatable"},
		{Name: "retry", Group: Requests, Field: &v.Retry, Usage: "also retry requests that have no idempotency key"},

		{Name: "process", Group: Program, Field: &v.Processes, Usage: "`NAME=COMMAND`: run one of several processes, in place of PROGRAM; repeatable"},
		{Name: "env", Group: Program, Field: &v.Env, Single: true, ByName: true, Usage: "`NAME=VALUE`: set a variable, such as 'BROKERS={brokers}'; repeatable"},
		{Name: "env-file", Group: Program, Field: &v.EnvFile, Single: true, Path: whole, Usage: "`FILE`: take the variables that are not set from this file"},
		{Name: "template", Group: Program, Field: &v.Templates, Single: true, Path: whole, Usage: "`FILE`: copy a file to {dir}, and fill in its placeholders; repeatable"},
		{Name: "setup", Group: Program, Field: &v.Setup, Single: true, Usage: "`COMMAND`: run this before each run"},
		{Name: "teardown", Group: Program, Field: &v.Teardown, Single: true, Usage: "`COMMAND`: run this after each run, also after Ctrl-C"},
		{Name: "signal", Group: Program, Field: &v.Signal, Single: true, Usage: "`COMMAND`: send {signal} to a container with this command"},
		{Name: "instances", Group: Program, Field: &v.Instances, Max: 2, Usage: "`1|2`: limit the instances (default: 2 if it joins a group)"},
		{Name: "listen", Group: Program, Field: &v.Listen, Usage: "`HOST:PORT`: serve Kafka at a fixed address, one run at a time"},

		{Name: "dependency", Group: Dependencies, Field: &v.Dependencies, Single: true, Path: afterStub, Absolute: true, ByName: true, Usage: "`NAME=URL`: put a proxy in front of a database or an API; the program finds it in the variable NAME; repeatable"},
		{Name: "confine", Group: Dependencies, Field: &v.Confine, Single: true, IsOn: true, Usage: ConfineUsage},
		{Name: "may-connect", Group: Dependencies, Field: &v.MayConnect, Single: true, Usage: MayConnectUsage},
		{Name: "may-write", Group: Dependencies, Field: &v.MayWrite, Single: true, Path: whole, Usage: MayWriteUsage},
		{Name: "may-change", Group: Dependencies, Field: &v.MayChange, Single: true, Usage: "`NAME`: allow changes to this topic or group of --upstream; repeatable"},
		{Name: "calls", Group: Dependencies, Field: &v.Calls, Single: true, Usage: "`PATTERN`: compare only these HTTP calls, such as 'POST /charges', and fail if they differ; repeatable"},
		{Name: "calls-key", Group: Dependencies, Field: &v.CallsKey, Single: true, Usage: "`HEADER`: calls with the same value in this header count once (default: Idempotency-Key)"},
		{Name: "effects", Group: Dependencies, Field: &v.Effects, Single: true, Usage: "`COMMAND`: this prints a line for each write outside Kafka"},
		{Name: "copy", Group: Dependencies, Field: &v.Copies, Single: true, Usage: "`NAME`: fail if the keys of this Redis dependency differ, also beside other outputs; repeatable"},
		{Name: "allow-foreign-writes", Group: Dependencies, Field: &v.AllowForeignWrites, Single: true, Usage: "let the program change real data outside its copy"},

		{Name: "list", Group: Cells, Field: &v.List, Usage: "run without faults, and list the outputs and cells"},
		{Name: "only", Group: Cells, Field: &v.Only, Usage: "`PATTERN`: run only the cells that match, such as kill; repeatable"},
		{Name: "max-kinds", Group: Cells, Field: &v.MaxKinds, Max: spec.MostKinds, Usage: "`N`: test up to N kinds of input (default: 12 for records, 20 for requests)"},
		{Name: "repeat", Group: Cells, Field: &v.Repeat, Max: sweep.MaxRepeat, Usage: "run each cell `N` times"},
		{Name: "disturb", Group: Cells, Field: &v.Disturb, Usage: "`COMMAND`: add a cell in which this disrupts a dependency"},
		{Name: "response", Group: Cells, Field: &v.Responses, Path: afterName, ByName: true, Usage: "`NAME=FILE`: add cells in which an API returns this saved error; repeatable"},
		{Name: "outage", Group: Cells, Field: &v.Outage, Usage: "limit the length of a long-outage (default: until the client gives up)"},

		{Name: "expect", Group: Outcomes, Field: new([]string), Usage: "`[OUTPUT=]PROMISE`: exactly-once or at-least-once, of all outputs or of one topic or table; repeatable"},
		{Name: "last", Group: Outcomes, Field: &v.Last, Single: true, Usage: "`TOPIC[=FIELD]`: compare only the last value of each key; repeatable"},
		{Name: "given-up", Group: Outcomes, Field: &v.GivenUp, Usage: "`NAME`: this status, topic or table marks work as given up; repeatable"},
		{Name: "allow", Group: Outcomes, Field: &v.Allowed, Usage: "`WHAT`: let cells, an outcome or a note pass, as in kill=duplicated; repeatable"},
		{Name: "forbid", Group: Outcomes, Field: &v.Forbid, Usage: "`WHAT`: fail for cells, an outcome or a note; repeatable"},

		{Name: "verbose", Group: Reports, Field: &v.Verbose, Usage: "list each cell, and all that was tried"},
		{Name: "baseline", Group: Reports, Field: &v.Earlier, Path: whole, Usage: "`FILE`: fail only for bugs that this JSON report lacks"},

		{Name: "quick", Group: Speed, Field: &v.Quick, Usage: "run only the cells that find the most bugs"},
		{Name: "parallel", Group: Speed, Field: &v.Parallel, Max: maxParallel, Usage: "`N`: runs at a time (default: by CPU and memory)"},
		{Name: "fail-fast", Group: Speed, Field: &v.FailFast, Usage: "end at the first bug that is confirmed"},
		{Name: "wait", Group: Speed, Field: &v.Wait, Single: true, Usage: "wait this long for late outputs"},
		{Name: "timeout", Group: Speed, Field: &v.Timeout, Single: true, Usage: "limit each run (default: 3m for a service, 1m in a sweep of a program that ends)"},
		{Name: "abort-transactions", Group: Speed, Field: &v.AbortTransactions, Single: true, Usage: "abort a killed program's transactions at once"},
		{Name: "plain-starts", Group: Speed, Field: &v.PlainStarts, Usage: "do not speed up the starts of Java and Node"},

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
	joined := m[1] + filepath.Join(dir, value[len(m[1]):])
	if strings.HasSuffix(value, "/") {
		joined += "/" // it tells --may-write that a missing path is a directory
	}
	return joined
}
