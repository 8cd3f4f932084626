package optional

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestCommandLine(t *testing.T) {
	for name, c := range map[string]struct {
		options []kafkatest.Option
		want    string
	}{
		"without flags": {
			[]kafkatest.Option{kafkatest.Brokers(3), kafkatest.Topic("orders", 3), kafkatest.Topic("audit", 1), kafkatest.Fault("drop after produce")},
			"--brokers|3|--topic|orders:3|--fault|drop after produce",
		},
		"flags have the brokers and a topic": {
			[]kafkatest.Option{kafkatest.Brokers(3), kafkatest.Topic("orders", 3), withFlags("--brokers", "3", "--topic", "orders:3")},
			"--brokers|3|--topic|orders:3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, err := kafkatest.Run(append(c.options, kafkatest.Seed(7), kafkatest.InMemory())...)
			if err != nil {
				t.Fatal(err)
			}
			defer b.Close()
			if got, want := strings.Join(commandLine(server.Of(b)), "|"), "fencepost|--seed|7|"+c.want+"|--|YOUR-PROGRAM"; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func withFlags(flags ...string) kafkatest.Option {
	return func(c *server.Config) error { c.Flags = flags; return nil }
}
