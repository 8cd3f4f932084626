package clients

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A producerFault is a fault for the third record of a client.
type producerFault struct{ phase, action string }

// recordsPerFault is how many records a client sends. recordWithFault is the number of the one
// with the fault, from 0.
const recordsPerFault, recordWithFault = 6, 2

// errorCodes are those that the broker returns, retriable ones first.
var errorCodes = []string{
	"NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "KAFKA_STORAGE_ERROR", "NOT_ENOUGH_REPLICAS",
	"NOT_ENOUGH_REPLICAS_AFTER_APPEND", "UNKNOWN_TOPIC_OR_PARTITION", "CORRUPT_MESSAGE",
	"OUT_OF_ORDER_SEQUENCE_NUMBER", "DUPLICATE_SEQUENCE_NUMBER", "UNKNOWN_PRODUCER_ID",
	"INVALID_PRODUCER_EPOCH", "PRODUCER_FENCED", "UNKNOWN_SERVER_ERROR", "MESSAGE_TOO_LARGE", "INVALID_RECORD",
}

// producerFaults returns all faults.
func producerFaults() (all []producerFault) {
	for _, phase := range []string{"before", "after"} {
		all = append(all, producerFault{phase, "disconnect"})
		for _, code := range errorCodes {
			all = append(all, producerFault{phase, "error " + code})
		}
	}
	return all
}

// row returns the fault's row in README.md.
func (f producerFault) row() string {
	if f.action == "disconnect" {
		return f.action
	}
	return f.action[len("error "):]
}

func (f producerFault) topic(c *client) string { return c.topic(f.phase + "-" + f.row()) }

// produceWithErrors fills a column of the tables "before" and "after" of README.md. It runs the
// client with every fault, each with another producer and topic.
func (c *client) produceWithErrors(t *testing.T, p *page, b *kafkatest.Broker) {
	mode := "idempotent"
	if c.missing == "idempotence" {
		mode = "plain"
	}
	var jobs []string
	for _, m := range producerFaults() {
		makeTopic(t, b, m.topic(c), fmt.Sprintf("%s %s produce topic=%s nth=%d", m.action, m.phase, m.topic(c), recordWithFault+1))
		jobs = append(jobs, fmt.Sprintf("%s,%d,none,1,%s", m.topic(c), recordsPerFault, mode))
	}
	outcomes := c.produce(t, b.Addr(), jobs)
	for _, m := range producerFaults() {
		log := readLog(t, b.Addr(), m.topic(c))
		reaction := m.reaction(eventsOn(b, m.topic(c)), copiesOf(log), outcomes[m.topic(c)])
		if problem := unreportedProblem(verdictOn(t, b, m.topic(c)), log, outcomes[m.topic(c)]); problem != "" {
			reaction += ", **" + problem + "**"
		}
		p.set(t, m.phase, m.row(), c.name, reaction)
	}
}

// copiesOf counts the records with each key.
func copiesOf(log []*kgo.Record) map[string]int {
	copies := map[string]int{}
	for _, r := range log {
		copies[string(r.Key)]++
	}
	return copies
}

// reaction describes what a client did after the fault, and whether later records failed.
func (f producerFault) reaction(events []journal.Event, copies map[string]int, outcomes []produceResult) string {
	at := slices.IndexFunc(events, func(e journal.Event) bool { return len(e.Rules) > 0 })
	if at < 0 || len(outcomes) <= recordWithFault {
		return "ends"
	}
	next, rest := describeRetry(events[at], events[at+1:]), describeLaterRecords(outcomes[recordWithFault+1:])
	storedAgain := 1 // copies of a record if the client sent it again, and the broker did not take that for a retry
	if f.phase == "after" {
		storedAgain = 2
	}
	switch {
	case outcomes[recordWithFault].Error == "" && (next == "same" || copies[key(recordWithFault)] >= storedAgain):
		return next + rest
	case outcomes[recordWithFault].Error == "":
		return "treated as success" + rest
	case rest != "":
		return "error" + rest
	case next == "same": // the next record got the sequence number of the failed one
		return "error, sequence reused"
	}
	return "error, " + next
}

// describeLaterRecords returns "" if all records after the fault were written.
func describeLaterRecords(rest []produceResult) string {
	failed := 0
	for _, o := range rest {
		if o.Error != "" {
			failed++
		}
	}
	switch {
	case failed == recordsPerFault-recordWithFault-1:
		return ", all later sends fail"
	case len(rest) < recordsPerFault-recordWithFault-1:
		return ", ends"
	case failed > 0:
		return fmt.Sprintf(", %d more fail", failed)
	}
	return ""
}

// unreportedProblem returns what the application does not know: that an acknowledged record
// is missing, or that a record is stored twice.
func unreportedProblem(v verdict.Topic, log []*kgo.Record, outcomes []produceResult) string {
	copies := copiesOf(log)
	missing := slices.ContainsFunc(outcomes, func(o produceResult) bool { return o.Error == "" && copies[key(o.N)] == 0 })
	switch {
	case v.Totals[verdict.FalselyAcknowledged] > 0:
		return "falsely acknowledged"
	case missing:
		return "missing"
	case len(log) > len(copies):
		return "duplicated"
	}
	return ""
}
