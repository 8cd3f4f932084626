// Package spec has what the user has said about a program, and reads the files that this names.
package spec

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

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Spec is a Program whose files are read. All runs share it, and none changes it.
type Spec struct {
	Program
	Timers  pace.Timers
	Timeout time.Duration // of one run; 0 for the default

	Members         []Member               // with --input, the one that reads it is first once that is known
	Habits          map[string]pace.Habits // nil until they are learned
	Background      *compare.Background    // nil until the program has been watched for one
	Topics          []string               // that each run creates
	Partitions      int32                  // of the topics to which the user gives no number; 0 for the broker's default
	Ignore          []string               // that the sweep adds to the user's --ignore
	RequestFile     *RequestFile           // or nil
	Input           *Input
	Units           *compare.Index // the words of the input, or of the requests
	Framed          []string       // the input topics whose records have the id of a schema
	schemas         *schema.Set    // that encode the input
	TemplateFiles   []Template
	Aggregates      map[string]compare.Part // by the user's name of the sink
	Duplicates      map[string]bool         // whether they are allowed, by the same name
	DependencySpecs []dependency.Spec
	ResponseOf      map[string]*dependency.Response // by dependency
	Servers         []*dependency.Server            // see open

	Cluster *protect.Cluster // what a real cluster had before the first run

	WarnOfNearMisses func(find func() []string) // calls find only in the first run
	Brokers          *otherserver.Brokers       // that the runs have found so far
	FoundSecrets     *text.SecretSet            // that the runs have found so far, in tables and in logs
	RealData         *realdata.Index            // see GuardRealData
	Originals        *originals.Watch           // nil in a plain single run
	Project          *workdir.Project           // nil in a plain single run
	Policy           *confine.Policy            // nil without Confine
}

// New checks a program and reads its files. It calls notice for what the user should know.
func New(p Program, t pace.Timers, timeout time.Duration, notice func(string)) (s *Spec, err error) {
	s = &Spec{Program: p, Timers: cmp.Or(t, pace.DefaultTimers), Timeout: timeout, Brokers: otherserver.NewBrokers(new(net.Dialer).DialContext)}
	s.FoundSecrets, s.Cluster = new(text.SecretSet), protect.New(p.MayChange)
	var once sync.Once
	s.WarnOfNearMisses = func(find func() []string) {
		once.Do(func() {
			for _, warning := range find() {
				notice(warning)
			}
		})
	}
	if s.Timers.Late = p.Wait; p.MayServe() && process.ErrCannotSupervise != nil {
		return nil, process.ErrCannotSupervise
	}
	if err := p.check(); err != nil {
		return nil, err
	}
	s.Service, s.Members = p.isService(), p.readMembers()
	if err := s.checkConfinement(); err != nil {
		return nil, err
	}
	if s.RequestFile, err = p.readRequests(); err != nil {
		return nil, err
	}
	if s.Aggregates, err = p.aggregates(); err != nil {
		return nil, err
	}
	if s.Duplicates, err = p.promises(); err != nil {
		return nil, err
	}
	if s.DependencySpecs, err = p.dependencies(); err != nil {
		return nil, err
	}
	if s.ResponseOf, err = p.readResponses(s.DependencySpecs); err != nil {
		return nil, err
	}
	if s.TemplateFiles, err = ReadTemplates(p.Templates); err != nil {
		return nil, err
	}
	schemas, err := schema.Load(p.Schemas, "")
	if err != nil {
		return nil, err
	}
	if s.Input, err = p.readInput(schemas, notice); err != nil {
		return nil, err
	}
	s.NoteRecords(s.Input.Records)
	if s.Units = s.Input.Index; s.RequestFile != nil {
		s.Units = compare.NewIndex(s.RequestsAsInput())
	}
	s.schemas = schemas
	s.Framed = slices.DeleteFunc(p.inputTopics(), func(topic string) bool { return !schemas.IsFramed(topic) })
	return s, nil
}

// Open checks the servers of the dependencies, and copies their databases. The caller has to call close, also after an error.
func (s *Spec) Open(ctx context.Context, notice func(string)) error {
	var repeated []string
	options := dependency.Options{Dir: s.Dir, Calls: s.Calls, CallsKey: s.CallsKey, Notice: notice, Application: "fencepost-" + NewRunName()}
	options.AllowForeignWrites, options.Copies, options.MayConnect = s.AllowForeignWrites, s.Copies, s.MayConnect
	for _, spec := range s.DependencySpecs {
		options.Databases = append(options.Databases, spec.Vars()[spec.Name+".database"])
	}
	for i := range s.DependencySpecs {
		spec, loginAdvice := s.checkLogin(ctx, s.DependencySpecs[i])
		s.DependencySpecs[i] = spec
		options.Response = s.ResponseOf[spec.Name]
		server, err := dependency.Open(ctx, spec, options)
		if err != nil {
			return fmt.Errorf("%w%s\n%s", explainVariable(err, spec.Name+"="+spec.URL), loginAdvice, phrase.See("a-dependency-fails"))
		}
		same := slices.IndexFunc(s.Servers, server.SharesDatabase)
		if s.Servers = append(s.Servers, server); same >= 0 { // each would get a clone of its own
			return fmt.Errorf("%[1]s and %[2]s name the same database: keep --dependency %[1]s, and use --env '%[2]s={%[1]s}'", s.DependencySpecs[same].Name, spec.Name)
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

// Close drops the databases that open and the runs have created.
func (s *Spec) Close() (err error) {
	for _, server := range s.Servers {
		err = errors.Join(err, server.Close())
	}
	return err
}

// WhySerial returns why only one run at a time is possible, or "".
func (s *Spec) WhySerial() string {
	switch {
	case s.Listen != "":
		return "--listen"
	case s.RequestFile != nil && s.RequestFile.fixed != "":
		return "the fixed address " + s.RequestFile.fixed + " in --requests"
	}
	return ""
}

// HasDatabase reports whether the runs have copies of a database.
func (s *Spec) HasDatabase() bool {
	return slices.ContainsFunc(s.Servers, func(d *dependency.Server) bool { return d.Kind().IsDatabase() })
}

func (s *Spec) AggregateNames() []string { return slices.Sorted(maps.Keys(s.Aggregates)) }

// PromisedNames returns the outputs that --expect names.
func (s *Spec) PromisedNames() []string { return slices.Sorted(maps.Keys(s.Duplicates)) }

// Compares reports whether the comparison decides about the records of a program that ends, instead of the verdict.
func (s *Spec) Compares() bool {
	return s.Input.Len() > 0 || s.Effects != "" || len(s.Last) > 0 || len(s.DependencySpecs) > 0
}
