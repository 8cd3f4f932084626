package spec

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
)

// A Program is what a sweep runs, and what the user has said about it.
type Program struct {
	Command   []string
	Processes []string // NAME=COMMAND, with a command line for a shell; in place of Command
	Dir       string   // in which the commands run; "" for the current directory
	Service   bool     // it does not end by itself
	Instances int      // that may run at a time: 1 or 2; 0 if the user has not said it
	Env       []string // NAME=VALUE
	EnvFile   string   // with further variables, which all others win over
	FileEnv   []string // NAME=VALUE of that file, see Resolve
	Templates []string // files that are copied to {dir}
	Listen    string   // the address of the broker; "" for a free port

	Requests string // a .http file, whose requests are the input
	Retry    bool   // a request without an idempotency key is sent again, too, after no response or a 5xx

	RequestsKeys []string // the headers, parameters and fields that are idempotency keys
	RequestsEnv  string   // the environment in http-client.env.json
	RequestsVars []string // NAME=VALUE, for the variables of the file

	Inputs       []string // TOPIC=FILE
	InOrder      bool     // each file is fed only after the program has handled the one before
	InputKey     string   // the JSON field that is the key of each input record
	KeySeparator string   // between the key and the value in each line of the input
	InputFormat  string
	MaxKinds     int          // of records, or of further operations, that get cells; 0 for the default
	Schemas      schema.Flags // with which the input is encoded; the broker must have the same

	// These are command lines for a shell.
	Setup    string // runs before each run
	Teardown string // runs after each run
	Effects  string // prints one line for each effect outside Kafka
	Disturb  string // breaks a dependency for a moment
	Signal   string // sends {signal} to a service that is no child of Command

	Dependencies []string // NAME=URL, or NAME until Resolve
	Calls        []string // patterns of the HTTP requests that are effects
	CallsKey     string   // the header by which a server recognizes a repeated request
	Responses    []string // NAME=FILE, with a response by which a dependency rejects a call

	guessedLogins map[string]guessedLogin // by dependency, see Resolve

	Confine    bool     // the program reaches only the servers of its run, and changes only its own files
	MayConnect []string // and these: HOST:PORT, or the path of a unix socket
	MayWrite   []string // the files and folders of the user that all runs share, and may change

	AllowForeignWrites bool     // a run may write to data that has no copy: roles, other databases, foreign tables and dblink
	Copies             []string // the dependencies whose keys are always compared, and that are copied in spite of a placeholder

	MayChange []string // the topics, groups and transactional ids of a real cluster that a run may change, although they exist

	Last              []string      // TOPIC[=FIELD] of each aggregate
	Promises          []string      // OUTPUT=PROMISE, for outputs with another promise than the rest
	GivenUp           []string      // the statuses, topics and tables by which the program records that it has given up
	Wait              time.Duration // for outputs that come late
	AbortTransactions bool          // of a process that has ended
}

// Managed reports whether anything but the command is set. Only then are all placeholders replaced, because an ordinary
// command line may have braces.
func (p *Program) Managed() bool {
	lists := len(p.Inputs) + len(p.Last) + len(p.Env) + len(p.Templates) + len(p.Dependencies)
	return p.MayServe() || lists > 0 || p.Instances > 0 || p.EnvFile+p.Setup+p.Teardown+p.Effects+p.Disturb+p.Signal != ""
}

// MayServe reports whether the program is first run as a service.
func (p *Program) MayServe() bool { return p.isService() || len(p.Inputs) > 0 }

// RepeatsWork reports whether a single run gives the program input or dependencies of its own. Otherwise it runs the program as the user would.
func (p *Program) RepeatsWork() bool { return len(p.Inputs)+len(p.Dependencies) > 0 }

// isService reports whether the user has said that the program does not end by itself.
func (p *Program) isService() bool { return p.Service || len(p.Processes) > 0 || p.Requests != "" }

// Limits of what describes a program.
const (
	maxInputs       = 100
	maxEnv          = 1000
	maxDependencies = 32
	maxGivenUp      = 1000
	maxKeys         = 100
	maxWait         = 24 * time.Hour
)

// MostKinds is the limit of Program.MaxKinds.
const MostKinds = 1000

