package kafka

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// startedKafka is the broker that the tests started.
var startedKafka struct {
	once    sync.Once
	cmd     *exec.Cmd
	address string
	err     error
}

// kafkaAddress returns the address of the live Apache Kafka, or "".
func kafkaAddress(t *testing.T) string {
	t.Helper()
	address := os.Getenv("FENCEPOST_KAFKA")
	if address != "start" {
		return address
	}
	startedKafka.once.Do(startKafka)
	if startedKafka.err != nil {
		t.Fatalf("start Apache Kafka: %v", startedKafka.err)
	}
	return startedKafka.address
}

// startKafka runs the script start-kafka, which prints the address when the broker is ready.
func startKafka() {
	dir, err := os.MkdirTemp("", "fencepost-kafka-")
	if err != nil {
		startedKafka.err = err
		return
	}
	startedKafka.cmd = exec.Command("./start-kafka", filepath.Join(dir, "kafka"))
	startedKafka.cmd.Stderr = os.Stderr
	out, err := startedKafka.cmd.StdoutPipe()
	if err == nil {
		err = startedKafka.cmd.Start()
	}
	if err != nil {
		startedKafka.err = err
		return
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	startedKafka.address, startedKafka.err = strings.TrimSpace(line), err
}

// stopKafka stops that broker and deletes its data.
func stopKafka() {
	if startedKafka.cmd == nil || startedKafka.cmd.Process == nil {
		return
	}
	startedKafka.cmd.Process.Signal(syscall.SIGTERM) // it may have ended by itself
	startedKafka.cmd.Wait()                          // SIGTERM ends it
	os.RemoveAll(filepath.Dir(startedKafka.cmd.Args[1]))
}

// coordinatedKeys is large enough that each of the 50 partitions of Kafka's internal topics
// has a key.
const coordinatedKeys = 2000

// awaitAllCoordinators waits until the broker has loaded all groups and transactions.
func awaitAllCoordinators(t *testing.T, address string) {
	t.Helper()
	s := newScriptState(address)
	defer s.end()
	groups, txns := kmsg.NewPtrDescribeGroupsRequest(), kmsg.NewPtrDescribeTransactionsRequest()
	for i := range coordinatedKeys {
		groups.Groups = append(groups.Groups, s.name(strconv.Itoa(i)))
	}
	groups.Version, txns.TransactionalIDs = 5, groups.Groups
	for kind, all := range []kmsg.Request{groups, txns} {
		if _, err := awaitCoordinator(int8(kind), "any").play(s); err != nil {
			t.Fatal(err)
		}
		if err := s.await("coordinator of all keys", func() (bool, error) {
			resp, err := s.ask(all)
			return !s.uncoordinated(resp), err
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// takeFirstID uses up producer ID 0, because Kafka also returns 0 for no producer.
func takeFirstID(t *testing.T, address string) {
	t.Helper()
	s := newScriptState(address)
	defer s.end()
	if err := s.await("producer id", func() (bool, error) {
		r := kmsg.NewPtrInitProducerIDRequest()
		r.Version = 4
		resp, err := s.ask(r)
		return err == nil && resp.(*kmsg.InitProducerIDResponse).ErrorCode == 0, err
	}); err != nil {
		t.Fatal(err)
	}
}
