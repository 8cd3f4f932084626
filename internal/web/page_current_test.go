package web_test

import (
	"net"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These tests change the broker, and expect the page to drop what is no longer true.

func testLagOfGoneRecords(p *page) {
	const group = "#groups > li > p"
	p.start(kafkatest.Topic("orders", 3))
	p.produceOrders(9)
	consumer := p.consume("billing-1", 9)
	p.check(consumer.CommitRecords(p.t.Context(), &kgo.Record{Topic: "orders", LeaderEpoch: -1}))
	p.shows(group, "billing Stable total lag 8")

	admin, firstTwo := kadm.NewClient(p.client()), kadm.Offsets{}
	firstTwo.AddOffset("orders", 1, 2, -1)
	_, err := admin.DeleteRecords(p.t.Context(), firstTwo)
	p.check(err)
	p.shows(group, "billing Stable total lag 6")

	consumer.Close()
	_, err = admin.DeleteGroup(p.t.Context(), "billing")
	p.check(err)
	p.shows(group, "billing")
}

// sendPipelined writes one Produce request without idempotence for each value, all at once, and waits until the connection has a byte or ends.
func (p *page) sendPipelined(values ...string) {
	var frames []byte
	for i, value := range values {
		req := kmsg.NewPtrProduceRequest()
		batch := fixture.NewBatch([]kmsg.Record{{Value: []byte(value)}}, fixture.WithTimestamp(ordersTime.UnixMilli()))
		req.Version, req.Acks = 7, -1
		req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
		frames = append(frames, kmsg.NewRequestFormatter().AppendRequest(nil, req, int32(i))...)
	}
	conn, err := net.Dial("tcp", p.broker.Addr())
	p.check(err)
	p.t.Cleanup(func() { conn.Close() })
	_, err = conn.Write(frames)
	p.check(err)
	conn.Read(make([]byte, 1)) // a fault may close it
}

func testNeverHandled(p *page) {
	p.start(kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce times=2"))
	p.sendPipelined("o-1", "o-2")
	p.sendPipelined("o-2")
	p.sendPipelined("o-2")
	p.Await(`document.querySelector("#open-topics .findings")?.innerText.includes("stored again")`)
	p.Await(`((text) => text.includes("The broker did not see the record") && !text.includes("not committed"))(document.querySelector("#open-topics .findings").innerText)`)
	p.Says("lost request", "#open-topics .attempt:has(.there.lost) :is(.there, .broker)", 2)
}

func testSearchFollows(p *page) {
	const state = "#records tbody .tag"
	p.start(kafkatest.Topic("orders", 1))
	client := p.client(kgo.TransactionalID("t"), kgo.ManualFlushing())
	p.check(client.BeginTransaction())
	p.sendBatch(client, orders("orders", 0, 1))
	p.shows(state, "open")
	p.search("o-0")
	p.shows("#found", "1 record with “o-0” in orders.")
	p.check(client.EndTransaction(p.t.Context(), kgo.TryAbort))
	p.shows(state, "aborted")
}

func testNewVerdict(p *page) {
	p.start(kafkatest.Topic("orders", 3))
	p.produceOrders(3)
	p.has("#verdict.good", 1)
	p.shows("#verdict .bar [data-do=reset]", "Begin a new verdict")
	p.Run(`window.confirm = () => true`)
	p.click("#verdict [data-do=reset]")
	p.Says("headline", "#verdict.plain #headline", 1)

	p.broker.Expect("orders", 0) // so the verdict lists the topic
	p.check(p.consume("billing-1", 3).CommitUncommittedOffsets(p.t.Context()))
	p.Says("topic", "#verdict .topic summary", 1)
	p.Says("headline", "#verdict.plain #headline", 1)
	p.has("#verdict.good, #verdict .good, #verdict .counts", 0)
}
