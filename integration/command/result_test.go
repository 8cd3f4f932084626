package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestResultWithInput runs a consumer once with a fault after which the broker alone cannot decide.
func TestResultWithInput(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	orders := `{"id":"o-0","cents":437}` + "\n" + `{"id":"o-1","cents":468}` + "\n" + `{"id":"o-2","cents":561}` + "\n"
	input := commandtest.WriteFile(t, "orders.jsonl", orders)
	kill := []string{"--fault", "kill before offset_commit"}
	withEffects := append([]string{"--effects", "find {dir} -name '*.json' -exec cat {} +"}, kill...)
	for name, tt := range map[string]struct {
		how   string
		flags []string
		code  int
		want  []string
	}{
		"a charge that is set again":  {"set", withEffects, 0, []string{"the outputs are as without faults\nPASSED\n"}},
		"a charge that is added":      {"add", withEffects, 1, []string{"decided by the comparison", "is 874, and 437 without faults", "\nFAILED\n"}},
		"no output":                   {"add", kill, 3, []string{"decided by --expect at-least-once", "--effects", "\nUNDECIDED\n"}},
		"no output, at least once":    {"add", append(kill, "--expect", "at-least-once"), 0, []string{"\nPASSED\n"}},
		"a producer that still waits": {"relay", []string{"--topic", "charges", "--fault", "drop after produce"}, 3, []string{"\nUNDECIDED: ", "--wait 70s"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			argv := commandtest.Writer(t, "confluent-kafka")
			argv[len(argv)-1] = "confluent_charges.py"
			code, p := commandtest.Run(t, slices.Concat([]string{"--http", "off", "--input", "orders=" + input}, tt.flags, []string{"--"}, argv, []string{tt.how, "{dir}"})...)
			report := p.Stderr.String()
			if code != tt.code || slices.ContainsFunc(tt.want, func(want string) bool { return !strings.Contains(report, want) }) {
				t.Errorf("got exit code %d, want %d and %q:\n%s", code, tt.code, tt.want, report)
			}
			if code == 3 && (strings.Contains(report, "exactly once") || strings.Contains(report, "  lost  ")) {
				t.Errorf("an undecided report claims too much:\n%s", report)
			}
		})
	}
}
