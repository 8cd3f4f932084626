package fencepost

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestProgramHasEachFlag sets all fields of a Program, and checks that each flag of the table gets a value.
func TestProgramHasEachFlag(t *testing.T) {
	elsewhere := []string{
		"input",                                     // Program.inputs writes files for it
		"only",                                      // SweepOnly
		"expect", "ordered", "schema", "key-schema", // SweepBroker
	}
	var p Program
	for _, field := range reflect.ValueOf(&p).Elem().Fields() {
		fill(field)
	}
	for _, flag := range p.values(new(newSweepConfig([]kafkatest.SweepOption{kafkatest.SweepOutage(1)}))).Flags() {
		if reflect.ValueOf(flag.Field).Elem().IsZero() && !slices.Contains(elsewhere, flag.Name) {
			t.Errorf("no field of Program sets --%s", flag.Name)
		}
	}
}

// fill gives a field a value other than zero.
func fill(v reflect.Value) {
	switch t := v.Type(); v.Kind() {
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.Zero(t.Key()), reflect.Zero(t.Elem()))
	default:
		v.SetInt(1)
	}
}

func TestProgramKeepsOrderOfInputs(t *testing.T) {
	p := Program{Inputs: []string{"orders=created", "payments=paid", "orders=deleted"}, InputFiles: map[string]string{"audit": "checks"}}
	want := []string{"orders=created", "payments=paid", "orders=deleted", "audit=checks"}
	if got, err := p.inputs(t.TempDir()); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestProgramErrors(t *testing.T) {
	for _, c := range []struct {
		name    string
		program Program
		want    string
	}{
		{"no program", Program{}, "missing Command"},
		{"processes need no command", Program{Processes: map[string]string{"api": ""}}, `invalid --process "api"`},
		{"processes and a command", Program{Command: []string{"./api"}, Processes: map[string]string{"worker": "./worker"}}, "--process replaces the command"},
		{"an empty name of giving up", Program{Command: []string{"./api"}, GivenUp: []string{"FAILED", ""}}, "empty --given-up"},
		{"too many names of giving up", Program{Command: []string{"./api"}, GivenUp: make([]string, 1001)}, "--given-up: want at most 1000"},
		{"an order without input", Program{Command: []string{"./api"}, InOrder: true}, "--in-order needs --input"},
		{"an unknown outcome", Program{Command: []string{"./api"}, Allow: []string{"kill=nonsense"}}, "--allow "},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := c.program.sweep(t.Context(), t, new(sweepConfig)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
		})
	}
}
