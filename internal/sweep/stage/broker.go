package stage

import (
	"context"
	"net"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Broker is a running broker, as the root package makes it.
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

	internals() *Internals
}

// Internals are the parts of a broker that a sweep needs and that are not public API. A broker embeds Access to provide them.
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
	// Pipe connects to broker 1 without a network, as if it listened at a port.
	Pipe     func(port int32) (net.Conn, error)
	ReadBack func(topic string, committed bool) *readback.Topic
	// Aim lets a rule see only some requests.
	Aim func(rule string, hits func(*wire.Request) bool) error
	// Reaction returns what has followed the firing of a rule.
	Reaction func(rule string) (fault.Reaction, error)
	// SetBootstrap replaces the address that the broker returns as its own. Call it before the program starts.
	SetBootstrap func(address string)
	// DisableCompaction lets the brokers in memory keep all records.
	DisableCompaction func(reason error)
	// CreateTopic succeeds if the topic exists.
	CreateTopic func(name string, partitions int32, configs map[string]string) error
	// Write and WithClient bypass the fault rules and the verdict.
	Write      func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error)
	WithClient func(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error
}

// Access hands Internals to this package, and keeps them out of the public API.
type Access struct{ in *Internals }

// NewAccess returns the Access to the parts of a broker.
func NewAccess(in Internals) Access { return Access{&in} }

// InternalsOf returns the parts of a broker. A simulation replaces some before the run begins.
func InternalsOf(b Broker) *Internals { return b.internals() }

//lint:ignore U1000 the root package embeds Access, and so implements Broker
func (a Access) internals() *Internals { return a.in }

// A Launch says how the broker of one run has to start. It has to count its workload, too.
type Launch struct {
	Run    string   // replaces {run} in the names of topics
	Rule   string   // a fault rule that comes before all others, or ""
	Listen []string // an address for each instance, by which the broker tells their connections apart
	// AcceptsUnknown makes it the default to accept a first batch that does not begin at sequence 0.
	AcceptsUnknown bool

	Kill  func()              // for the fault action kill
	Pause func(time.Duration) // for the fault action pause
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
