package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const transactionalBit = 0x10

// A txnProducer writes transactions to orders-0.
type txnProducer struct {
	h        *harness
	name     string
	id       int64
	epoch    int16
	sequence int32
}

func (h *harness) ask(body kmsg.Request) kmsg.Response {
	req := &wire.Request{Conn: &wire.Conn{}, Body: body}
	if produce, ok := body.(*kmsg.ProduceRequest); ok {
		req.Batches = wire.AppendBatches(nil, produce)
	}
	return h.broker.Handle(h.t.Context(), req).Result
}

func (h *harness) txnProducer(name string) *txnProducer {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &name, 600_000
	resp := h.ask(req).(*kmsg.InitProducerIDResponse)
	return &txnProducer{h: h, name: name, id: resp.ProducerID, epoch: resp.ProducerEpoch}
}

// write writes a batch of n records whose values have a size.
func (p *txnProducer) write(n, size int) *txnProducer {
	p.h.t.Helper()
	p.h.ask(&kmsg.AddPartitionsToTxnRequest{
		TransactionalID: p.name, ProducerID: p.id, ProducerEpoch: p.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}},
	})
	records := make([]kmsg.Record, n)
	for i := range records {
		records[i].Value = make([]byte, size)
	}
	raw := fixture.NewBatch(records, fixture.WithProducer(p.id, p.epoch, p.sequence), fixture.WithAttributes(transactionalBit))
	resp := p.h.ask(&kmsg.ProduceRequest{
		Version: 9, Acks: -1, TransactionID: &p.name,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: raw}}}},
	}).(*kmsg.ProduceResponse)
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
		p.h.t.Fatal(wire.ErrorText(code))
	}
	p.sequence += int32(n)
	return p
}

func (p *txnProducer) end(commit bool) {
	p.h.ask(&kmsg.EndTxnRequest{TransactionalID: p.name, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit})
}

func (h *harness) page(query string) RecordPage {
	h.t.Helper()
	return decode[RecordPage](h.t, h.get("/topics/orders/records?"+query))
}

// wantPages compares pages in a form such as "<4 4:committed 5+held 7>", where 4 is earlier and 7 is later.
func (h *harness) wantPages(want map[string]string) {
	h.t.Helper()
	for query, want := range want {
		page := h.page(query)
		var words []string
		if page.Earlier != nil {
			words = append(words, fmt.Sprint("<", *page.Earlier))
		}
		for _, r := range page.Records {
			word := strings.TrimSuffix(fmt.Sprintf("%d:%s", r.Offset, r.Txn), ":")
			if r.HeldBack {
				word += "+held"
			}
			words = append(words, word)
		}
		if page.Later != nil {
			words = append(words, fmt.Sprint(*page.Later, ">"))
		}
		if got := strings.Join(words, " "); got != want {
			h.t.Errorf("%s:\ngot  %s\nwant %s", query, got, want)
		}
	}
}

func TestRecordPage(t *testing.T) {
	h := newHarness(t)
	billing := h.txnProducer("billing")
	billing.write(3, 1).end(true)   // 0 to 2
	billing.write(25, 1).end(false) // 4 to 28
	h.produce(batch{topic: "orders", records: 1})
	h.wantPages(map[string]string{
		"partition=0&committed=true":                  "0:committed 1:committed 2:committed 30",
		"committed=true&limit=2":                      "2:committed 30",
		"partition=0&committed=true&limit=2":          "<2 2:committed 30",
		"partition=0&committed=true&limit=2&before=2": "0:committed 1:committed 2>",
		"partition=0&committed=true&limit=1&offset=2": "<2 2:committed 30>",
		"partition=0&limit=2":                         "<28 28:aborted 30",
		"partition=0&offset=2&before=5":               "<2 2:committed 4:aborted 5>",
		"offset=0&contains=order":                     "30",
		"partition=1":                                 "",
	})
	wantError(t, h.get("/topics/orders/records?offset=-1"), http.StatusBadRequest, Error{Message: "invalid offset -1", Want: "0 or more, or no offset for the last records"})
	wantError(t, h.get("/topics/orders/records?limit=10001"), http.StatusBadRequest, Error{Message: "invalid limit 10001", Want: "at most 10000"})
	wantError(t, h.get("/topics/order/records"), http.StatusNotFound, Error{Message: `there is no topic "order"`, Suggestion: "orders"})
}

