package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/pflag"
)

func TestPageFlags(t *testing.T) {
	flags := newRoot().Flags()
	const kept = "--topic orders:3:cleanup.policy=compact --records orders=10 --identity key --strict --auto-create=false --partitions 2 --expect at-least-once"
	const others = " --seed 7 --fault x --ready json --exit-on-eof --sasl app:secret --effects PGPASSWORD=secret --setup secret" +
		" --teardown secret --env API_TOKEN=secret --dependency DB=postgres://app:secret@db/billing"
	if err := flags.Parse(strings.Fields(kept + others)); err != nil {
		t.Fatal(err)
	}
	want := strings.Fields(kept + " --sasl app:PASSWORD --env API_TOKEN=*** --dependency DB=postgres://app:***@db/billing" +
		" --setup YOUR-COMMAND --effects YOUR-COMMAND --teardown YOUR-COMMAND")
	if got := pageFlags(flags, text.NewRedactor("secret")); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestPageHidesBrokerSecrets(t *testing.T) {
	var f commonFlags
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.register(flags, 0, "")
	for _, setting := range []string{`listener.name.a.plain.sasl.jaas.config=Login required user_alice="alice";`, "ssl.keystore.key=-----BEGIN KEY-----\nMIIEvQIBADAN", "num.io.threads=8"} {
		if err := flags.Set("broker-config", setting); err != nil {
			t.Fatal(err)
		}
	}
	options := f.addTo(sweep.Options{})
	const want = "--broker-config listener.name.a.plain.sasl.jaas.config=*** --broker-config ssl.keystore.key=*** --broker-config num.io.threads=8"
	if got := strings.Join(pageFlags(flags, options.Redactor()), " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
