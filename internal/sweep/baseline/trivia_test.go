package baseline

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

func TestTrivia(t *testing.T) {
	orders, products, locks := compare.TableSink.Named("orders"), compare.TableSink.Named("products"), compare.TableSink.Named("locks")
	rows := []compare.Record{{Headers: []readback.Header{{Key: "id", Value: []byte("7")}, {Key: "visits", Value: []byte("0")}, {Key: "at", Value: []byte("10:00")}}}}
	columns := []compare.Column{{Name: "id", Primary: true}, {Name: "visits"}, {Name: "at"}, {Name: "batch", References: compare.Target{Sink: "batches"}}}
	got := triviaOf(&recording.Recording{
		Outputs: compare.Run{orders: rows, products: rows, locks: rows},
		Survey: &recording.Survey{
			Early: compare.Run{products: rows, locks: rows}, WrittenTables: []string{locks},
			Tables: map[string][]compare.Column{orders: columns, products: columns, locks: columns},
		},
	})
	for name, want := range map[string]bool{products: true, "orders.id": true, "orders.visits": true, orders: false, locks: false, "orders.at": false, "orders.batch": false} {
		if got[name] != want {
			t.Errorf("%s: got %v", name, got[name])
		}
	}
}