// noCoordinator cannot list transactions.
type noCoordinator struct{ Clients }

func (noCoordinator) Transactions(context.Context) ([]admin.Transaction, error) {
	return nil, errors.New("it is down")
}

// No Fetch response says what became of the transactions behind an open one.
func TestRecordPageBehindOpenTransaction(t *testing.T) {
	h := newHarness(t)
	h.server.o.Clients = noCoordinator{}
	slow, fast := h.txnProducer("slow"), h.txnProducer("fast")
	fast.write(1, 1)
	slow.write(1, 1)
	fast.end(false)
	fast.write(1, 1).end(true)
	h.produce(batch{topic: "orders", records: 1})
	fast.write(1, 1).end(false)
	fast.write(1, 1)
	h.wantPages(map[string]string{
		"partition=0":                  "0:aborted 1:open 3:committed+held 5+held 6:aborted 8:open",
		"partition=0&before=4&limit=1": "<3 3:committed+held 4>",
		"partition=0&committed=true":   "",
	})
	got := decode[[]PartitionOffsets](t, h.get("/topics/orders/partitions"))
	want := []PartitionOffsets{
		{Offsets: readback.Offsets{Stable: 1, End: 9}, Open: []OpenTransaction{
			{OpenTxn: readback.OpenTxn{ProducerID: slow.id, FirstOffset: 1}}, {OpenTxn: readback.OpenTxn{ProducerID: fast.id, FirstOffset: 8}},
		}},
		{Partition: 1},
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	slow.end(true)
	h.wantPages(map[string]string{"partition=0&committed=true": "1:committed 3:committed 5"})
}

// A page reads only a part of a large log, and the next page continues there.
func TestRecordPageIsBounded(t *testing.T) {
	h := newHarness(t)
	slow, billing := h.txnProducer("slow"), h.txnProducer("billing")
	h.produce(batch{topic: "orders", records: 1})
	slow.write(1, 1)
	for range 80 {
		billing.write(1, 500_000) // 2 to 81
	}
	billing.end(false)
	h.wantPages(map[string]string{"partition=0&offset=1&before=3": "<1 1:open 2:unknown 3>"})
	slow.end(false)

	page := h.page("partition=0&committed=true")
	if !page.Incomplete || len(page.Records) > 0 {
		t.Fatalf("the last page has read the whole log: %+v", page)
	}
	for page.Earlier != nil {
		page = h.page(fmt.Sprint("partition=0&committed=true&before=", *page.Earlier))
	}
	if len(page.Records) != 1 || page.Incomplete {
		t.Errorf("got the earliest page %+v, want offset 0", page)
	}

	page = h.page("partition=0&committed=true&offset=0")
	if !page.Incomplete || page.Later == nil {
		t.Fatalf("the first page has read the whole log: %+v", page)
	}
	if page = h.page(fmt.Sprint("partition=0&committed=true&offset=", *page.Later)); page.Incomplete || page.Later != nil {
		t.Errorf("the second page does not reach the end: %+v", page)
	}
}

func TestRecordPageOfDeletedTopic(t *testing.T) {
	h := newHarness(t)
	h.produce(batch{topic: "orders", records: 1})
	h.request(&kmsg.DeleteTopicsRequest{TopicNames: []string{"orders"}})
	if err := h.broker.CreateTopic("orders", 1, nil); err != nil {
		t.Fatal(err)
	}
	h.produce(batch{topic: "orders", records: 1})
	if page := h.page("event=1"); !page.TopicDeleted || len(page.Records) > 0 {
		t.Errorf("got %+v for the old batch", page)
	}
	h.wantPages(map[string]string{"event=2": "0"})
}

// A busyBroker appends a record before each request.
type busyBroker struct{ h *harness }

func (b busyBroker) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	b.h.produceNonidempotent(1)
	return b.h.broker.Handle(ctx, req)
}

func TestBusyPartitionIsStable(t *testing.T) {
	log := readback.Topic{Handler: busyBroker{newHarness(t)}, Name: "audit"}
	if got, err := log.Offsets(t.Context(), 0); err != nil || got.Stable != got.End {
		t.Errorf("got %+v and %v without any transaction", got, err)
	}
}
