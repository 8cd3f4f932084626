package sweep

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

func TestRedactor(t *testing.T) {
	t.Setenv("PGPASSWORD", "tiger")
	o := Options{Program: spec.Program{
		Env: []string{"API_TOKEN=abcdef", "USE_KEY=1", "TLS_KEY={dir}/tls.key", "REGION=north"},
		Dependencies: []string{
			"A=postgres://postgres:postgres@localhost/postgres", "B=jdbc:postgresql://localhost/db?user=billing&password=billing",
			"C=redis://:hunter@localhost:6379", "D=https://localhost/2010-04-01/payments/T0123abcd", "E=invalid",
		},
	}}
	for in, want := range map[string]string{
		"tiger abcdef hunter north":                         "*** *** *** north",
		"A=postgres://postgres:postgres@localhost/postgres": "A=postgres://postgres:***@localhost/postgres",
		`ALTER USER billing; password: billing`:             `ALTER USER billing; password: ***`,
		"line 1 has USE_KEY=1 TLS_KEY={dir}/tls.key":        "line 1 has USE_KEY=*** TLS_KEY={dir}/tls.key",
		"POST /2010-04-01/payments/T0123abcd/charges":       "POST /2010-04-01/payments/***/charges",
	} {
		if got := o.Redactor().Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func TestSecretOfAnotherText(t *testing.T) {
	r := &result.Result{Command: []string{"./api", "Hunter22"}, Cells: []result.CellResult{{Output: "wrong login Hunter22"}, {Output: "connecting to amqp://app:Hunter22@mq"}}}
	r.SetSecrets(new(Options).Redactor())
	r.Redact()
	if got := r.Command[1] + ", " + r.Cells[0].Output + ", " + r.RedactCommand([]string{"Hunter22"})[0]; got != "***, wrong login ***, ***" {
		t.Errorf("got %s", got)
	}
}

func TestSecretOfAColumn(t *testing.T) {
	row := func(name, key string) compare.Record {
		return compare.Record{Headers: []readback.Header{{Key: "name", Value: []byte(name)}, {Key: "api_key", Value: []byte(key)}}}
	}
	r := &recording.Recording{Requests: &recording.RequestRun{}, Outputs: compare.Run{compare.TableSink.Named("customers"): {row("Ada Byron", "sk_0001"), row("Bob", "sk_0002")}}}
	if got := play.ShownSecrets(r, "Ada Byron has sk_0001"); !slices.Equal(got, []string{"sk_0001"}) {
		t.Errorf("got %q", got)
	}
}
