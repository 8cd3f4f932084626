// Command service is a small Kafka service in several designs, each with the classic bugs. The tests of the sweep run it.
//
//	service DESIGN DIR [BUG]
//
// It consumes orders. Its ledger is the files DIR/ledger*, and its output the topic invoices. With SUFFIX=run, the names of
// its topics and its group end with the name of the run. The designs in api.go get their orders as HTTP requests.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var designs = map[string]func(){
	"ledger": ledger, "position": position, "buffer": buffer, "relay": relay, "txn": txn, "totals": totals, "outbox": outbox, "job": job,
	"guarded":     guardedRelay,
	"queue":       queue,
	"relay-timer": relayWithTimer,
}

var (
	ctx      = context.Background()
	dir, bug string
)

func main() {
	args := append(os.Args[1:], "", "", "")
	design, ok := designs[args[0]]
	if !ok {
		log.Fatalf("unknown design %q", args[0])
	}
	dir, bug = args[1], args[2]
	if args[0] != "tell" { // which has arguments of its own
		check(checkBugs(bug))
	}
	design()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func name(base string) string {
	if os.Getenv("SUFFIX") == "run" {
		return base + "-" + os.Getenv("FENCEPOST_RUN")
	}
	return base
}

func producerOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...), kgo.AllowAutoTopicCreation(),
		kgo.DefaultProduceTopic(name("invoices")), kgo.MetadataMinAge(100 * time.Millisecond),
	}
}

func consumerOptions() []kgo.Opt {
	options := append(producerOptions(), kgo.ConsumerGroup(name("billing")), kgo.ConsumeTopics(name("orders")),
		kgo.HeartbeatInterval(300*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))
	if bug == "latest" {
		options = append(options, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	}
	if bug != "reads-aborted" {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	return options
}

func newClient(options []kgo.Opt, more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, more...)...)
	check(err)
	return client
}

type order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
}

func orderOf(r *kgo.Record) (o order) {
	check(json.Unmarshal(r.Value, &o))
	return o
}

var invoices int

// invoice returns a record that differs in each run: it has a random id, a time and a counter.
func invoice(id string) *kgo.Record {
	invoices++
	return kgo.KeyStringRecord(rand.Text(), fmt.Sprintf(`{"number": %d, "order": %q, "at": %q}`, invoices, id, time.Now().Format(time.RFC3339Nano)))
}

// readLines reads the files in DIR that match a pattern.
func readLines(pattern string) (lines []string) {
	files, err := fs.Glob(os.DirFS(dir), pattern)
	check(err)
	for _, file := range files {
		data, _ := os.ReadFile(filepath.Join(dir, file))
		lines = append(lines, strings.Fields(string(data))...)
	}
	return lines
}

func appendLines(file string, lines ...string) {
	f, err := os.OpenFile(filepath.Join(dir, file), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	check(err)
	_, err = f.WriteString(strings.Join(lines, "\n") + "\n")
	check(err)
	check(f.Close())
}

// bill adds an order to the ledger. It fails while the file DIR/down exists.
func bill(r *kgo.Record) error {
	if _, err := os.Stat(filepath.Join(dir, "down")); err == nil {
		return fmt.Errorf("the database is down")
	}
	if bug == "not-idempotent" {
		appendLines("ledger", orderOf(r).ID)
	} else {
		billOnce(orderOf(r))
	}
	return nil
}

// billOnce gives an order the file DIR/ledger-ID, however many instances do that. A check before an append would not do: an instance
// can be paused between them.
func billOnce(o order) {
	temp := filepath.Join(dir, "new-"+rand.Text())
	check(os.WriteFile(temp, []byte(o.ID+"\n"), 0o600))
	check(os.Rename(temp, filepath.Join(dir, "ledger-"+o.ID)))
}
