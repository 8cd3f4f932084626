package journal

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestUnusedIdentity(t *testing.T) {
	var c verdict.Criteria
	for _, text := range []string{"ord*:key", "odrers:key", "odrers:value"} {
		var err error
		if c.Identity, err = c.Identity.With(text); err != nil {
			t.Fatal(err)
		}
	}
	s := newSetup(t, Options{Criteria: c})
	s.peer("service").send(plain("o-1=v"))
	if r, err := s.journal.Verdict(t.Context(), verdict.Query{}); err != nil || len(r.Notes) > 0 {
		t.Errorf("before the end: notes %q, error %v", r.Notes, err)
	}
	s.wantReport(verdict.Query{}, `
orders is exactly once: 1 record in 1 batch
note: the identity for "odrers" was not used: it matches no topic with records`)
}
