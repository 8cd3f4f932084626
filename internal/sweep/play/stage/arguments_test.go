package stage

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestWithBrokers(t *testing.T) {
	b := kafkatest.RunT(t)
	_, port, _ := strings.Cut(b.Addr(), ":")
	for arg, want := range map[string]string{
		"{brokers}":                          b.Addr(),
		"--port={brokers.port}":              "--port=" + port,
		"--conf=bootstrap.servers={brokers}": "--conf=bootstrap.servers=" + b.Addr(),
		"{dir}":                              "{dir}",
		"echo ${brokers}":                    "echo ${brokers}",
	} {
		if got, hint := WithBrokers([]string{arg}, b)[0], KeptBrokersHint([]string{arg}); got != want || hint != "" {
			t.Errorf("%s: got %s and the hint %q, want %s", arg, got, hint, want)
		}
	}
	for _, arg := range []string{`print(f"{brokers}")`, "brokers = 1; x={brokers}", "kafka://{brokers}", "--brokers={brokers}/orders"} {
		if got := WithBrokers([]string{arg}, b)[0]; got != arg || KeptBrokersHint([]string{arg}) == "" {
			t.Errorf("%s: got %s, want the same text and a hint", arg, got)
		}
	}
}
