package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A client is a Kafka client with the program that uses it.
type client struct {
	name      string
	installed string   // a file in .cache that exists if it is installed, or ""
	path      string   // a command that must be installed, or ""
	argv      []string // command line; a leading @ stands for .cache
	env       []string // additional environment variables; a leading @ stands for .cache

	compiles         bool // librdkafka, for minutes, so integration/install --quick leaves it out
	isSlow           bool // each start computes for seconds, so only the full tests run it
	codecs           []string
	missing          string   // "idempotence", "plain" if it is always idempotent, or ""
	isTool           bool     // uses another client of the list, so errors are not tested again
	groups           []string // group protocols
	pipelined        bool     // the program has the mode pipelined
	reportsUnsent    bool     // reports records as written that it never sent, if their leader moves to a broker that has responded to the same send
	failsOnNewLeader bool     // cannot read a Produce response that names the new leader
	readsAgain       bool     // reads some records again, because it leaves before the last commit
	endsOnRebalance  bool     // often ends when another member joins a classic group of Apache Kafka, also without fencepost
}

var (
	allCodecs       = []string{"none", "gzip", "snappy", "lz4", "zstd"}
	classicProtocol = []string{"classic"}
	bothProtocols   = []string{"classic", "consumer"}
)

// stockClients are all clients in the order of README.md.
var stockClients = []*client{
	{name: "franz-go", argv: []string{os.Args[0]}, env: []string{franzGoEnv + "=1"}, codecs: allCodecs, groups: classicProtocol, pipelined: true},
	{name: "kcat", path: "kcat", argv: []string{"./kcat.sh"}, codecs: allCodecs, groups: classicProtocol},
	{name: "confluent-kafka-python", installed: "python/stamp", argv: python("confluent"), codecs: allCodecs, groups: bothProtocols, pipelined: true},
	{name: "Java", installed: "clients/java/stamp", argv: java("Client"), codecs: allCodecs, groups: bothProtocols, pipelined: true},
	{name: "console tools", isSlow: true, installed: "clients/java/stamp", argv: []string{"./console.sh"}, env: []string{"TOOLS=@clients/java/jars"}, codecs: []string{"none", "gzip"}, isTool: true, groups: bothProtocols},
	{name: "kafkajs", installed: "clients/node/stamp", argv: []string{"node", "node/kafkajs.js"}, env: []string{"NODE_PATH=@clients/node/node_modules"}, codecs: []string{"none", "gzip", "snappy"}, groups: classicProtocol, reportsUnsent: true},
	{name: "sarama", installed: "clients/bin/sarama", argv: []string{"@clients/bin/sarama"}, codecs: allCodecs, groups: classicProtocol},
	{name: "kafka-go", installed: "clients/bin/kafka-go", argv: []string{"@clients/bin/kafka-go"}, codecs: allCodecs, missing: "idempotence", groups: classicProtocol},
	{name: "aiokafka", installed: "python/stamp", argv: python("aiokafka"), codecs: allCodecs, groups: classicProtocol, pipelined: true},
	{name: "kafka-python", installed: "python/stamp", argv: python("kafka_python"), codecs: allCodecs, groups: classicProtocol},
	{name: "@platformatic/kafka", isSlow: true, installed: "clients/node/stamp", argv: []string{"node", "node/platformatic.js"}, env: []string{"NODE_PATH=@clients/node/node_modules"}, codecs: allCodecs, groups: bothProtocols, readsAgain: true, failsOnNewLeader: true, endsOnRebalance: true},
	{name: "confluent-kafka-go", installed: "clients/bin/confluent-kafka-go", argv: []string{"@clients/bin/confluent-kafka-go"}, codecs: allCodecs, groups: bothProtocols},
	{name: "rust-rdkafka", compiles: true, installed: "clients/rust/debug/client", argv: []string{"@clients/rust/debug/client"}, codecs: allCodecs, groups: bothProtocols},
	{name: "@confluentinc/kafka-javascript", compiles: true, installed: "clients/node-confluent/stamp", argv: []string{"node", "node-confluent/confluent.js"}, env: []string{"NODE_PATH=@clients/node-confluent/node_modules"}, codecs: allCodecs[:4], groups: bothProtocols},
}

// java returns the command line of a program in Java. It ends before the JVM's optimizing compiler pays off.
func java(class string) []string {
	return []string{
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
		"-cp", "@clients/java/jars/*:@clients/java/classes", class,
	}
}

func python(name string) []string {
	return []string{"@python/bin/python3", "python/client_" + name + ".py"}
}

// cache returns the path of a file that integration/install has installed.
func cache(t testing.TB, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../.cache", name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// require skips the test unless the client's tier runs, and fails it if the client is not installed.
func (c *client) require(t *testing.T) {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	if c.isSlow && !*update {
		tier.Need(t, tier.Full)
	}
	_, err := os.Stat(cache(t, c.installed))
	installed := c.installed == "" || err == nil
	if c.path != "" {
		_, err := exec.LookPath(c.path)
		installed = installed && err == nil
	}
	if c.compiles && !installed {
		tier.Need(t, tier.Weekly)
	}
	tier.Require(t, c.name, installed, "integration/install")
	if err := fixture.DependOn("."); err != nil { // the programs of the clients
		t.Fatal(err)
	}
}

// command returns the command line of the program.
func (c *client) command(t testing.TB) (argv []string) {
	t.Helper()
	for _, word := range c.argv {
		argv = append(argv, expand(t, word))
	}
	return argv
}

// environment returns additional environment variables of the program.
func (c *client) environment(t testing.TB) (env []string) {
	t.Helper()
	for _, pair := range c.env {
		name, value, _ := strings.Cut(pair, "=")
		env = append(env, name+"="+expand(t, value))
	}
	return env
}

// expand replaces @ at the start of a path by the path of the cache.
func expand(t testing.TB, word string) string {
	t.Helper()
	paths := strings.Split(word, ":")
	for i, path := range paths {
		if rest, ok := strings.CutPrefix(path, "@"); ok {
			paths[i] = cache(t, rest)
		}
	}
	return strings.Join(paths, ":")
}
