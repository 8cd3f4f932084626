package wire

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// wantSameAsKmsg checks that a Produce request is decoded as kmsg decodes it, and rejected if
// countProduce or kmsg rejects it.
func wantSameAsKmsg(t rapid.TB, d *decoder, version int16, body []byte) {
	t.Helper()
	_, got, failed := d.decode(frameWith(int16(kmsg.Produce), version, body), reserveAll)
	want := kmsg.NewPtrProduceRequest()
	want.Version = version
	_, err := countProduce(version, body)
	if err == nil {
		err = want.ReadFrom(body)
	}
	if err != nil || failed != nil {
		if (err == nil) != (failed == nil) {
			t.Fatalf("version %d of %x: got error %v, want %v", version, body, failed, err)
		}
		return
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmp.AllowUnexported(kmsg.Tags{})); diff != "" {
		t.Fatalf("version %d of %x (-kmsg +got):\n%s", version, body, diff)
	}
}

func drawProduce(t *rapid.T) *kmsg.ProduceRequest {
	small := rapid.IntRange(0, 3)
	names := rapid.SampledFrom([]string{"orders", "orders", "a", "", strings.Repeat("n", MaxTopicName), strings.Repeat("n", MaxTopicName+1)})
	req := kmsg.NewPtrProduceRequest()
	req.Version = int16(rapid.IntRange(3, 13).Draw(t, "version"))
	req.Acks = int16(rapid.IntRange(-1, 1).Draw(t, "acks"))
	req.TimeoutMillis = rapid.Int32().Draw(t, "timeout")
	if rapid.Bool().Draw(t, "transactional") {
		id := rapid.SampledFrom([]string{"", "tx"}).Draw(t, "id")
		req.TransactionID = &id
	}
	many := rapid.SampledFrom([]int{0, 0, 0, smallProduce - 4, smallProduce, smallProduce + 1})
	for range small.Draw(t, "topics") {
		topic := kmsg.NewProduceRequestTopic()
		topic.Topic, topic.TopicID[15] = names.Draw(t, "topic"), byte(small.Draw(t, "topic id"))
		for range small.Draw(t, "partitions") + many.Draw(t, "more partitions") {
			p := kmsg.NewProduceRequestTopicPartition()
			p.Partition = rapid.Int32().Draw(t, "partition")
			p.Records = rapid.SampledFrom([][]byte{nil, {}, []byte("records")}).Draw(t, "records")
			drawTag(t, &p.UnknownTags)
			topic.Partitions = append(topic.Partitions, p)
		}
		drawTag(t, &topic.UnknownTags)
		req.Topics = append(req.Topics, topic)
	}
	drawTag(t, &req.UnknownTags)
	return req
}

// drawTag sometimes adds a tagged field.
func drawTag(t *rapid.T, to *kmsg.Tags) {
	if rapid.IntRange(0, 30).Draw(t, "tagged") == 30 {
		to.Set(7, []byte("tag"))
	}
}

// One decoder decodes several requests, some of them malformed, so that the test finds data
// of an earlier request.
func TestDecodeProduce(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		var d decoder
		for range rapid.IntRange(1, 5).Draw(t, "requests") {
			req := drawProduce(t)
			body := req.AppendTo(nil)
			switch rapid.IntRange(0, 3).Draw(t, "damage") {
			case 0:
				body = body[:rapid.IntRange(0, len(body)).Draw(t, "length")]
			case 1:
				body[rapid.IntRange(0, len(body)-1).Draw(t, "offset")] = rapid.Byte().Draw(t, "byte")
			}
			wantSameAsKmsg(t, &d, req.Version, body)
			if rapid.Bool().Draw(t, "reset") {
				d.reset()
			}
		}
	})
}

func TestDecodedStringsAreCopies(t *testing.T) {
	var d decoder
	var got []string
	for _, name := range []string{"orders", "orders", "orderz"} {
		frame := frameOf(produceTo(name, []byte("records")), 9, 1)[lengthBytes:]
		h, req, f := d.decode(frame, reserveAll)
		if f != nil {
			t.Fatal(f.err)
		}
		got = append(got, h.client, req.(*kmsg.ProduceRequest).Topics[0].Topic)
		d.reset()
		clear(frame)
	}
	if want := []string{"tester", "orders", "tester", "orders", "tester", "orderz"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, p := range d.partitions[:cap(d.partitions)] {
		if p.Records != nil {
			t.Errorf("the decoder still refers to the records %q", p.Records)
		}
	}
}

func TestDecodeProduceAllocations(t *testing.T) {
	req := produceTo("orders", []byte("one"), []byte("two"))
	for _, version := range []int16{3, 9, 13} {
		frame := frameOf(req, version, 1)[lengthBytes:]
		var d decoder
		if n := testing.AllocsPerRun(100, func() {
			if _, _, f := d.decode(frame, reserveAll); f != nil {
				t.Fatal(f.err)
			}
			d.reset()
		}); n > 0 {
			t.Errorf("version %d: %.1f allocations", version, n)
		}
	}
}

func TestDecodeReservesMemory(t *testing.T) {
	for entries, want := range map[int]int64{smallProduce - 1: 0, smallProduce: 0, smallProduce + 1: (smallProduce + 1) * entryCost} {
		var reserved int64
		frame := frameOf(produceTo("t", make([][]byte, entries-1)...), 9, 1)[lengthBytes:]
		_, req, f := new(decoder).decode(frame, func(cost int64) bool { reserved += cost; return true })
		if f != nil {
			t.Fatal(f.err)
		}
		if got := len(req.(*kmsg.ProduceRequest).Topics[0].Partitions); got != entries-1 || reserved != want {
			t.Errorf("%d entries: got %d partitions and reserved %d bytes, want %d", entries, got, reserved, want)
		}
	}
}

func TestLargestProduce(t *testing.T) {
	topics := kmsg.NewPtrProduceRequest()
	for range MaxTopics {
		topics.Topics = append(topics.Topics, produceOf("t", nil)...)
	}
	for name, req := range map[string]*kmsg.ProduceRequest{
		"partitions": produceToPartitions(MaxPartitions),
		"topics":     topics,
		"topic name": produceTo(strings.Repeat("t", MaxTopicName), nil),
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestServer(t, respondEmpty).connect()
			c.request(req, 9, 1)
			c.receive(req.ResponseKind(), 9, 1)
		})
	}
}
