package stage

import (
	"strings"
	"testing"
)

func TestSpringVariables(t *testing.T) {
	producer, consumer := springClients[0], springClients[1]
	for _, c := range []struct {
		name             string
		inherited, given string // an entry of this process, and one of --env
		want             string // the general variable, the producers' and the consumers'
		warns            bool
	}{
		{name: "none", want: "run run run"},
		{name: "an inherited producer", inherited: producer + "=other", want: "run other run", warns: true},
		{name: "a given producer", given: producer + "=other", want: "run other run"},
		{name: "an empty producer", given: producer + "=", want: "run  run"},
		{name: "an inherited cluster", inherited: springVariable + "=other", want: "other  ", warns: true},
		{name: "a given cluster", given: springVariable + "=other", want: "other  "},
		{name: "an inherited cluster is replaced", inherited: springVariable + "=other", given: springVariable + "=run", want: "run run run"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range append([]string{springVariable}, springClients...) {
				t.Setenv(name, "")
			}
			if name, value, ok := strings.Cut(c.inherited, "="); ok {
				t.Setenv(name, value)
			}
			env := strings.Fields(c.given)
			values := valuesOf(withSpring(env, "run"))
			if got := values[springVariable] + " " + values[producer] + " " + values[consumer]; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if warnings := EnvWarnings(env); (len(warnings) == 1) != c.warns {
				t.Errorf("got warnings %q", warnings)
			}
		})
	}
}
