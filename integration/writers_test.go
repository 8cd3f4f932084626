package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/integration/clients"
)

// installCommand installs the clients that are not written in Go.
const installCommand = "integration/install"

// kcatCommand returns the path of kcat.
func kcatCommand(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath("kcat")
	clients.Require(t, "kcat", err == nil, installCommand)
	return path
}

// singleRecordBatches are settings with which kcat sends each record in its own batch.
var singleRecordBatches = []string{"linger.ms=0", "batch.num.messages=1"}

// startKcat starts kcat, which writes each line to topic orders. The settings are
// librdkafka's.
func (b *testBroker) startKcat(t *testing.T, lines []string, settings ...string) *process {
	t.Helper()
	args := []string{"-P", "-E", "-b", b.Addr(), "-t", "orders"} // without -E it ends at the first disconnect
	for _, setting := range slices.Concat([]string{"retry.backoff.ms=10", "reconnect.backoff.ms=1", "reconnect.backoff.max.ms=10"}, settings) {
		args = append(args, "-X", setting)
	}
	return start(t, nil, strings.Join(lines, "\n")+"\n", kcatCommand(t), args...)
}

// runKcat runs kcat to its end.
func (b *testBroker) runKcat(t *testing.T, lines []string, settings ...string) {
	t.Helper()
	if code := b.startKcat(t, lines, settings...).wait(t); code != 0 {
		t.Fatalf("kcat ended with exit code %d", code)
	}
}

// A writerProgram is a program in clients/writers that writes the orders o-0, o-1 and so on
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
	"Java":            {"clients/java/stamp", javaWriter, ""},
}

// javaWriter ends before the JVM's optimizing compiler pays off.
var javaWriter = []string{
	"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", "@/clients/java/jars/*", "Writer.java",
}

// confluentFastRetries are settings of confluent-kafka without its pauses of up to ten
// seconds between two connections.
var confluentFastRetries = []string{"retry.backoff.ms=10", "reconnect.backoff.ms=1", "reconnect.backoff.max.ms=10", "linger.ms=0", noRebootstrap}

// noRebootstrap keeps librdkafka from closing its own connection after it has lost the only broker. It may have sent a request on
// it by then, and sends that again although the broker has responded. So the number of copies would depend on a race in the client.
const noRebootstrap = "metadata.recovery.strategy=none"

// writerCommand returns the command line of a writer. It begins with env, so that it runs
// from any directory.
func writerCommand(t *testing.T, client string, args ...string) (argv []string) {
	t.Helper()
	cache, err := filepath.Abs("../.cache")
	if err != nil {
		t.Fatal(err)
	}
	w := writerPrograms[client]
	_, err = os.Stat(filepath.Join(cache, w.installed))
	clients.Require(t, client, err == nil, installCommand)
	argv = slices.Concat([]string{"env", "-C", "clients/writers", w.env}, w.command, args)
	argv = slices.DeleteFunc(argv, func(word string) bool { return word == "" })
	for i := range argv {
		argv[i] = strings.ReplaceAll(argv[i], "@", cache)
	}
	return argv
}

// startWriter starts a writer against the broker.
func (b *testBroker) startWriter(t *testing.T, client string, args ...string) *process {
	t.Helper()
	argv := writerCommand(t, client, args...)
	return start(t, []string{"KAFKA_BOOTSTRAP_SERVERS=" + b.Addr()}, "", argv[0], argv[1:]...)
}

// runWriter runs a writer to its end, and returns its output.
func (b *testBroker) runWriter(t *testing.T, client string, args ...string) string {
	t.Helper()
	p := b.startWriter(t, client, args...)
	if code := p.wait(t); code != 0 {
		t.Fatalf("%s ended with exit code %d", client, code)
	}
	return p.out.String()
}
