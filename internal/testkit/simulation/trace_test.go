package simulation

import (
	"fmt"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxSteps is the number of steps that a trace prints.
const maxSteps = 60

// A step is a line of a trace. Its text is made at the end, when the outcome of a request is known.
type step struct {
	at   time.Time
	text func() string
}

// note adds what a program did to the trace.
func (t *truth) note(format string, args ...any) {
	t.locked(func() {
		t.steps = append(t.steps, step{time.Now(), func() string { return fmt.Sprintf(format, args...) }})
	})
}

// An exchange is a request as the trace shows it.
type exchange struct {
	link             *link
	request          string
	deliveries       []*delivery
	took             time.Duration
	result, response string // of the broker, and what was written to the client
	rules            []string
}

// traceLocked adds a request that has just arrived to the trace.
func (t *truth) traceLocked(req *wire.Request) *exchange {
	x := &exchange{link: t.links[req.Conn.Port], request: describeRequest(req.Body), deliveries: t.in(req), response: "in flight"}
	t.steps = append(t.steps, step{time.Now(), x.String})
	return x
}

func describeRequest(body kmsg.Request) string {
	switch r := body.(type) {
	case *kmsg.EndTxnRequest:
		if r.Commit {
			return "commit " + r.TransactionalID
		}
		return "abort " + r.TransactionalID
	case *kmsg.FetchRequest:
		return fmt.Sprint("Fetch at ", r.Topics[0].Partitions[0].FetchOffset)
	case *kmsg.OffsetCommitRequest:
		return fmt.Sprint("OffsetCommit ", r.Topics[0].Partitions[0].Offset)
	case *kmsg.TxnOffsetCommitRequest:
		return fmt.Sprint("TxnOffsetCommit ", r.Topics[0].Partitions[0].Offset)
	}
	return kmsg.NameForKey(body.Key())
}

func (x *exchange) String() string {
	text := fmt.Sprintf("%s conn %d: %s", x.link.Client, x.link.Number, x.request)
	if len(x.deliveries) == 0 {
		text += fmt.Sprintf(" -> broker %s, response %s", x.result, x.response)
	}
	for _, d := range x.deliveries {
		text += " " + d.String()
	}
	if x.took > 0 {
		text += fmt.Sprint(" after ", x.took.Round(time.Microsecond))
	}
	if len(x.rules) > 0 {
		text += fmt.Sprintf(" %q", x.rules)
	}
	return strings.ReplaceAll(text, "broker NONE, response NONE", "ok")
}

func (d *delivery) String() (text string) {
	if d.Records != nil {
		var names []string
		for _, i := range d.Records {
			names = append(names, i.name)
		}
		text = fmt.Sprintf("%v@%dms to p%d ", names, d.Times[0]%time.Hour.Milliseconds(), d.Partition)
	}
	if d.by != simtest.NoProducerID {
		text += fmt.Sprintf("pid %d/%d ", d.by.ID, d.by.Epoch)
	}
	if d.Records != nil && d.by != simtest.NoProducerID {
		text += fmt.Sprintf("seq %d ", d.Sequence)
	}
	switch {
	case d.appended:
		text += fmt.Sprintf("-> appended at %d", d.base)
	case d.Records != nil && d.base >= 0:
		text += fmt.Sprintf("-> retry of %d", d.base)
	case d.result == "":
		text += "-> not handled"
	default:
		text += "-> broker " + d.result
	}
	if text += ", response " + d.response; d.outcome != d.response {
		text += ", client: " + d.outcome
	}
	return text + ";"
}

// story returns the trace, what is wrong with the records, and the verdict.
func (w *world) story(report string) string {
	var b strings.Builder
	steps := w.truth.steps
	for _, s := range steps[:min(len(steps), maxSteps)] {
		fmt.Fprintf(&b, "%9.1f ms  %s\n", float64(s.at.Sub(w.Began))/float64(time.Millisecond), s.text())
	}
	if len(steps) > maxSteps {
		fmt.Fprintf(&b, "and %d more steps\n", len(steps)-maxSteps)
	}
	for _, i := range w.truth.intents {
		if f := w.truth.flaws(i); f != 0 {
			fmt.Fprintf(&b, "truth: %s is %v, stored at %v\n", i.name, f, i.stored[:min(len(i.stored), 5)])
		}
	}
	return b.String() + report
}
