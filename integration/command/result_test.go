package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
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
		want  []string // in the report
	}{
		"a charge that is set again":  {"set", withEffects, 0, []string{"PASSED"}},
		"a charge that is added":      {"add", withEffects, 1, []string{"874", "437", "FAILED"}},
		"no output":                   {"add", kill, 3, []string{"--expect at-least-once", "--effects", "UNDECIDED"}},
		"no output, at least once":    {"add", append(kill, "--expect", "at-least-once"), 0, []string{"PASSED"}},
		"a producer that still waits": {"relay", []string{"--topic", "charges", "--fault", "drop after produce"}, 3, []string{"UNDECIDED", "--wait 70s"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			argv := commandtest.Writer(t, "confluent-kafka")
			argv[len(argv)-1] = "confluent_charges.py"
			code, r, _ := runWithReport(t, slices.Concat([]string{"--seed", "42", "--http", "off", "--input", "orders=" + input}, tt.flags, []string{"--"}, argv, []string{tt.how, "{dir}"})...)
			if code != tt.code || slices.ContainsFunc(tt.want, func(want string) bool { return !strings.Contains(r.Text, want) }) {
				t.Errorf("got exit code %d, want %d and %q:\n%s", code, tt.code, tt.want, r.Text)
			}
			if slices.Contains(tt.flags, "--effects") && !r.Program.Compared {
				t.Errorf("the outputs were not compared:\n%s", r.Text)
			}
			if code == 3 {
				savedtext.Check(t, "", r.Text) // it must call nothing exactly once, and nothing lost
			}
		})
	}
}
