package play

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestEndOfWork(t *testing.T) {
	// The last Fetch is at 0, and the run ends after 6 s. All times are in milliseconds.
	for name, c := range map[string]struct {
		calls []int
		want  int
	}{
		"no call":                     {nil, 0},
		"slow work for one fetch":     {[]int{-200, 600, 1200, 1800, 2400}, 2400},
		"in two dependencies":         {[]int{600, 1800, 1200, 2400}, 2400},
		"a slow poll":                 {[]int{2500, 5000}, 0},
		"a slow poll after slow work": {[]int{600, 1200, 5000}, 1200},
		"a quick poll":                {[]int{900, 1800, 2700, 3600, 4500, 5400}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			at := func(millis int) time.Time { return time.UnixMilli(int64(millis)) }
			var calls []dependency.Call
			for _, millis := range c.calls {
				calls = append(calls, dependency.Call{Began: at(millis)})
			}
			if got := endOfWork(calls, at(0), at(6000), time.Second); !got.Equal(at(c.want)) {
				t.Errorf("got %d ms, want %d", got.UnixMilli(), c.want)
			}
		})
	}
}
