package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// TestBrokersInArguments runs programs without a flag such as --env, with which all placeholders are replaced.
func TestBrokersInArguments(t *testing.T) {
	t.Parallel()
	const hint = "BROKERS={brokers}" // the value for --env
	for name, command := range map[string][]string{"single run": {"--"}, "with a supervisor": {"--timeout", "1m", "--"}, "sweep": {"sweep", "--"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output := func(program ...string) string {
				_, p := commandtest.Run(t, slices.Concat(command, program)...)
				return p.Stdout.String() + p.Stderr.String()
			}
			const script = `test "$1 $2" = "$KAFKA_BOOTSTRAP_SERVERS --brokers=$KAFKA_BOOTSTRAP_SERVERS" && echo got "the address"`
			if got := output("sh", "-c", script, "sh", "{brokers}", "--brokers={brokers}"); !strings.Contains(got, "got the address") || strings.Contains(got, hint) {
				t.Errorf("as whole arguments: %s", got)
			}
			for _, script := range []string{"echo got {brokers}", "echo got {brokers}; exit 3"} {
				if got := output("sh", "-c", script); !strings.Contains(got, "got {brokers}\n") || !strings.Contains(got, hint) {
					t.Errorf("%s: %s", script, got)
				}
			}
		})
	}
}
