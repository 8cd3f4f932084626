package facts

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

func read(t *testing.T, id identity.Identity, records ...kmsg.Record) []Record {
	t.Helper()
	all, err := ReadRecords(fixture.NewBatch(records), int32(len(records)), id)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestTracingHeaders(t *testing.T) {
	for header, tracing := range map[string]bool{"traceparent": true, "X-B3-TraceId": true, "b3": true, "type": false, "b3x": false, "x-b3": false} {
		with := func(value string) kmsg.Record {
			return kmsg.Record{Value: []byte("a"), Headers: []kmsg.Header{{Key: header, Value: []byte(value)}}}
		}
		if all := read(t, identity.None, with("1"), with("2")); (all[0].Hash == all[1].Hash) != tracing {
			t.Errorf("records with different headers %s are equal: %v", header, !tracing)
		}
	}
}

func TestRecordNames(t *testing.T) {
	long := strings.Repeat("x", labelBytes-1)
	all := read(t, identity.Key, kmsg.Record{Key: []byte("o-1"), Value: []byte("v")}, kmsg.Record{Value: []byte("\x1b")}, kmsg.Record{}, kmsg.Record{Key: []byte(long + "é")})
	for i, want := range []string{`key "o-1"`, `value "\x1b"`, "", `key "` + long + `"…`} {
		if got := all[i].Name(); got != want || all[i].Identified != strings.HasPrefix(want, "key") {
			t.Errorf("got %s, identified: %v; want %s", got, all[i].Identified, want)
		}
	}
}

// Spans behave like a set of offsets.
func TestSpans(t *testing.T) {
	span := rapid.Custom(func(t *rapid.T) Span {
		return Span{rapid.Int64Range(0, 30).Draw(t, "from"), rapid.Int64Range(0, 30).Draw(t, "to")}
	})
	tier.Check(t, func(t *rapid.T) {
		var all Spans
		set := map[int64]bool{}
		for _, s := range rapid.SliceOf(span).Draw(t, "spans") {
			all.Add(s)
			for o := s.From; o < s.To; o++ {
				set[o] = true
			}
		}
		s := span.Draw(t, "asked")
		within, gaps := all.Within(s), all.Gaps(s)
		for o := range int64(31) {
			if inside := s.From <= o && o < s.To; all.Has(o) != set[o] || within.Has(o) != (inside && set[o]) || gaps.Has(o) != (inside && !set[o]) {
				t.Fatalf("offset %d in %v: within %v, gaps %v", o, all, within, gaps)
			}
		}
		if all.Len() != len(set) {
			t.Fatalf("%v has %d offsets, want %d", all, all.Len(), len(set))
		}
	})
}
