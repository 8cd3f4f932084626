package fencepost

import (
	"crypto/tls"
	"net"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
	"go.uber.org/zap"
)

// This file has the names of the package kafkatest, which documents them.

// Run is [kafkatest.Run].
func Run(options ...Option) (*Broker, error) { return kafkatest.Run(inThisPackage(options)...) }

// RunT is [kafkatest.RunT].
func RunT(t TB, options ...Option) *Broker {
	t.Helper()
	return kafkatest.RunT(t, inThisPackage(options)...)
}

// RunSuite is [kafkatest.RunSuite].
func RunSuite(m interface{ Run() int }, options ...Option) int {
	return kafkatest.RunSuite(m, options...)
}

// LeaveSuite is [kafkatest.LeaveSuite].
func LeaveSuite(t TB) { kafkatest.LeaveSuite(t) }

// inThisPackage lets messages name options by the package that the user has imported.
func inThisPackage(options []Option) []Option {
	return append(slices.Clip(options), func(c *server.Config) error { c.Package = "fencepost"; return nil })
}

// The constants of [kafkatest].
const (
	ExactlyOnce        = kafkatest.ExactlyOnce
	AtLeastOnce        = kafkatest.AtLeastOnce
	Pending            = kafkatest.Pending
	Undecided          = kafkatest.Undecided
	NotExactlyOnce     = kafkatest.NotExactlyOnce
	DefaultVerdictWait = kafkatest.DefaultVerdictWait
	ConnectionOverhead = kafkatest.ConnectionOverhead
	AnyPartition       = kafkatest.AnyPartition
)

// ACL is [kafkatest.ACL].
type ACL = kafkatest.ACL

// Broker is [kafkatest.Broker].
type Broker = kafkatest.Broker

// Call is [kafkatest.Call].
type Call = kafkatest.Call

// ClusterStatus is [kafkatest.ClusterStatus].
type ClusterStatus = kafkatest.ClusterStatus

// Crash is [kafkatest.Crash].
type Crash = kafkatest.Crash

// Event is [kafkatest.Event].
type Event = kafkatest.Event

// FaultStatus is [kafkatest.FaultStatus].
type FaultStatus = kafkatest.FaultStatus

// Group is [kafkatest.Group].
type Group = kafkatest.Group

// GroupPartition is [kafkatest.GroupPartition].
type GroupPartition = kafkatest.GroupPartition

// Header is [kafkatest.Header].
type Header = kafkatest.Header

// ListenError is [kafkatest.ListenError].
type ListenError = kafkatest.ListenError

// Member is [kafkatest.Member].
type Member = kafkatest.Member

// Option is [kafkatest.Option].
type Option = kafkatest.Option

// Position is [kafkatest.Position].
type Position = kafkatest.Position

// Query is [kafkatest.Query].
type Query = kafkatest.Query

// Record is [kafkatest.Record].
type Record = kafkatest.Record

// SweepOption is [kafkatest.SweepOption].
type SweepOption = kafkatest.SweepOption

// TB is [kafkatest.TB].
type TB = kafkatest.TB

// Transaction is [kafkatest.Transaction].
type Transaction = kafkatest.Transaction

// Verdict is [kafkatest.Verdict].
type Verdict = kafkatest.Verdict

// Workload is [kafkatest.Workload].
type Workload = kafkatest.Workload

// ACLs is [kafkatest.ACLs].
func ACLs(acls ...ACL) Option { return kafkatest.ACLs(acls...) }

// AutoCreate is [kafkatest.AutoCreate].
func AutoCreate(on bool) Option { return kafkatest.AutoCreate(on) }

// BrokerConfig is [kafkatest.BrokerConfig].
func BrokerConfig(setting string) Option { return kafkatest.BrokerConfig(setting) }

// Brokers is [kafkatest.Brokers].
func Brokers(n int) Option { return kafkatest.Brokers(n) }

// CountWorkload is [kafkatest.CountWorkload].
func CountWorkload() Option { return kafkatest.CountWorkload() }

// DataDir is [kafkatest.DataDir].
func DataDir(path string) Option { return kafkatest.DataDir(path) }

// Expect is [kafkatest.Expect].
func Expect(guarantee string) Option { return kafkatest.Expect(guarantee) }

// ExpectRecords is [kafkatest.ExpectRecords].
func ExpectRecords(topic string, n uint64) Option { return kafkatest.ExpectRecords(topic, n) }

// Fault is [kafkatest.Fault].
func Fault(rule string) Option { return kafkatest.Fault(rule) }

// GroupConfig is [kafkatest.GroupConfig].
func GroupConfig(setting string) Option { return kafkatest.GroupConfig(setting) }

