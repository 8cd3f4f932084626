package fencepost

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/optional"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// A Program is what SweepCommand runs. Its fields are the flags of the command fencepost sweep, see docs/program.md.
// In all commands {dir}, {port}, {brokers}, {run} and the other placeholders are replaced. The flags of the broker, such as --ordered,
// --registry and --schema, are options of SweepBroker.
type Program struct {
	Command []string
	Dir     string // in which the commands run; "" for the current directory
	Service bool   // it does not end by itself; input implies that

	Input      map[string][]any  // the values of each topic, see Broker.Write
	InputFiles map[string]string // the file or the folder of each topic
	InputKey   string            // the JSON field of a value that is its key

	// These are command lines for a shell.
	Setup   string // runs before each run
	Effects string // prints one line for each effect outside Kafka
	Disturb string // disrupts a dependency for a moment

	Last              []string      // TOPIC[=FIELD] of each topic that holds updates of an aggregate
	AbortTransactions bool          // those of a killed process
	Timeout           time.Duration // of one run; 0 for the default
	Parallel          int           // runs at a time; 0 for the default

	Dependencies map[string]string // the URL of each variable, or "" for its value; see docs/program.md#databases-and-apis
	Calls        []string          // the HTTP requests that are effects, such as "POST /charges"
	CallsKey     string            // the header by which a server recognizes a repeated request
	Expect       map[string]string // "at-least-once" or "exactly-once", for single topics, tables or calls
	Responses    map[string]string // the file with a response by which an HTTP dependency rejects a call, for each variable

	Env         map[string]string // variables, such as "BROKERS": "{brokers}"
	EnvFile     string            // a dotenv file with further variables
	Templates   []string          // files that are copied to {dir}
	Listen      string            // the address of the broker, if the program has it in its code
	InputFormat string            // of InputFiles, if they are exports of another tool
	Instances   int               // 1 if it never runs twice; 2 lets {instance} be replaced

	Teardown string // a command line that runs after each run
	Signal   string // a command line that sends {signal} to a service that is no child of Command

	Wait     time.Duration // for outputs that come late
	Forbid   []string      // the cells, outcomes and notes that fail the test, written as in Allow
	FailFast bool          // end at the first bug that is confirmed
	Quick    bool          // run only the cells that find the most bugs

	Baseline string // the file with the JSON report of an earlier sweep; only new bugs fail the test
	Report   string // a file that gets the report: JSON for .json, JUnit for .xml, a page for .html, else text
	Repeat   int    // how often each cell runs
	MaxKinds int    // of records, or further kinds of requests, that get cells; 0 for the default
	List     bool   // stop after the runs without faults, and log the cells

	Allow []string // what may go wrong: a pattern of cells, an outcome or a note, or PATTERN=OUTCOME

	// These describe an application.
	Requests  string            // a .http file, whose requests are the input
	Processes map[string]string // a command line for a shell, by the name of the process; in place of Command
	Retry     bool              // after no response or a 5xx, also retry the requests that have no idempotency key

	RequestsKeys []string          // the headers, parameters and fields that are idempotency keys, such as "params.request_id"
	RequestsEnv  string            // the environment in http-client.env.json, if that has several
	RequestsVars map[string]string // variables of the requests, such as "host": "127.0.0.1:{port:web}"

	AllowForeignWrites bool // each run may write to data that has no copy: roles, other databases, foreign tables and dblink

	Copies []string // the names of the Dependencies on Redis whose keys are outputs and no cache; with a placeholder in a URL of Redis or MySQL, it also makes the copy

	// A program reaches only the servers of its run, and changes only its copy of Dir.
	// That needs Linux. FENCEPOST_CONFINE=false turns that off for a machine.
	MayConnect []string // also allow these: HOST:PORT, or the path of a unix socket
	MayWrite   []string // let it change these real folders and files, which all runs then share
	Unconfined bool     // let it reach any server, and change any file outside its copy
	Confine    bool     // confine it, even with FENCEPOST_CONFINE=false or Unconfined

	MayChange []string // the topics, groups and transactional ids that the runs may change, although the cluster of Upstream had them before

	GivenUp []string // the statuses, topics and tables by which the program records that it has given up a record or a request

	PlainStarts bool // do not tune the JVM or Node, and extract no Spring Boot jar, so starts are slower

	KeySeparator string // between the key and the value in each line of InputFiles
	Verbose      bool   // the text report lists each cell

	// Inputs has TOPIC=FILE in the order of the events, and a topic may come several times. InputFiles and then Input follow,
	// each sorted by topic, because a map has no order.
	Inputs  []string
	InOrder bool // feed each file only after the program has handled the one before
}

