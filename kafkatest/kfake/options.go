package kfake

import (
	"cmp"
	"crypto/tls"
	"errors"
	"maps"
	"math"
	"net"
	"slices"
	"strconv"
	"time"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kversion"
)

// An Opt configures a Cluster. NewCluster returns an error if one is invalid.
type Opt func(*settings)

// settings has the options whose effect depends on other options. The rest are options of kafkatest at once.
type settings struct {
	brokers  int
	ports    []int
	listen   func(network, address string) (net.Listener, error)
	topics   map[string]int32 // their partitions
	versions *kversion.Versions
	security security
	further  []kafkatest.Option
}

func newSettings(opts []Opt) *settings {
	s := &settings{brokers: 3, topics: map[string]int32{}}
	for _, opt := range opts {
		opt(s)
	}
	return s
}

// defaults are those of kfake that differ from the defaults of kafkatest.
var defaults = []kafkatest.Option{
	kafkatest.Partitions(10),
	kafkatest.AutoCreate(false),
	kafkatest.UnknownProducer("accept"),
	kafkatest.BrokerConfig("node.id=0"),
	kafkatest.BrokerConfig("cluster.id=kfake"),
	kafkatest.BrokerConfig("group.max.session.timeout.ms=300000"),
	// Virtual time begins in the year 2000, so the records of many tests are from the future.
	kafkatest.BrokerConfig("log.message.timestamp.after.max.ms=" + strconv.FormatInt(math.MaxInt64, 10)),
}

// options returns the options for kafkatest.Run.
func (s *settings) options() []kafkatest.Option {
	all := append(slices.Clone(defaults), kafkatest.Brokers(cmp.Or(len(s.ports), s.brokers)), s.addListener)
	all = append(all, s.security.options()...)
	if needsKafka39(s.versions) {
		all = append(all, kafkatest.KafkaVersion("3.9"))
	}
	for _, name := range slices.Sorted(maps.Keys(s.topics)) {
		all = append(all, kafkatest.Topic(name, int(partitionsOrDefault(s.topics[name]))))
	}
	return append(all, s.further...)
}

// addListener is an option of kafkatest. It does not ask for ports that follow each other: Linux gives every second port to clients,
// so after some thousand tests, the neighbor of each free port is in TIME_WAIT.
func (s *settings) addListener(c *server.Config) error {
	c.AddListener(&listener.Custom{Listen: s.listen, Ports: s.ports})
	return nil
}

// partitionsOrDefault returns Kafka's -1 for each number that kfake takes for the default.
func partitionsOrDefault(n int32) int32 {
	if n < 1 {
		return -1
	}
	return n
}

// With passes options of kafkatest on to the broker, such as kafkatest.Fault. kfake has no such option.
func With(options ...kafkatest.Option) Opt {
	return func(s *settings) { s.further = append(s.further, options...) }
}

// NumBrokers sets the number of brokers, 1 to 9. The default is 3.
func NumBrokers(n int) Opt { return func(s *settings) { s.brokers = n } }

// Ports starts one broker at each port, whatever NumBrokers says. Port 0 chooses a free one.
func Ports(ports ...int) Opt { return func(s *settings) { s.ports = ports } }

// ListenFn opens the ports with a function in place of net.Listen, such as [VirtualNetwork.Listen].
func ListenFn(listen func(network, address string) (net.Listener, error)) Opt {
	return func(s *settings) { s.listen = listen }
}

// TLS encrypts all connections with a server's configuration. With nil they are not encrypted.
func TLS(config *tls.Config) Opt {
	return With(func(c *server.Config) error { c.TLSConfig = config; return nil })
}

// ClusterID sets the id of the cluster. The default is "kfake".
func ClusterID(id string) Opt {
	if id == "" {
		return With(failing(errors.New("invalid ClusterID: it is empty")))
	}
	return With(kafkatest.BrokerConfig("cluster.id=" + id))
}

// DataDir keeps the state in a folder, from which a later cluster goes on; see [kafkatest.DataDir]. With "" it stays in memory.
func DataDir(path string) Opt {
	if path == "" {
		return With()
	}
	return With(kafkatest.DataDir(path))
}

// AllowAutoTopicCreation creates a topic when a Metadata request asks for that.
func AllowAutoTopicCreation() Opt { return With(kafkatest.AutoCreate(true)) }

// DefaultNumPartitions sets the number of partitions for topics that name none. The default is 10.
func DefaultNumPartitions(n int) Opt { return With(kafkatest.Partitions(n)) }

// SeedTopics creates topics at the start. With less than one partition they get the default number. The last option for a topic counts.
func SeedTopics(partitions int32, topics ...string) Opt {
	return func(s *settings) {
		for _, name := range topics {
			s.topics[name] = partitions
		}
	}
}

// BrokerConfigs sets configs of Apache Kafka, see [kafkatest.BrokerConfig]. An empty value leaves the default.
// A config that has no effect in Fencepost is an error.
func BrokerConfigs(values map[string]string) Opt {
	var all []string
	var options []kafkatest.Option
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" {
			setting := name + "=" + values[name]
			all, options = append(all, setting), append(options, kafkatest.BrokerConfig(setting))
		}
	}
	if warning := configs.Warning(all); warning != "" {
		return With(failing(errors.New("invalid BrokerConfigs: remove the " + warning)))
	}
	return With(options...)
}

// GroupMinSessionTimeout sets the shortest session timeout that a member of a classic group may have. The default is 6 seconds.
func GroupMinSessionTimeout(d time.Duration) Opt { return millis("group.min.session.timeout.ms", d) }

// GroupMaxSessionTimeout sets the longest session timeout that a member of a classic group may have. The default is 5 minutes.
func GroupMaxSessionTimeout(d time.Duration) Opt { return millis("group.max.session.timeout.ms", d) }

func millis(config string, d time.Duration) Opt {
	return With(kafkatest.BrokerConfig(config + "=" + strconv.FormatInt(d.Milliseconds(), 10)))
}

// failing returns an option that makes NewCluster return an error.
func failing(err error) kafkatest.Option { return func(*server.Config) error { return err } }
