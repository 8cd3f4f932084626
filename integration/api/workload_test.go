package api

import (
	"reflect"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestWorkload(t *testing.T) {
	for rule, want := range map[string]ended.Workload{
		"delay 1ns before produce times=all": {Produces: 3, HandledProduces: 3, Inits: 1, HandledInits: 1},
		"disconnect before produce":          {Produces: 3, HandledProduces: 2, Inits: 1, HandledInits: 1},
	} {
		b := kafkatest.RunT(t, launch.CountWorkload, kafkatest.Fault(rule), kafkatest.Topic("orders", 1))
		produce(t, newClient(t, b), 0, 3)
		want.Records = map[string]uint64{"orders": 3}
		got := launch.Workload(b)
		if got.Contents["orders"].Records != 3 {
			t.Errorf("%s: the contents are %+v, want 3 records", rule, got.Contents)
		}
		got.Contents = nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", rule, got, want)
		}
		b.ClearFaults() // those that count never fire
	}
}

// TestExpectWorkload has a producer that writes a record twice after a fault. If the record is there twice without faults, too, that is right.
func TestExpectWorkload(t *testing.T) {
	b := kafkatest.RunT(t, launch.CountWorkload, kafkatest.Topic("orders", 1), kafkatest.Fault("disconnect after produce"))
	defer b.ClearFaults() // those that count never fire
	produce(t, newClient(t, b, kgo.DisableIdempotentWrite()), 0, 3)
	check := func(what string, w ended.Workload, want verdict.State) {
		t.Helper()
		launch.ExpectWorkload(b, w)
		if v, err := b.Verdict(t.Context(), kafkatest.Query{Final: true}); err != nil || v.State != want {
			t.Errorf("%s: %v, %s\nwant %s", what, err, v, want)
		}
	}
	same := launch.Workload(b)
	other := same
	other.Contents = map[string]verdict.Contents{"orders": {Records: 4}}
	check("other records", other, kafkatest.NotExactlyOnce)
	check("the same records", same, kafkatest.ExactlyOnce)
}
