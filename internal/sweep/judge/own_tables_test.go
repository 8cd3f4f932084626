package judge

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

func TestTableWithOnlyReferences(t *testing.T) {
	orders, shipments := compare.TableSink.Named("orders"), compare.TableSink.Named("shipments")
	shipped := func(times int, id string) compare.Run {
		order := compare.Record{Headers: []readback.Header{{Key: "id", Value: []byte(id)}, {Key: "number", Value: []byte("o-1")}}}
		shipment := compare.Record{Headers: []readback.Header{{Key: "of", Value: []byte(id)}}}
		return compare.Run{orders: {order}, shipments: slices.Repeat([]compare.Record{shipment}, times)}
	}
	index := compare.NewIndex([]compare.Input{{Record: compare.Record{Value: []byte("o-1")}}})
	reference, err := compare.NewReference(compare.Rules{Input: index, Tables: map[string][]compare.Column{
		orders:    {{Name: "id"}, {Name: "number", Key: true}},
		shipments: {{Name: "of", References: compare.Target{Sink: orders, Column: "id"}}},
	}}, shipped(1, "70"), shipped(1, "80"))
	if err != nil {
		t.Fatal(err)
	}
	b := &baseline.Baseline{Reference: reference, Spec: &spec.Spec{Input: &spec.Input{Index: index, Records: make([]compare.Record, 1)}}}
	r := &recording.Recording{Outputs: shipped(2, "90")}
	if e := ownTables(r, nil, b, reference.Compare(r.Outputs))[shipments]; e == nil || !strings.HasSuffix(e.advice, "--expect shipments=exactly-once") {
		t.Errorf("got %+v", e)
	}
	b.Spec.Duplicates = map[string]bool{"shipments": false}
	if all := ownTables(r, nil, b, reference.Compare(r.Outputs)); all != nil {
		t.Errorf("with that flag: got %v", all)
	}
}
