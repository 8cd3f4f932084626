package dependency

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSharedKey(t *testing.T) {
	carries := func(values [][]byte) (c Carries) {
		for i, id := range []string{"o-01", "o-02"} {
			if bytes.Contains(values[0], []byte(id)) {
				c.Inputs = append(c.Inputs, i)
			}
		}
		return c
	}
	for name, c := range map[string]struct {
		first, second, header string
		want                  *SharedKey
	}{
		"two records":                {"o-01", "o-02", "Idempotency-Key", &SharedKey{"POST /charges", "Idempotency-Key", "k"}},
		"the header of --calls-key":  {"o-01", "o-02", "X-Request-Id", &SharedKey{"POST /charges", "X-Request-Id", "k"}},
		"a retry with another time":  {"o-01 at noon", "o-01 at night", "Idempotency-Key", nil},
		"a retry of a part":          {"o-01 o-02", "o-02", "Idempotency-Key", nil},
		"a call that names no input": {"a charge", "o-02", "Idempotency-Key", nil},
		"another header":             {"o-01", "o-02", "X-Trace", nil},
	} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan Call, 2)
			server := open(t, "API=stub", Options{Calls: []string{"POST /charges"}, CallsKey: "X-Request-Id"})
			p := start(t, server, Run{Carries: carries, Observe: func(c Call) { ended <- c }})
			for _, body := range []string{c.first, c.second} {
				send(t.Context(), "POST", p.Vars(1)["API"]+"/charges", body, c.header, "k")
				<-ended
			}
			if diff := cmp.Diff(c.want, p.SharedKey()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
