//go:build unix

package sweep_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// randomOrders returns a file of 12, 15 or 18 orders with random amounts. The customers take turns in a random order. Their regions are
// keys for both of two partitions.
func randomOrders(t *testing.T, seed uint64) string {
	r, lines := rand.New(rand.NewPCG(seed, 0)), ""
	customers := r.Perm(3)
	for i := range 12 + 3*r.IntN(3) {
		customer := []string{`"ana", "region": "north"`, `"bob", "region": "south"`, `"cem", "region": "west"`}[customers[i%3]]
		lines += fmt.Sprintf(`{"id": "o-%02d", "customer": %s, "cents": %d}`+"\n", i+1, customer, 100+r.IntN(9000))
	}
	return commandtest.WriteFile(t, "orders.jsonl", lines)
}

// TestDependencyMemory has a wrong and a right service for each kind of state in memory. The weekly tier has all cells, and three inputs.
func TestDependencyMemory(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	rates := commandtest.WriteFile(t, "rates.jsonl", `{"customer": "ana", "cents": 2}`+"\n"+`{"customer": "bob", "cents": 3}`+"\n"+`{"customer": "cem", "cents": 5}`+"\n")
	for _, c := range []struct {
		design, bug, cell string
		flags             []string
		want              cause.Mistake
	}{
		{"memory-filter", "forgets", "resent", nil, cause.ForgetsIDs},
		{"memory-cache", "keeps", "handover", []string{"--topic", "orders:2", "--input-key", "region"}, cause.KeepsCache},
		{"memory-join", "forgets", "offset_commit/after/kill", []string{"--input", "rates=" + rates}, cause.ForgetsState},
		{"memory-window", "forgets", "", nil, cause.ForgetsState}, // a kill at the end of a window does no harm, so it gets all cells
	} {
		for seed := range uint64(3) {
			for bug, want := range map[string][]cause.Mistake{c.bug: {c.want}, "": nil} {
				t.Run(strings.TrimSpace(fmt.Sprint(c.design, " ", seed, " ", bug)), func(t *testing.T) {
					if seed > 0 || c.cell == "" {
						tier.Need(t, tier.Weekly)
					}
					command := service(t, c.design, bug)
					t.Parallel()
					flags := slices.Concat(c.flags, []string{"--input", "orders=" + randomOrders(t, seed), "--dependency", "DATABASE_URL=" + newBilling(t, postgres.Get(t))})
					if !tier.Runs(tier.Weekly) {
						flags = append(flags, "--only", c.cell)
					}
					var got []cause.Mistake
					var texts []string
					for _, f := range sweepCommand(t, nil, flags, command).Findings {
						if f.Breaks {
							got, texts = append(got, f.Mistake), append(texts, fmt.Sprint(f.Cells, " ", f.Text))
						}
					}
					if !slices.Equal(got, want) {
						t.Errorf("got the bugs %q, want %q:\n%s", got, want, strings.Join(texts, "\n"))
					}
				})
			}
		}
	}
}
