package kafkatest

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// An Option configures a broker. Run returns an error if an option is invalid.
type Option func(*server.Config) error

// Topic creates a topic at the start. With -1 partitions it has the default number. Each config is a Kafka
// topic config such as "max.message.bytes=2000000".
func Topic(name string, partitions int, configs ...string) Option {
	return addTopic(broker.NewTopic(name, int32(min(partitions, math.MaxInt32)), configs))
}

// TopicSpec creates a topic at the start. The format is NAME[:PARTITIONS[:key=value,...]],
// such as "orders:3".
func TopicSpec(spec string) Option { return addTopic(broker.ParseTopic(spec)) }

func addTopic(t broker.Topic, invalid error) Option {
	return func(c *server.Config) error {
		if invalid == nil {
			c.Topics = append(c.Topics, broker.Topic{Name: t.Name, Partitions: t.Partitions, Configs: maps.Clone(t.Configs)}) // brokers may share an option
		}
		return invalid
	}
}

// Listen serves Kafka on an address such as "127.0.0.1:9092". Port 0 chooses a free port. Listen may be given
// more than once.
//
// With "ADDRESS=HOST:PORT" the broker advertises HOST:PORT to clients, otherwise the address that the client
// connected to. With several brokers, these are the ports of broker 1. The other brokers have the ports after them.
//
// A protocol before the address sets the security of this listener: "plaintext://", "ssl://",
// "sasl_plaintext://" or "sasl_ssl://". The default follows from the options TLS and SASL.
func Listen(address string) Option {
	return func(c *server.Config) error {
		protocol, rest, hasProtocol := strings.Cut(address, "://")
		if protocol = strings.ToUpper(protocol); !hasProtocol {
			protocol, rest = "", address
		} else if !slices.Contains(server.Protocols, protocol) {
			return fmt.Errorf("invalid protocol in %q: want %s", address, strings.ToLower(text.JoinOr(server.Protocols)))
		}
		listen, advertised, hasAdvertised := strings.Cut(rest, "=")
		l := server.ListenAddress{Protocol: protocol, Address: listen}
		if _, _, err := net.SplitHostPort(listen); err != nil {
			return server.InvalidAddress(listen)
		}
		if hasAdvertised {
			var err error
			if l.Advertised.Host, l.Advertised.Port, err = parseAdvertised(advertised); err != nil {
				return err
			}
		}
		c.Listen = append(c.Listen, l)
		return nil
	}
}

// Listener is like Listen, but opens the port of each broker with listen in place of net.Listen, such as on a network in memory.
// listen gets "tcp" and "127.0.0.1:PORT", with one of the ports for each broker, or 0 without ports. Clients are given the address of its
// result, HOST:PORT, whose host has to be the same for all brokers. When a broker starts again, listen gets that address.
func Listener(listen func(network, address string) (net.Listener, error), ports ...int) Option {
	return func(c *server.Config) error {
		if listen == nil {
			return errors.New("invalid function for Listener: it is nil")
		}
		c.AddListener(&listener.Custom{Listen: listen, Ports: slices.Clone(ports)})
		return nil
	}
}

func parseAdvertised(address string) (host string, port int32, err error) {
	host, number, err := net.SplitHostPort(address)
	n, errPort := strconv.ParseUint(number, 10, 16)
	if err != nil || errPort != nil || host == "" || n == 0 {
		return "", 0, server.InvalidAddress(address)
	}
	return host, int32(n), nil
}

// InMemory opens no network port. Clients connect with Broker.Dial, for example with
// kgo.Dialer(b.Dial), and the test can run in a testing/synctest bubble.
//
// With several brokers, run go test -tags synctests, because the usual mutexes of franz-go stop virtual time. That time begins in
// the year 2000, so a record with today's date gets INVALID_TIMESTAMP, unless [BrokerConfig] raises log.message.timestamp.after.max.ms.
func InMemory() Option {
	return func(c *server.Config) error { c.InMemory = true; return nil }
}

// Seed sets the seed of all random choices. The default is a random seed, see Broker.Seed.
// A seed repeats a run only if the clients send their requests in the same order.
func Seed(seed uint64) Option {
	return func(c *server.Config) error { c.Seed = seed; return nil }
}

// AutoCreate sets whether topics are created when a client first asks for them. The default
// is true.
func AutoCreate(on bool) Option {
	return func(c *server.Config) error { c.Broker.AutoCreate = on; return nil }
}

// Partitions sets the default number of partitions of new topics. The default is 1, and 2 in the sweep of a command.
func Partitions(n int) Option {
	return func(c *server.Config) error {
		if n < 1 || n > broker.MaxTopicPartitions {
			return fmt.Errorf("invalid number of partitions %d: want 1 to %d", n, broker.MaxTopicPartitions)
		}
		c.Broker.Partitions, c.Broker.OnDefaultPartitions = int32(n), nil // a sweep has not chosen this number
		return nil
	}
}

// UnknownProducer sets what happens if the first batch of a producer in a partition does not
// begin at sequence 0. With "reject", the default, it is rejected. With "accept" it is
// accepted, as by Apache Kafka 2.5 to 4.4.
func UnknownProducer(policy string) Option {
	return func(c *server.Config) (err error) {
		c.Broker.UnknownProducer, err = producer.ParsePolicy(policy)
		return err
	}
}

