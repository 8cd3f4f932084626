package services

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A ledger is the truth about a run that has ended. It comes from the store, the log and the state of the service, and from no code of the sweep.
type ledger struct {
	Lost    []string // no output has the order, and no further start would write one
	Doubled []string // against the promise; also if the service was about to repeat a write that has had its effect
	Pending []string // a further start would write it
}

func (l *ledger) isBroken() bool { return len(l.Lost)+len(l.Doubled) > 0 }

func (w *world) audit() (l ledger) {
	d, stored, unsent := w.design, w.store.written(), w.store.unsent()
	published, dead := w.ordersIn(invoicesTopic), w.ordersIn(deadTopic)
	outputs, unique := stored, stored // the end of an order's way, and the sink that must not repeat it
	if d.Sink == toTopic {
		outputs, unique = published, published
	} else if d.hasOutbox() {
		outputs = published
	}
	for partition := range int32(d.Partitions) {
		next := w.nextStart(partition)
		for _, r := range w.read(ordersTopic, partition) {
			o, ok := parse(r)
			copies := len(slices.DeleteFunc(slices.Clone(unique), func(other order) bool { return other != o }))
			switch {
			case !ok && d.OnBad == movesBad && r.Offset < next && !w.hasDeadLetter(r.Value):
				l.Lost = append(l.Lost, "a bad record")
			case !ok || !d.wants(o):
			case !d.AtLeastOnce && (copies > 1 || copies == 1 && w.isAboutToRepeat(o)):
				l.Doubled = append(l.Doubled, o.ID)
			case slices.Contains(outputs, o) || slices.Contains(dead, o):
			case r.Offset >= next && copies == 0 || slices.ContainsFunc(unsent, func(m message) bool { return m.Order == o }):
				l.Pending = append(l.Pending, o.ID)
			default:
				l.Lost = append(l.Lost, o.ID)
			}
		}
	}
	return l
}

func (w *world) hasDeadLetter(value []byte) bool {
	all := w.store.deadLetters()
	for _, r := range w.read(deadTopic, 0) {
		all = append(all, r.Value)
	}
	return slices.ContainsFunc(all, func(other []byte) bool { return bytes.Equal(other, value) })
}

func (w *world) isAboutToRepeat(o order) bool {
	return !w.design.Key && !w.design.hasOutbox() && w.services[len(w.services)-1].retrying[o.ID] > 0
}

// ask sends a request of the audit, after the fault rules are gone.
func (w *world) ask(req kmsg.Request) kmsg.Response {
	w.ClearFaults()
	conn, err := w.dial(w.Bootstrap())
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	resp, err := exchange(conn, req, requestTimeout)
	if err != nil {
		panic(err)
	}
	return resp
}

func (w *world) read(topic string, partition int32) []*kgo.Record {
	from := offsets{partition: 0}
	records, _ := recordsOf(w.ask(fetchRequest(topic, from, 0)), from)
	return records
}

func (w *world) ordersIn(topic string) (all []order) {
	for _, r := range w.read(topic, 0) {
		if o, ok := parse(r); ok {
			all = append(all, o)
		}
	}
	return all
}

// nextStart returns the offset at which the service would begin now.
func (w *world) nextStart(partition int32) int64 {
	committed := w.ask(offsetFetchRequest(mainGroup, partition, false)).(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
	if committed < 0 && w.design.Latest {
		return 1 << 62
	}
	return committed
}
