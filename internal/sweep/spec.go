package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A Spec is a Program whose files are read. All runs share it, and none changes it.
type Spec struct {
	Program
	Timers  pace.Timers
	Timeout time.Duration // of one run; 0 for the default

	members    []stage.Member          // with --input, the one that reads it is first once that is known
	habits     map[string]stage.Habits // nil until they are learned
	topics     []string                // that each run creates
	requests   *requestFile            // or nil
	input      *stage.Input
	framed     []string // the input topics whose records have the id of a schema
	templates  []stage.Template
	aggregates map[string]compare.Part // by the user's name of the sink
	duplicates map[string]bool         // whether they are allowed, by the same name
	specs      []dependency.Spec
	responses  map[string]*dependency.Response // by dependency
	servers    []*dependency.Server            // see open

	warnOfNearMisses func(*stage.Stage) // only in the first run
	brokers          *otherBrokers      // that the runs have found so far
}

// NewSpec checks a program and reads its files. It calls notice for what the user should know.
func NewSpec(p Program, t pace.Timers, timeout time.Duration, notice func(string)) (s *Spec, err error) {
	s = &Spec{Program: p, Timers: cmp.Or(t, pace.DefaultTimers), Timeout: timeout, brokers: newOtherBrokers(new(net.Dialer).DialContext)}
	var once sync.Once
	s.warnOfNearMisses = func(first *stage.Stage) {
		once.Do(func() {
			for _, warning := range first.NearMisses() {
				notice(warning)
			}
		})
	}
	if s.Timers.Late = p.Wait; p.mayServe() && process.ErrCannotSupervise != nil {
		return nil, process.ErrCannotSupervise
	}
	if err := p.check(); err != nil {
		return nil, err
	}
	s.Service, s.members = p.isService(), p.readMembers()
	if s.requests, err = p.readRequests(); err != nil {
		return nil, err
	}
	if s.aggregates, err = p.aggregates(); err != nil {
		return nil, err
	}
	if s.duplicates, err = p.promises(); err != nil {
		return nil, err
	}
	if s.specs, err = p.dependencies(); err != nil {
		return nil, err
	}
	if s.responses, err = p.readResponses(s.specs); err != nil {
		return nil, err
	}
	if s.templates, err = stage.ReadTemplates(p.Templates); err != nil {
		return nil, err
	}
	schemas, err := schema.Load(p.Schemas, "")
	if err != nil {
		return nil, err
	}
	if s.input, err = p.readInput(schemas, notice); err != nil {
		return nil, err
	}
	s.framed = slices.DeleteFunc(p.inputTopics(), func(topic string) bool { return !schemas.IsFramed(topic) })
	for _, warning := range stage.EnvWarnings(p.Env) {
		notice(warning)
	}
	return s, nil
}

// open checks the servers of the dependencies, and copies their databases. The caller has to call close, also after an error.
func (s *Spec) open(ctx context.Context, notice func(string)) error {
	var repeated []string
	options := dependency.Options{Dir: s.Dir, Calls: s.Calls, CallsKey: s.CallsKey, Notice: notice, Application: "fencepost-" + stage.NewRunName()}
	options.AllowForeignWrites = s.AllowForeignWrites
	for _, spec := range s.specs {
		options.Response = s.responses[spec.Name]
		server, err := dependency.Open(ctx, spec, options)
		if err != nil {
			return fmt.Errorf("%w\n%s", err, See("a-dependency-fails"))
		}
		same := slices.IndexFunc(s.servers, server.SharesDatabase)
		if s.servers = append(s.servers, server); same >= 0 { // each would get a clone of its own
			return fmt.Errorf("%[1]s and %[2]s name the same database: keep --dependency %[1]s, and use --env '%[2]s={%[1]s}'", s.specs[same].Name, spec.Name)
		}
		if server.Describe() != "" {
			repeated = append(repeated, server.Describe())
		}
	}
	if len(repeated) > 0 {
		notice("each run repeats the program's calls to " + strings.Join(repeated, "; "))
	}
	return nil
}

// close drops the databases that open and the runs have created.
func (s *Spec) close() (err error) {
	for _, server := range s.servers {
		err = errors.Join(err, server.Close())
	}
	return err
}

func (s *Spec) timeout(b *Baseline) time.Duration {
	switch {
	case s.Timeout > 0:
		return s.Timeout + 2*s.Wait
	case b.Service:
		return pace.DefaultServiceTimeout + 4*(b.Pace.Silence+b.Pace.Startup+s.Wait)
	}
	return pace.DefaultTimeout
}

// whySerial returns why only one run at a time is possible, or "".
func (s *Spec) whySerial() string {
	switch {
	case s.Listen != "":
		return "--listen"
	case s.requests != nil && s.requests.fixed != "":
		return "the fixed address " + s.requests.fixed + " in --requests"
	}
	return ""
}

// hasDatabase reports whether a dependency is PostgreSQL.
func (s *Spec) hasDatabase() bool {
	return slices.ContainsFunc(s.servers, func(d *dependency.Server) bool { return d.Kind() == dependency.PostgreSQL })
}

func (s *Spec) aggregateNames() []string { return slices.Sorted(maps.Keys(s.aggregates)) }

// compares reports whether the comparison decides about the records of a program that ends, instead of the verdict.
func (s *Spec) compares() bool {
	return s.input.Len() > 0 || s.Effects != "" || len(s.Last) > 0 || len(s.specs) > 0
}
