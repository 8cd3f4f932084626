//go:build unix

package sweep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// viewsAndPayments returns the flag for an input with a view in each second of a minute, and a payment after each view.
func viewsAndPayments(t *testing.T) string {
	var lines strings.Builder
	for n := range 60 {
		fmt.Fprintf(&lines, `{"id": "v-%d", "kind": "viewed", "at": "2026-12-01T10:01:%02dZ"}`+"\n", 100+n, n)
		fmt.Fprintf(&lines, `{"id": "o-%d", "kind": "paid", "cents": %d}`+"\n", 100+n, 1000+37*n)
	}
	return "--input=orders=" + commandtest.WriteFile(t, "orders.jsonl", lines.String())
}