var envEntry = text.Regexp(`^[^=\x00]+=[^\x00]*$`)

func (p *Program) check() error {
	if err := errors.Join(p.checkProcesses(), p.checkRequests(), confine.CheckAddresses(p.MayConnect), workdir.CheckMayWrite(p.MayWrite)); err != nil {
		return err
	}
	switch {
	case len(p.Inputs) > maxInputs:
		return fmt.Errorf("%d input files: want at most %d", len(p.Inputs), maxInputs)
	case len(p.Env) > maxEnv || len(p.Dependencies) > maxDependencies:
		return fmt.Errorf("too many of --env or --dependency: want at most %d and %d", maxEnv, maxDependencies)
	case len(p.GivenUp) > maxGivenUp:
		return fmt.Errorf("too many of --given-up: want at most %d", maxGivenUp)
	case slices.ContainsFunc(p.GivenUp, func(name string) bool { return strings.TrimSpace(name) == "" }):
		return errors.New("empty --given-up: want a status, topic or table, such as FAILED")
	case p.InOrder && len(p.Inputs) == 0:
		return errors.New("--in-order needs --input; to check the order of outputs, use --ordered")
	case p.InputKey != "" && len(p.Inputs) == 0:
		return errors.New("--input-key needs --input")
	case p.KeySeparator != "" && len(p.Inputs) == 0:
		return errors.New("--key-separator needs --input")
	case p.InputFormat != "" && len(p.Inputs) == 0:
		return errors.New("--input-format needs --input")
	case p.Disturb != "" && !p.MayServe():
		return errors.New("--disturb needs --input or --service")
	case p.Wait != 0 && !p.MayServe():
		return errors.New("--wait needs --input or --service")
	case p.Wait < 0 || p.Wait > maxWait:
		return fmt.Errorf("invalid --wait %s: want up to %s", p.Wait, maxWait)
	case p.MaxKinds < 0 || p.MaxKinds > MostKinds:
		return fmt.Errorf("invalid --max-kinds %d: want 1 to %d", p.MaxKinds, MostKinds)
	case p.Instances < 0 || p.Instances > 2:
		return fmt.Errorf("invalid --instances %d: want 1 or 2", p.Instances)
	case p.Signal != "" && !strings.Contains(p.Signal, "{signal}"):
		return errors.New("invalid --signal: want a command with {signal}, such as 'docker kill --signal {signal} billing-{run}-{instance}'")
	}
	if err := protect.CheckAllowed(p.MayChange); err != nil {
		return fmt.Errorf("invalid --may-change: %w", err)
	}
	if err := CheckEnv(p.Env); err != nil {
		return err
	}
	if _, _, err := net.SplitHostPort(p.Listen); err != nil && p.Listen != "" {
		return fmt.Errorf("invalid --listen %q: want HOST:PORT, such as 127.0.0.1:9092", p.Listen)
	}
	return nil
}

// CheckEnv returns an error for an invalid value of --env.
func CheckEnv(env []string) error {
	for _, entry := range env {
		if name, _, _ := strings.Cut(entry, "="); !envEntry().MatchString(entry) {
			return fmt.Errorf("invalid --env %q: want NAME=VALUE, such as 'BROKERS={brokers}'", name)
		}
	}
	return nil
}

// inputTopics returns the topics of the input in the user's order, each once.
func (p *Program) inputTopics() (topics []string) {
	for _, spec := range p.Inputs {
		if topic, _, _ := strings.Cut(spec, "="); !slices.Contains(topics, topic) {
			topics = append(topics, topic)
		}
	}
	return topics
}

// aggregates returns the parts of Program.Last, by topic.
func (p *Program) aggregates() (map[string]compare.Part, error) {
	parts := make(map[string]compare.Part)
	for _, spec := range p.Last {
		topic, field, hasField := strings.Cut(spec, "=")
		id, err := identity.Value, error(nil)
		if hasField {
			id, err = identity.Parse("field=" + field)
		}
		if topic == "" || err != nil {
			return nil, fmt.Errorf("invalid --last %q: want TOPIC or TOPIC=FIELD, such as totals=sum", spec)
		}
		parts[topic] = PartOf(id)
	}
	return parts, nil
}