// Identity is [kafkatest.Identity].
func Identity(part string) Option { return kafkatest.Identity(part) }

// IdleTimeout is [kafkatest.IdleTimeout].
func IdleTimeout(d time.Duration) Option { return kafkatest.IdleTimeout(d) }

// Ignore is [kafkatest.Ignore].
func Ignore(pattern string) Option { return kafkatest.Ignore(pattern) }

// InMemory is [kafkatest.InMemory].
func InMemory() Option { return kafkatest.InMemory() }

// KafkaVersion is [kafkatest.KafkaVersion].
func KafkaVersion(version string) Option { return kafkatest.KafkaVersion(version) }

// Listen is [kafkatest.Listen].
func Listen(address string) Option { return kafkatest.Listen(address) }

// Listener is [kafkatest.Listener].
func Listener(listen func(network, address string) (net.Listener, error), ports ...int) Option {
	return kafkatest.Listener(listen, ports...)
}

// Log is [kafkatest.Log].
func Log(log *zap.Logger) Option { return kafkatest.Log(log) }

// MaxConnections is [kafkatest.MaxConnections].
func MaxConnections(n int) Option { return kafkatest.MaxConnections(n) }

// Memory is [kafkatest.Memory].
func Memory(bytes int64) Option { return kafkatest.Memory(bytes) }

// MemoryOverhead is [kafkatest.MemoryOverhead].
func MemoryOverhead() int64 { return kafkatest.MemoryOverhead() }

// OnKill is [kafkatest.OnKill].
func OnKill(kill func()) Option { return kafkatest.OnKill(kill) }

// OnPause is [kafkatest.OnPause].
func OnPause(pause func(time.Duration)) Option { return kafkatest.OnPause(pause) }

// Ordered is [kafkatest.Ordered].
func Ordered() Option { return kafkatest.Ordered() }

// Partitioner is [kafkatest.Partitioner].
func Partitioner(hash string) Option { return kafkatest.Partitioner(hash) }

// Partitions is [kafkatest.Partitions].
func Partitions(n int) Option { return kafkatest.Partitions(n) }

// SASL is [kafkatest.SASL].
func SASL(user, password string) Option { return kafkatest.SASL(user, password) }

// Seed is [kafkatest.Seed].
func Seed(seed uint64) Option { return kafkatest.Seed(seed) }

// Settle is [kafkatest.Settle].
func Settle(d time.Duration) Option { return kafkatest.Settle(d) }

// Strict is [kafkatest.Strict].
func Strict() Option { return kafkatest.Strict() }

// Superuser is [kafkatest.Superuser].
func Superuser(user string) Option { return kafkatest.Superuser(user) }

// SweepAllow is [kafkatest.SweepAllow].
func SweepAllow(entries ...string) SweepOption { return kafkatest.SweepAllow(entries...) }

// SweepBroker is [kafkatest.SweepBroker].
func SweepBroker(options ...Option) SweepOption {
	return kafkatest.SweepBroker(inThisPackage(options)...)
}

// SweepDelay is [kafkatest.SweepDelay].
func SweepDelay(d time.Duration) SweepOption { return kafkatest.SweepDelay(d) }

// SweepMayChange is [kafkatest.SweepMayChange].
func SweepMayChange(names ...string) SweepOption { return kafkatest.SweepMayChange(names...) }

// SweepOnly is [kafkatest.SweepOnly].
func SweepOnly(patterns ...string) SweepOption { return kafkatest.SweepOnly(patterns...) }

// SweepOutage is [kafkatest.SweepOutage].
func SweepOutage(d time.Duration) SweepOption { return kafkatest.SweepOutage(d) }

// SweepSkip is [kafkatest.SweepSkip].
func SweepSkip(patterns ...string) SweepOption { return kafkatest.SweepSkip(patterns...) }

// TLS is [kafkatest.TLS].
func TLS(files ...string) Option { return kafkatest.TLS(files...) }

// TLSConfig is [kafkatest.TLSConfig].
func TLSConfig(config *tls.Config) Option { return kafkatest.TLSConfig(config) }

// Topic is [kafkatest.Topic].
func Topic(name string, partitions int, configs ...string) Option {
	return kafkatest.Topic(name, partitions, configs...)
}

// TopicSpec is [kafkatest.TopicSpec].
func TopicSpec(spec string) Option { return kafkatest.TopicSpec(spec) }

// UnknownProducer is [kafkatest.UnknownProducer].
func UnknownProducer(policy string) Option { return kafkatest.UnknownProducer(policy) }

// VerdictWait is [kafkatest.VerdictWait].
func VerdictWait(d time.Duration) Option { return kafkatest.VerdictWait(d) }
