package commandtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
)

// installCommand installs the clients that are not written in Go.
const installCommand = "integration/install"

// Kcat returns the path of kcat.
func Kcat(t testing.TB) string {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	return KcatInAnyTier(t)
}

// KcatInAnyTier is Kcat for a test that the default tier runs, too, if kcat is installed.
func KcatInAnyTier(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath("kcat")
	tier.Require(t, "kcat", err == nil, installCommand)
	return path
}

// A writerProgram is a program in integration/clients/writers that writes the orders o-0, o-1 and so on
// with one client. Its arguments are the number of orders; "each" to wait for each result, or
// the milliseconds between two orders; and settings of the client as NAME=VALUE.
//
// When the client reports the result of an order, the program prints a line such as
//
//	o-0 acknowledged
//	o-0 failed: REASON
//
// Text may follow "acknowledged". An application that retries prints several lines for an order.
type writerProgram struct {
	installed string   // a file in .cache
	command   []string // @ stands for .cache
	env       string
}

var writerPrograms = map[string]writerProgram{
	"kafkajs":         {"clients/node/stamp", []string{"node", "kafkajs.js"}, "NODE_PATH=@/clients/node/node_modules"},
	"aiokafka":        {"python/stamp", []string{"@/python/bin/python3", "aiokafka_writer.py"}, ""},
	"confluent-kafka": {"python/stamp", []string{"@/python/bin/python3", "confluent_writer.py"}, ""},
	"Java":            {"clients/java/stamp", javaProgram("Writer.java"), ""},

	// These take only one argument: what the program does when its client has given an order up.
	"confluent-kafka that gives up": {"python/stamp", []string{"@/python/bin/python3", "confluent_giving_up.py"}, ""},
	"Java that gives up":            {"clients/java/stamp", javaProgram("GivingUp.java"), ""},
}

// javaProgram returns the command line of a source file. It ends before the JVM's optimizing compiler pays off.
func javaProgram(file string) []string {
	return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", "@/clients/java/jars/*", file}
}

// ConfluentFastRetries are settings of confluent-kafka without its pauses of up to ten
// seconds between two connections.
var ConfluentFastRetries = []string{"retry.backoff.ms=10", "reconnect.backoff.ms=1", "reconnect.backoff.max.ms=10", "linger.ms=0", NoRebootstrap}

// NoRebootstrap keeps librdkafka from closing its own connection after it has lost the only broker. It may have sent a request on
// it by then, and sends that again although the broker has responded. So the number of copies would depend on a race in the client.
const NoRebootstrap = "metadata.recovery.strategy=none"

// Writer returns the command line of a writer. It begins with env, so that it runs
// from any directory.
func Writer(t *testing.T, client string, args ...string) (argv []string) {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	cache := filepath.Join(root, ".cache")
	w := writerPrograms[client]
	_, err := os.Stat(filepath.Join(cache, w.installed))
	tier.Require(t, client, err == nil, installCommand)
	argv = slices.Concat([]string{w.env}, w.command, args)
	argv = slices.DeleteFunc(argv, func(word string) bool { return word == "" })
	for i := range argv {
		argv[i] = strings.ReplaceAll(argv[i], "@", cache)
	}
	return append([]string{"env", "-C", filepath.Join(root, "integration/clients/writers")}, argv...)
}

// FastRetries are options without kgo's default pauses, and with small batches so that a
// few thousand records need many requests.
func FastRetries() []kgo.Opt {
	return []kgo.Opt{
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }),
		kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.ProducerBatchMaxBytes(4 << 10),
		kgo.ProducerLinger(0),
	}
}

// shortTimeout is how long a client with ShortTimeouts waits for a Produce response.
const shortTimeout = time.Second

// ShortTimeouts are options of a client that soon retries. kgo waits for the sum of both.
func ShortTimeouts() []kgo.Opt {
	return []kgo.Opt{
		kgo.ProduceRequestTimeout(shortTimeout / 2),
		kgo.RequestTimeoutOverhead(shortTimeout / 2),
	}
}
