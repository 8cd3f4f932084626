package services

import (
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
)

// This file tests the model, and not the sweep.

func TestStyles(t *testing.T) {
	nonsense, digits := [2]int{}, map[int]bool{}
	for seed := range uint64(serviceSeeds.seeds) {
		s := styleOf(seed)
		if s.Nonsense {
			nonsense[seed%2]++
		}
		names := map[string]string{}
		for key := range synonyms {
			own, isTopic := strings.CutPrefix(key, "topic ")
			name := s.choose(key, own)
			if s.Nonsense && (name == own || slices.Contains(synonyms[key], name)) {
				t.Fatalf("seed %d: %s is English", seed, name)
			}
			if other, isTaken := names[name]; isTaken && !isTopic {
				t.Fatalf("seed %d: %s and %s are both %s", seed, key, other, name)
			} else if !isTopic {
				names[name] = key
			}
		}
		for n, last := 1, 0; n <= maxOrders; n++ {
			if s.amount(n) <= last || s.amount(n) > maxAmount {
				t.Fatalf("seed %d: the amount %d follows %d", seed, s.amount(n), last)
			}
			last = s.amount(n)
			digits[1+int(math.Log10(float64(last)))] = true
		}
	}
	if nonsense != [2]int{serviceSeeds.seeds / 4, serviceSeeds.seeds / 4} || len(digits) != 13 {
		t.Errorf("%v correct and wrong designs have nonsense names, and amounts have %d lengths", nonsense, len(digits))
	}
}

// TestLedgers has the same ledger with the model's own names and with nonsense, whatever the sweep makes of the run.
func TestLedgers(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	second := []string{"o-02"}
	for _, s := range []style{{}, {Names: 1, Nonsense: true, Least: 2e9, Audit: true, Metrics: namesFailure, Attempts: true}} {
		service := func(d design, cell string) *swept {
			d.style = s
			return sweepDesign(t, plain(d), only(cell+firstKind))
		}
		app := func(d appDesign, cell string) *swept {
			d.style, d.Orders, d.Flow, d.Books, d.Idempotent, d.Commits = s, 2, onlySends, booksRows, true, afterRecord
			return sweepApp(t, &d, cell)
		}
		for name, c := range map[string]struct {
			*swept
			want ledger
		}{
			"an invoice of 0": {
				service(design{Sink: toTopic, Rate: 3, DefaultsRate: true}, "STORE/before/cut/1"), ledger{Wrong: second, Damaged: []string{s.topic(invoicesTopic)}},
			},
			"a retry doubles an amount": {
				service(design{Sink: toTable, Key: true, AddsAtRetry: true}, "STORE/before/cut/1"), ledger{Wrong: second, Damaged: []string{s.word("ledger")}},
			},
			"a balance grows again": {
				service(design{Sink: toBalance, Key: true, AddsAgain: true}, "STORE/after/cut/1"), ledger{Doubled: second, Damaged: []string{s.word("balances")}},
			},
			"a worker stores its failure": {app(appDesign{OnFailure: recordsFailure}, "STORE/before/cut/*"), ledger{}},
			"a worker only reports it": {
				app(appDesign{OnFailure: skipsFailure}, "STORE/before/cut/*"), ledger{Lost: second, Damaged: []string{s.word("bookings")}},
			},
			"an error inside status 200 promises nothing": {app(appDesign{OnFailure: retries, ErrorsIn200: clearsOK}, "fatal"), ledger{}},
			"a retry from memory does not come in time": {
				app(appDesign{OnFailure: retries, RetriesSend: time.Hour}, "fatal"), ledger{Lost: second, Damaged: []string{s.topic(ordersTopic), s.word("bookings")}},
			},
		} {
			if diff := cmp.Diff([]*ledger{&c.want}, c.ledgers); diff != "" {
				t.Errorf("%s (-want +got):\n%s%s", name, diff, c.swept)
			}
		}
	}
}

func TestMissingLedger(t *testing.T) {
	var runs sync.Map
	runs.Store("closed", &world{ledger: &ledger{}})
	runs.Store("open", &world{})
	for output, isFound := range map[string]bool{"run closed: started": true, "run open: started": false, "run other: started": false, "": false} {
		if _, err := ledgersOf([]result.CellResult{{Output: output}}, &runs); (err == nil) != isFound {
			t.Errorf("%q: got the error %v", output, err)
		}
	}
}
