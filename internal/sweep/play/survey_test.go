package play

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// TestTableAfterTheCut names a table after the part of a call that a report shows.
func TestTableAfterTheCut(t *testing.T) {
	server := dependency.Local("STORE", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	proxy, err := server.Start(t.Context(), dependency.Run{Instances: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	resp, err := http.Post(proxy.Vars(1)["STORE"]+"/"+strings.Repeat("column,", 40)+"from/outbox", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()

	outbox, calls := compare.TableSink.Named("outbox"), proxy.CallsSince(0)
	if len(calls) != 1 || strings.Contains(calls[0].Text, "outbox") {
		t.Fatalf("want one call whose text is cut, got %+v", calls)
	}
	tables := map[string][]compare.Column{outbox: nil, compare.TableSink.Named("orders"): nil}
	if got := baseline.PolledTables(&recording.Survey{Tables: tables, Calls: []trial.Calls{{Idle: calls}}}); !slices.Equal(got, []string{outbox}) {
		t.Errorf("polled tables: %q", got)
	}
	if got := writtenTables(tables, calls); !slices.Equal(got, []string{outbox}) {
		t.Errorf("written tables: %q", got)
	}
}
