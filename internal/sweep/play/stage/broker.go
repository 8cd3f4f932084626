package stage

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Broker is a running broker, as kafkatest makes it with the option Traced.
type Broker interface {
	Bootstrap() string
	HTTPAddr() string
	CAFile() string
	RegistryURL() string
	Connections() (open, opened int64)
	UpstreamError() error

	Fault(rule string) error
	RemoveFault(rule string) error
	Faults() []fault.Status
	Fired(rule string) (int, error)
	WaitFired(ctx context.Context, rule string, n int) error
	Rebalance(group string) error
	RemoveMembers(ctx context.Context, group string, members ...string) error
	AbortTransaction(ctx context.Context, id string) error

	Finish(ctx context.Context)
	Close() error

	server.Broker
}

// Internals are the parts of a broker that a sweep needs and that are not public API.
type Internals struct {
	Upstream bool // the brokers are those of a real cluster
	Ordered  bool
	Declared []string // the topics of the options
	Trace    *trace.Trace
	Criteria func() verdict.Criteria
	Attached func() bool     // reports whether a test package has used the broker
	Unserved func() []string // a sentence for each kind of request that was not served
	Expired  func() []string // the topics that have got records older than their retention.ms
	Topics   func() []string
	// Registry returns the schemas, or nil, and reports whether the user wants them served.
	Registry func() (_ *schema.Registry, isServed bool)
	// PartitionOf returns the partition of a record with a key.
	PartitionOf func(key []byte, partitions int) int
	// Listeners returns the address of each broker, for each Listen option.
	Listeners func() [][]string
	ReadBack  func(topic string, committed bool) *readback.Topic
	Faults    *fault.Injector
	// DisableCompaction lets the brokers in memory keep all records.
	DisableCompaction func(reason error)
	// CreateTopic succeeds if the topic exists.
	CreateTopic func(name string, partitions int32, configs map[string]string) error
	// Write and WithClient bypass the fault rules and the verdict.
	Write      func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error)
	WithClient func(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error
}

// Traced is the option of a broker that lets a sweep count and follow the requests.
func Traced(c *server.Config) error {
	c.Counts = true
	c.NewTracer = func(next wire.Handler, topicName func([16]byte) string) server.Tracer {
		t := trace.New(next)
		t.TopicName = topicName
		return t
	}
	return nil
}

func internalsOf(b Broker) *Internals {
	s := server.Of(b)
	schemas, _ := s.Schemas.(*schema.Registry)
	var declared []string
	for _, t := range s.Config.Topics {
		declared = append(declared, t.Name)
	}
	return &Internals{
		Upstream: s.Backend.IsReal(), Ordered: s.Config.Ordered, Declared: declared, Trace: s.Tracer.(*trace.Trace),
		Criteria: s.Journal.Criteria, ReadBack: s.Journal.ReadBack, Expired: s.Journal.ExpiredTopics,
		Attached: s.UsedByTests.Load, Unserved: s.Wire.Unserved, Topics: s.Topics, Listeners: s.Listeners, PartitionOf: s.Client.PartitionOf,
		DisableCompaction: s.Backend.DisableCompaction, Faults: s.Faults,
		Registry: func() (*schema.Registry, bool) { return schemas, s.RegistryURL != "" },
		CreateTopic: func(name string, partitions int32, configs map[string]string) error {
			err := s.Backend.CreateTopic(name, partitions, configs)
			if err != nil && slices.Contains(s.Topics(), name) {
				return nil
			}
			return err
		},
		Write: func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error) {
			return s.Client.Write(client.Patient(ctx), topic, records)
		},
		WithClient: func(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
			return s.Client.With(client.Patient(ctx), use, options...)
		},
	}
}

// PortsOf returns the addresses at which a broker listens. A broker in memory has none.
func PortsOf(b Broker) []string { return server.Of(b).Host.Addrs() }

// A Launch says how the broker of one run has to start.
type Launch struct {
	Run    string   // replaces {run} in the names of topics
	Rule   string   // a fault rule that comes before all others, or ""
	Listen []string // an address for each instance, by which the broker tells their connections apart
	// AcceptsUnknown makes it the default to accept a first batch that does not begin at sequence 0.
	AcceptsUnknown bool

	Kill  func()              // for the fault action kill
	Pause func(time.Duration) // for the fault action pause
}

// Options returns the options of the broker, apart from its listeners. The user's options come after them, and override them.
// http is fencepost.HTTP, which this package cannot import.
func (l Launch) Options(http func(address string) kafkatest.Option) []kafkatest.Option {
	options := []kafkatest.Option{Traced, kafkatest.OnKill(l.Kill), kafkatest.OnPause(l.Pause), http("127.0.0.1:0")}
	if l.AcceptsUnknown {
		options = append(options, kafkatest.UnknownProducer("accept"))
	}
	if l.Rule != "" {
		options = append(options, kafkatest.Fault(l.Rule))
	}
	return options
}

// Env returns the environment variables for a program: the addresses of the broker, and the name of the run.
func Env(b Broker, run string) []string {
	env := brokerEnv(b, b.Bootstrap(), run)
	if b.RegistryURL() != "" {
		env = append(env, spec.RegistryVariable+"="+b.RegistryURL())
	}
	return withSpring(env, b.Bootstrap())
}

// CommandFor returns the command of a program that needs only a broker. It replaces the broker's placeholders in args and in the user's variables.
func CommandFor(b Broker, run string, args, userEnv []string) process.Command {
	placeholders := (&Kafka{Broker: b}).Placeholders(trace.ReaderInstance)
	value := func(name string) (string, bool) {
		v, ok := placeholders[name]
		return v, ok
	}
	args, env := expandCommand(args, value)
	env = append(env, brokerEnv(b, b.Bootstrap(), run)...)
	for _, entry := range userEnv {
		env = append(env, expand(entry, value, func(_, v string) string { return v }))
	}
	return process.Command{Args: args, Env: withSpring(env, b.Bootstrap()), Tag: runTag(run)}
}

func brokerEnv(b Broker, bootstrap, run string) []string {
	env := []string{"KAFKA_BOOTSTRAP_SERVERS=" + bootstrap, runTag(run)}
	if b.CAFile() != "" {
		env = append(env, "KAFKA_SSL_CA_LOCATION="+b.CAFile())
	}
	if b.HTTPAddr() != "" {
		env = append(env, "FENCEPOST_HTTP=http://"+b.HTTPAddr())
	}
	return env
}

// runTag is the entry in the environment of all processes of a run.
func runTag(run string) string { return "FENCEPOST_RUN=" + run }