// SweepCommand runs a program once for each kind of fault, and fails the test with the report if the sweep is FAILED or UNDECIDED.
// Otherwise it logs the report. A service is fed its input, killed and started again.
func SweepCommand(t kafkatest.TB, p Program, options ...kafkatest.SweepOption) {
	t.Helper()
	c := newSweepConfig(options)
	ctx, stop := sweepContext(t)
	defer stop()
	swept, err := p.sweep(ctx, t, &c)
	if err != nil {
		t.Fatalf("fencepost: %v", err)
		return
	}
	for i := range swept.Findings {
		swept.Findings[i].Repeat = repeatInGo(swept.RepeatOf(&swept.Findings[i]))
	}
	if only, outage := swept.LongerOutage(); only != nil {
		swept.TestWith = fmt.Sprintf("%s, kafkatest.SweepOutage(%s)", repeatInGo(result.Repeat{Only: only}), text.GoDuration(outage))
	}
	if q := swept.Question; q != nil {
		q.Allow, q.Forbid = answersInGo(q)
	}
	if p.Report != "" {
		if err := report.WriteFile(p.Report, swept); err != nil {
			t.Errorf("fencepost: %v", err)
		}
	}
	var text strings.Builder
	report.Write(&text, swept, report.Text, report.Style{}) // a Builder does not fail
	switch {
	case ctx.Err() != nil:
		t.Errorf("fencepost: interrupted after %d of %d cells: %v\n%s", len(swept.Cells), swept.Planned, context.Cause(ctx), &text)
	case !swept.Passed():
		t.Errorf("%s", strings.TrimSpace(text.String()))
	default:
		t.Logf("%s", strings.TrimSpace(text.String()))
	}
}

// answersInGo returns the answers to an undecided sweep as fields and options.
func answersInGo(q *result.Question) (ifRight, ifBug string) {
	field := func(name string, values []string) []string {
		if len(values) == 0 {
			return nil
		}
		return []string{name + ": []string{" + quotedList(values) + "} in the Program"}
	}
	right := field("Allow", q.Values)
	for _, pattern := range q.Ignore {
		right = append(right, fmt.Sprintf("kafkatest.SweepBroker(kafkatest.Ignore(%q))", pattern))
	}
	return text.JoinAnd(right), text.JoinAnd(slices.Concat(field("Forbid", q.Values), field("Calls", q.Calls), field("Copies", q.Copies)))
}

// sweepContext ends with Ctrl-C, and shortly before go test times out. Otherwise the programs would outlive the test.
func sweepContext(t kafkatest.TB) (_ context.Context, stop func()) {
	const cleanup = 3 * time.Second
	signaled, restore := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ctx, cancel := signaled, func() {}
	if t, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if deadline, ok := t.Deadline(); ok {
			ctx, cancel = context.WithDeadline(ctx, deadline.Add(-cleanup))
		}
	}
	return ctx, func() {
		interrupted := signaled.Err() != nil
		cancel()
		restore()
		if self, err := os.FindProcess(os.Getpid()); interrupted && err == nil {
			self.Signal(os.Interrupt) // then the other tests run
		}
	}
}

func (p *Program) sweep(ctx context.Context, t kafkatest.TB, c *sweepConfig) (*result.Result, error) {
	if len(p.Command)+len(p.Processes) == 0 {
		return nil, errors.New("missing Command in the Program")
	}
	var broker *server.Config
	var err error
	brokerFiles := text.FilesReadBy(func() { broker, err = server.NewConfig(c.Broker) })
	if err != nil {
		return nil, err
	}
	o, err := p.values(c).Parsed()
	if err != nil {
		return nil, err
	}
	isOnHere, err := confine.IsOnHere()
	if err != nil {
		return nil, err
	}
	o.Confine = o.Confine && (isOnHere || p.Confine)
	o.IsCrowded = new(process.Load).IsCrowded
	o.Progress = func(step sweep.Progress) {
		if step.Note != "" {
			t.Logf("fencepost: %s", step.Note)
		}
	}
	o.Schemas, o.Start = optional.RegistryOf(broker).Flags, launcher(c.Broker, o.Promises)
	o.Secrets = append(broker.Users.Passwords(), configs.Secrets(broker.BrokerConfigs)...)
	for _, pattern := range slices.Concat(c.Only, c.Skip) {
		if err := sweep.CheckPattern(&o.Program, pattern); err != nil {
			return nil, err
		}
	}
	dir, err := os.MkdirTemp("", "fencepost-input-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if o.Inputs, err = p.inputs(dir); err != nil {
		return nil, err
	}
	if err := p.checkReport(&o, slices.Concat(brokerFiles, broker.TLSFiles)); err != nil {
		return nil, err
	}
	return sweep.Run(ctx, o)
}