func PartOf(id identity.Identity) compare.Part {
	return func(r *compare.Record) ([]byte, bool) {
		headers := make([]identity.Header, len(r.Headers))
		for i, h := range r.Headers {
			headers[i] = identity.Header{Key: h.Key, Value: h.Value}
		}
		return id.Of(r.Key, r.Value, headers)
	}
}

// promises returns whether the outputs of Program.Promises may have duplicates, by name.
func (p *Program) promises() (map[string]bool, error) {
	all := make(map[string]bool)
	choices := []string{string(verdict.PromiseExactlyOnce), string(verdict.PromiseAtLeastOnce)}
	for _, spec := range p.Promises {
		i := strings.LastIndexByte(spec, '=')
		if i <= 0 || !slices.Contains(choices, spec[i+1:]) {
			return nil, fmt.Errorf("invalid --expect %q: want %s, or OUTPUT= before one of them", spec, text.JoinOr(choices))
		}
		all[spec[:i]] = spec[i+1:] == string(verdict.PromiseAtLeastOnce)
	}
	return all, nil
}

// RegistryVariable is the name of the schema registry as a dependency.
const RegistryVariable = "SCHEMA_REGISTRY_URL"

// DependencyNames returns the names with which the cells at dependencies may begin.
func (p *Program) DependencyNames() []string {
	names := []string{RegistryVariable}
	for _, spec := range p.Dependencies {
		name, _, _ := strings.Cut(spec, "=")
		names = append(names, name)
	}
	return names
}

func (p *Program) dependencies() (all []dependency.Spec, err error) {
	for _, spec := range p.Dependencies {
		d, err := dependency.Parse(spec)
		if err != nil {
			return nil, explainVariable(err, spec)
		}
		if slices.ContainsFunc(all, func(other dependency.Spec) bool { return other.Name == d.Name }) {
			return nil, fmt.Errorf("--dependency %s is given twice", d.Name)
		}
		all = append(all, d)
	}
	if err := checkCopies(p.Copies, all); err != nil {
		return nil, err
	}
	hasAPI := slices.ContainsFunc(all, func(d dependency.Spec) bool { return d.Kind() == dependency.HTTP })
	if len(p.Calls) > 0 && !hasAPI {
		return nil, errors.New("--calls needs a --dependency with an http URL, or stub")
	}
	if p.CallsKey != "" && !hasAPI {
		return nil, errors.New("--calls-key needs a --dependency with an http URL, or stub")
	}
	return all, dependency.CheckCalls(p.Calls)
}

func checkCopies(names []string, all []dependency.Spec) error {
	for _, name := range names {
		if !slices.ContainsFunc(all, func(d dependency.Spec) bool { return d.Name == name && (d.Kind().IsDatabase() || d.IsRedis()) }) {
			return fmt.Errorf("--copy %q: want the NAME of a --dependency with a URL of MySQL, MariaDB, PostgreSQL or Redis", name)
		}
	}
	return nil
}

// readResponses returns the responses of Program.Responses, by dependency.
func (p *Program) readResponses(specs []dependency.Spec) (map[string]*dependency.Response, error) {
	all := make(map[string]*dependency.Response)
	for _, entry := range p.Responses {
		name, file, _ := strings.Cut(entry, "=")
		switch {
		case name == "" || file == "":
			return nil, fmt.Errorf("invalid --response %q: want NAME=FILE, such as SEARCH_URL=rejected.json", entry)
		case len(p.Inputs) == 0 && p.Requests == "":
			return nil, fmt.Errorf("--response %s needs --input or --requests", name)
		case !slices.ContainsFunc(specs, func(d dependency.Spec) bool { return d.Name == name && d.Kind() == dependency.HTTP }):
			return nil, fmt.Errorf("--response %s needs --dependency %[1]s with an http URL, or stub", name)
		case all[name] != nil:
			return nil, fmt.Errorf("--response %s is given twice", name)
		}
		response, err := dependency.ReadResponse(file)
		if err != nil {
			return nil, fmt.Errorf("--response %s: %w", name, err)
		}
		all[name] = response
	}
	return all, nil
}

// NamesStatus reports whether the user has named a status with --given-up.
func (s *Spec) NamesStatus(value string) bool {
	return value != "" && slices.Contains(s.GivenUp, value)
}
