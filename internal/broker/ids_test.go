package broker

import (
	"fmt"
	"testing"
)

func TestTopicIDs(t *testing.T) {
	idOfOrders := func(seed uint64, topics ...string) [16]byte {
		b := startBroker(t, Options{Seed: seed})
		for _, name := range topics {
			b.mustCreateTopic(name, 1, nil)
		}
		return b.topicID("orders")
	}
	t.Run("follow the seed and the name", func(t *testing.T) {
		id := idOfOrders(7, "orders")
		want(t, "the id after another topic", idOfOrders(7, "audit", "orders"), id)
		if idOfOrders(8, "orders") == id {
			t.Error("another seed gives the same id")
		}
	})
	t.Run("are new for a topic that is created again", func(t *testing.T) {
		b := startBroker(t, Options{})
		seen := map[[16]byte]bool{}
		for i := range maxDeletedTopics + 10 {
			name := fmt.Sprint("orders-", i%5)
			b.mustCreateTopic(name, 1, nil)
			if seen[b.topicID(name)] {
				t.Fatalf("topic %d has the id of an earlier one", i)
			}
			seen[b.topicID(name)] = true
			if err := b.DeleteTopic(name); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestMemberSalt(t *testing.T) {
	const lastDigits = 8
	plain, salted := newMemberIDs(7, 0), newMemberIDs(7, 0x12345678)
	for range 10 {
		a, b := plain(), salted()
		if keep := len(a) - lastDigits; a == b || a[:keep] != b[:keep] {
			t.Errorf("got %s and %s, want a difference only in the last digits", a, b)
		}
	}
}

func TestReservedProducerIDs(t *testing.T) {
	ids := newProducerIDs()
	var isNew []bool
	for _, id := range []int64{-1, 7, 1000, 1000, 1002, 1003, 1 << 62} {
		isNew = append(isNew, ids.reserve(id))
	}
	want(t, "new ids", isNew, []bool{false, false, true, false, true, true, true})
	want(t, "ids given out", []int64{ids.take(), ids.take(), ids.take()}, []int64{1001, 1004, 1005})
	want(t, "an id that was given out is new", ids.reserve(1004), false)
}
