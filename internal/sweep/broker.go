package sweep

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Broker is a running broker, as the root package makes it.
type Broker interface {
	Bootstrap() string
	HTTPAddr() string
	CAFile() string
	Seed() uint64
	Connections() (open, opened int64)
	UpstreamError() error

	Fault(rule string) error
	RemoveFault(rule string) error
	Faults() []fault.Status
	Fired(rule string) (int, error)
	Rebalance(group string) error
	RemoveMembers(ctx context.Context, group string, members ...string) error
	AbortTransaction(ctx context.Context, id string) error

	Workload() Workload
	ExpectWorkload(Workload)
	Verdict(ctx context.Context, q ...verdict.Query) (verdict.Report, error)
	Finish(ctx context.Context)
	Close() error

	internals() *Internals
}

// Internals are the parts of a broker that a sweep needs and that are not public API. A broker embeds Access to provide them.
type Internals struct {
	Upstream bool // the brokers are those of a real cluster
	Trace    *trace.Trace
	Criteria func() verdict.Criteria
	Attached func() bool // reports whether a test package has used the broker
	ReadBack func(topic string, committed bool) *readback.Topic
	// DisableCompaction lets the brokers in memory keep all records.
	DisableCompaction func(reason error)
	// CreateTopic succeeds if the topic exists.
	CreateTopic func(name string, partitions int32, configs map[string]string) error
	// Write and WithClient bypass the fault rules and the verdict.
	Write      func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error)
	WithClient func(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error
}

// Access hands Internals to this package, and to no other.
type Access struct{ in *Internals }

// NewAccess returns the Access to the parts of a broker.
func NewAccess(in Internals) Access { return Access{&in} }

//lint:ignore U1000 the root package embeds Access, and so implements Broker
func (a Access) internals() *Internals { return a.in }

// A Launch says how the broker of one run has to start. It has to count its workload, too.
type Launch struct {
	Run  string // replaces {run} in the names of topics
	Rule string // a fault rule that comes before all others, or ""
	Kill func() // for the fault action kill
}

// Env returns the environment variables for a program: the addresses of the broker, and the name of the run.
func Env(b Broker, run string) []string {
	env := []string{"KAFKA_BOOTSTRAP_SERVERS=" + b.Bootstrap(), "FENCEPOST_RUN=" + run}
	if b.CAFile() != "" {
		env = append(env, "KAFKA_SSL_CA_LOCATION="+b.CAFile())
	}
	if b.HTTPAddr() != "" {
		env = append(env, "FENCEPOST_HTTP=http://"+b.HTTPAddr())
	}
	return env
}