// checkReport returns an error if the report would replace a file that the sweep reads.
func (p *Program) checkReport(o *sweep.Options, brokerFiles []string) error {
	if p.Report == "" {
		return nil
	}
	sources := o.Sources()
	sources.Add("the broker's options", brokerFiles...)
	return sources.CheckReport(p.Report)
}

// values returns the program as the values of the command's flags, without its input.
func (p *Program) values(c *sweepConfig) *flagtable.Values {
	program := spec.Program{
		Command: p.Command, Dir: p.Dir, Service: p.Service, Instances: p.Instances, Env: pairs(p.Env), EnvFile: p.EnvFile, Templates: p.Templates, Listen: p.Listen,
		Processes: pairs(p.Processes), Requests: p.Requests, Retry: p.Retry, InOrder: p.InOrder, InputKey: p.InputKey, KeySeparator: p.KeySeparator, InputFormat: p.InputFormat, MaxKinds: p.MaxKinds,
		RequestsKeys: p.RequestsKeys, RequestsEnv: p.RequestsEnv, RequestsVars: pairs(p.RequestsVars),
		Setup: p.Setup, Teardown: p.Teardown, Effects: p.Effects, Disturb: p.Disturb, Signal: p.Signal,
		Dependencies: pairs(p.Dependencies), Calls: p.Calls, CallsKey: p.CallsKey, Responses: pairs(p.Responses), AllowForeignWrites: p.AllowForeignWrites, Copies: p.Copies,
		Confine: p.Confine || !p.Unconfined, MayConnect: p.MayConnect, MayWrite: p.MayWrite, MayChange: slices.Concat(p.MayChange, c.MayChange),
		Last: p.Last, GivenUp: p.GivenUp, Promises: pairs(p.Expect), Wait: p.Wait, AbortTransactions: p.AbortTransactions,
	}
	for i, name := range slices.Sorted(maps.Keys(p.Dependencies)) {
		if p.Dependencies[name] == "" {
			program.Dependencies[i] = name
		}
	}
	selection := sweep.Selection{Only: c.Only, Skip: c.Skip, Quick: p.Quick}
	return &flagtable.Values{Allowed: slices.Concat(p.Allow, c.Allow), Options: sweep.Options{
		Program: program, Selection: selection, Forbid: p.Forbid, FailFast: p.FailFast,
		Earlier: p.Baseline, Repeat: p.Repeat, List: p.List, Delay: c.Delay, Outage: c.Outage, Timeout: p.Timeout, Parallel: p.Parallel,
		PlainStarts: p.PlainStarts, Verbose: p.Verbose,
	}}
}

// pairs returns NAME=VALUE for each entry, sorted.
func pairs(m map[string]string) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		all = append(all, name+"="+m[name])
	}
	return all
}

// inputs returns TOPIC=FILE for all input. It writes the values to files in dir.
func (p *Program) inputs(dir string) (inputs []string, err error) {
	inputs = slices.Concat(p.Inputs, pairs(p.InputFiles))
	for i, topic := range slices.Sorted(maps.Keys(p.Input)) {
		records, err := readback.RecordsOf(p.Input[topic])
		if err != nil {
			return nil, fmt.Errorf("input of %s: %w", topic, err)
		}
		var lines bytes.Buffer
		for _, r := range records {
			if err := json.NewEncoder(&lines).Encode(r); err != nil {
				return nil, fmt.Errorf("input of %s: %w", topic, err)
			}
		}
		file := filepath.Join(dir, fmt.Sprint(i, ".jsonl"))
		if err := os.WriteFile(file, lines.Bytes(), 0o600); err != nil {
			return nil, err
		}
		inputs = append(inputs, topic+"="+file)
	}
	return inputs, nil
}

// launcher returns the function that starts the broker of one run.
func launcher(options []kafkatest.Option, promises []string) func(stage.Launch) (play.Broker, error) {
	return func(l stage.Launch) (play.Broker, error) {
		all := append([]kafkatest.Option{kafkatest.Seed(sweep.DefaultSeed)}, options...)
		for _, promise := range promises {
			all = append(all, kafkatest.Expect(naming.InRun(promise, l.Run)))
		}
		b, err := l.Start(HTTP, all...)
		if err != nil {
			return nil, err // a nil *Broker would be no nil play.Broker
		}
		return b, nil
	}
}

// repeatInGo returns the options of a sweep that repeats a finding.
func repeatInGo(repeat result.Repeat) string {
	options := "kafkatest.SweepOnly(" + quotedList(repeat.Only) + ")"
	if forbidden := repeat.Forbid; len(forbidden) > 0 {
		options += ", and Forbid: []string{" + quotedList(forbidden) + "} in the Program"
	}
	return options
}

func quotedList(names []string) string {
	var quoted []string
	for _, name := range names {
		quoted = append(quoted, strconv.Quote(name))
	}
	return strings.Join(quoted, ", ")
}