// Identity names the part of a record that identifies it: "key", "value", "header=NAME", or a field of a JSON value
// such as "field=order.id". The verdict then reports two records with the same one as duplicates.
// A record that lacks the part is compared as a whole. So is Avro or Protobuf under "field=".
//
// After "TOPIC:" it applies only to that topic, as in "orders:key", and takes precedence over one for all topics. The
// topic may be a pattern as for Ignore. Identity may be given more than once.
func Identity(part string) Option {
	return func(c *server.Config) (err error) {
		c.Criteria.Identity, err = c.Criteria.Identity.With(part)
		return err
	}
}

// Expect sets the delivery guarantee that the verdict and Broker.Check demand: "exactly-once", the default, or
// "at-least-once". At least once, duplicates are reported and do not fail. "audit=at-least-once" sets it for one topic.
func Expect(guarantee string) Option {
	return func(c *server.Config) (err error) {
		i := strings.LastIndexByte(guarantee, '=')
		if i <= 0 {
			c.Criteria.Expect, err = verdict.ParsePromise(guarantee)
			return err
		}
		promises := map[string]verdict.Promise{} // a copy, because a scenario starts from the broker's options
		maps.Copy(promises, c.Criteria.ExpectIn)
		promises[guarantee[:i]], err = verdict.ParsePromise(guarantee[i+1:])
		c.Criteria.ExpectIn = promises
		return err
	}
}

// Ignore leaves the topics that match a pattern of path.Match out of the verdict, such as "*-changelog". A verdict that
// asks for a topic by name still judges it. A pattern such as "client=fixtures" leaves out the batches of clients with that id instead,
// and RunSuite doesn't drop their acks. Ignore may be given more than once.
func Ignore(pattern string) Option {
	return func(c *server.Config) error {
		c.Criteria.Ignore = append(slices.Clip(c.Criteria.Ignore), pattern)
		return verdict.CheckIgnore(pattern)
	}
}

// Ordered makes the verdict fail if records are not in the order in which the client sent them. Without this
// option, the verdict only has a note about them.
func Ordered() Option {
	return func(c *server.Config) error {
		c.Ordered = true
		return nil
	}
}

// Strict makes the verdict fail for every doubt, also for one that is excused otherwise, and for a probable duplicate.
func Strict() Option {
	return func(c *server.Config) error {
		c.Criteria.Strict = true
		return nil
	}
}

// ExpectRecords sets how many records a topic should have. The verdict reports a wrong count. Without
// this option, the broker cannot notice a record that was never sent.
func ExpectRecords(topic string, n uint64) Option {
	return func(c *server.Config) error { c.Expected[topic] = n; return nil }
}

// DefaultVerdictWait is the default of VerdictWait, 5 seconds.
const DefaultVerdictWait = server.DefaultVerdictWait

// VerdictWait sets how long CheckExactlyOnce waits for pending records, which a client may still send again.
// Then it reports them as missing or unconfirmed, or as UNDECIDED if their client still waits for a dropped response.
func VerdictWait(d time.Duration) Option {
	return func(c *server.Config) error { c.VerdictWait = d; return nil }
}

// Settle sets how long a client may take to send a record again. Until then Broker.Verdict and the page report
// the record as pending, later as missing or unconfirmed. The default is 65 s, which is longer than the request
// timeout of any stock client.
func Settle(d time.Duration) Option {
	return func(c *server.Config) error {
		if d <= 0 {
			return fmt.Errorf("invalid settle time %s: want more than 0", d)
		}
		c.Settle = d
		return nil
	}
}

// Memory limits the size of all stored records, in bytes. If it is reached, Produce returns
// KAFKA_STORAGE_ERROR. The default is no limit.
func Memory(bytes int64) Option {
	return func(c *server.Config) error {
		if bytes < 1 {
			return fmt.Errorf("invalid memory limit %d: want 1 or more bytes", bytes)
		}
		c.Broker.Memory = bytes
		return nil
	}
}

// MaxConnections sets how many client connections may be open, 10,000 by default. Further
// connections are closed.
func MaxConnections(n int) Option {
	return func(c *server.Config) error {
		if n < 1 {
			return fmt.Errorf("invalid maximum of connections %d: want 1 or more", n)
		}
		c.Limits.MaxConnections = n
		return nil
	}
}

// IdleTimeout sets when an idle connection is closed, 10 minutes by default; 0 means never. A
// connection that waits for a response is not idle.
func IdleTimeout(d time.Duration) Option {
	return func(c *server.Config) error {
		if d < 0 {
			return fmt.Errorf("invalid idle timeout %v: want 0 or more", d)
		}
		c.Limits.IdleTimeout = d
		return nil
	}
}

// Log sets the logger. By default nothing is logged.
func Log(log *zap.Logger) Option {
	return func(c *server.Config) error { c.Log = log; return nil }
}

// ConnectionOverhead is the most memory that an open connection uses if it sends small requests
// and reads its responses, in bytes.
const ConnectionOverhead = wire.ConnectionOverhead

// stateOverhead is the most memory that the process uses for topics, producers, transactions and
// events, in bytes.
const stateOverhead = 384 << 20

// MemoryOverhead returns the most memory that the process uses in addition to the stored records
// and ConnectionOverhead for each connection, in bytes.
func MemoryOverhead() int64 { return wire.MaxMemory() + stateOverhead }
