package fencepost

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/server"
)

func TestCommandLine(t *testing.T) {
	for name, c := range map[string]struct {
		options []Option
		want    string
	}{
		"without flags": {
			[]Option{Brokers(3), Topic("orders", 3), Topic("audit", 1), Fault("drop after produce")},
			"--brokers|3|--topic|orders:3|--fault|drop after produce",
		},
		"flags have the brokers and a topic": {
			[]Option{Brokers(3), Topic("orders", 3), CommandFlags("--brokers", "3", "--topic", "orders:3")},
			"--brokers|3|--topic|orders:3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, err := Run(append(c.options, Seed(7), InMemory())...)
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
