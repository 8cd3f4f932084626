package project

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// TestVariableOfPort has a program that listens at port 8081, unless its variable is set. It exits if BATCH_SIZE is a port.
func TestVariableOfPort(t *testing.T) {
	for name, c := range map[string]struct{ shell, code, want string }{
		"in the shell":             {shell: "METRICS_PORT=8081", want: "METRICS_PORT={port:web}"},
		"an address in the shell":  {shell: "HTTP_ADDR=127.0.0.1:8081", want: "HTTP_ADDR=127.0.0.1:{port:web}"},
		"a default":                {code: `int(os.getenv("SERVICE_PORT", 8081))`, want: "SERVICE_PORT={port:web}"},
		"a default in a tag":       {code: `env:"HTTP_ADDR" envDefault:":8081"`, want: "HTTP_ADDR=:{port:web}"},
		"a default in a next line": {code: "addr := os.Getenv(\"HTTP_ADDR\")\nif addr == \"\" {\n\taddr = \":8081\"\n}", want: "HTTP_ADDR=:{port:web}"},
		"after an equal number":    {shell: "TIMEOUT_MS=8081", code: "env.SERVICE_PORT || 8081", want: "SERVICE_PORT={port:web}"},
		"only an equal number":     {code: `getenv("TIMEOUT_MS", 8081); listen(8081)`},
		"a guess that ends it":     {shell: "BATCH_SIZE=8081"},
	} {
		t.Run(name, func(t *testing.T) {
			p := readConfined(t, map[string]string{"app.src": c.code}, Options{Command: []string{"./billing"}})
			if variable, value, isSet := strings.Cut(c.shell, "="); isSet {
				t.Setenv(variable, value)
			}
			p, err := Read(t.Context(), p.options)
			if err != nil {
				t.Fatal(err)
			}
			p, err = Describe(t.Context(), p, func(program spec.Program, _ []string) (*sweep.Start, error) {
				start := &sweep.Start{HasConnected: true, Reads: []string{"orders"}, Listens: 1, NewPorts: []uint16{8081}}
				if slices.Contains(program.Env, "BATCH_SIZE={port:web}") {
					return &sweep.Start{HasExited: true}, nil
				}
				if slices.Contains(program.Env, c.want) {
					start.NewPorts = []uint16{40001}
				}
				return start, nil
			})
			if err != nil || p.Obstacles != nil {
				t.Fatalf("got %v and %q", err, p.Obstacles)
			}
			ports := lists.Filter(p.Program.Env, func(entry string) bool { return strings.Contains(entry, "{port") })
			if got := strings.Join(ports, " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if isSerial := strings.Contains(p.Scenario(), "parallel: 1"); isSerial != (c.want == "") {
				t.Errorf("the scenario is:\n%s", p.Scenario())
			}
		})
	}
}
