package main

import (
	"slices"
	"strings"
	"testing"
)

func TestPageFlags(t *testing.T) {
	flags := newRoot().Flags()
	const kept = "--topic orders:3:cleanup.policy=compact --records orders=10 --identity key --strict --auto-create=false --partitions 2 --expect at-least-once"
	const others = " --seed 7 --fault x --ready json --exit-on-eof --sasl app:secret --effects PGPASSWORD=secret --setup secret"
	if err := flags.Parse(strings.Fields(kept + others)); err != nil {
		t.Fatal(err)
	}
	want := strings.Fields(kept + " --sasl app:PASSWORD --setup YOUR-COMMAND --effects YOUR-COMMAND")
	if got := pageFlags(flags); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
