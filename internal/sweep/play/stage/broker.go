package stage

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Broker is a running broker, as kafkatest makes it with the option Traced.
type Broker interface {
	Bootstrap() string
	HTTPAddr() string
	CAFile() string
	RegistryURL() string
	Connections() (open, opened int64)

	Fault(rule string) error
	RemoveFault(rule string) error
	Faults() []fault.Status
	Fired(rule string) (int, error)
	WaitFired(ctx context.Context, rule string, n int) error
	Groups(ctx context.Context) ([]kafkatest.Group, error)
	Rebalance(group string) error
	RemoveMembers(ctx context.Context, group string, members ...string) error
	AbortTransaction(ctx context.Context, id string) error

	Close() error

	server.Broker
}

// Traced is the option of a broker that lets a sweep count and follow the requests.
func Traced(c *server.Config) error {
	c.Counts = true
	c.NewTracer = func(next wire.Handler, s *server.Server) server.Tracer {
		t := trace.New(next)
		t.TopicName = s.Backend.TopicName
		t.Counts = func() (map[kmsg.Key]count.Requests, map[string]count.Writes) { return s.Counter.Counts() } // the counter is built later
		return t
	}
	return nil
}

// PortsOf returns the addresses at which a broker listens. A broker in memory has none.
func PortsOf(b Broker) []string { return server.Of(b).Host.Addrs() }

// A Launch says how the broker of one run has to start.
type Launch struct {
	Run    string    // replaces {run} in the names of topics
	Cell   cell.Cell // has only its Fault if its rule is armed later
	Listen []string  // an address for each instance, by which the broker tells their connections apart

	// Partitions is the number for topics to which the user gives none. OnChosen is called for each of them. 0 leaves the broker its default.
	Partitions   int32
	OnChosen     func(topic string)
	OnePartition []string // those among them that get 1

	Protected *protect.Cluster // what the run must not change in a real cluster; nil if it may change anything

	Kill  func()              // for the fault action kill
	Pause func(time.Duration) // for the fault action pause
}

// Options returns the options of the broker, apart from its listeners. The user's options come after them, and override them.
// http is fencepost.HTTP, which this package cannot import.
func (l Launch) Options(http func(address string) kafkatest.Option) []kafkatest.Option {
	options := []kafkatest.Option{Traced, l.Protect, l.ChoosePartitions, kafkatest.OnKill(l.Kill), kafkatest.OnPause(l.Pause), http("127.0.0.1:0")}
	return append(options, launch.Options(l.Cell)...)
}

// Protect is the option of a broker that keeps the run from changing what a real cluster had before.
func (l Launch) Protect(c *server.Config) error {
	c.Protected, c.Run = l.Protected, l.Run
	return nil
}

// ChoosePartitions is the option of a broker for Partitions. It has to come before the user's options.
func (l Launch) ChoosePartitions(c *server.Config) error {
	if l.Partitions > 0 {
		c.Broker.Partitions, c.Broker.OnDefaultPartitions, c.Broker.OnePartition = l.Partitions, l.OnChosen, l.OnePartition
	}
	return nil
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
