package sweep

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

func TestRedactor(t *testing.T) {
	t.Setenv("PGPASSWORD", "tiger")
	t.Setenv("REDISCLI_AUTH", "walrus")
	o := Options{Program: spec.Program{
		Env: []string{"API_TOKEN=abcdef", "USE_KEY=1", "TLS_KEY={dir}/tls.key", "REGION=north"},
		Dependencies: []string{
			"A=postgres://postgres:postgres@localhost/postgres", "B=jdbc:postgresql://localhost/db?user=billing&password=billing",
			"C=redis://:hunter@localhost:6379", "D=https://localhost/2010-04-01/payments/T0123abcd", "E=invalid",
		},
	}}
	for in, want := range map[string]string{
		"tiger walrus abcdef hunter north":                  "*** *** *** *** north",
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
	const token, id = "live_9fK2mQ7xLp41ZrT8", "3f2b8c1e-77aa-4c0d-9e21-000000000001"
	for name, c := range map[string]struct {
		column, value             string
		isKey, isEarly, isOfInput bool
		isHidden                  bool
	}{
		"a secret name":                          {column: "api_key", value: "sk_0001", isHidden: true},
		"another name":                           {column: "name", value: "Ada Byron", isEarly: true},
		"an ordinary word":                       {column: "auth", value: "approved", isEarly: true},
		"the id of a record":                     {column: "dedup_token", value: "evt-0001", isOfInput: true},
		"an API key that the input has, too":     {column: "api_key", value: token, isEarly: true, isOfInput: true, isHidden: true},
		"a generated key of the original":        {column: "client", value: token, isKey: true, isEarly: true, isHidden: true},
		"such a key that the input names":        {column: "client", value: token, isKey: true, isEarly: true, isOfInput: true},
		"such a key that the program has chosen": {column: "client", value: token, isKey: true},
		"a numbered key":                         {column: "key", value: "customer_0001", isKey: true, isEarly: true},
		"a UUID as the id":                       {column: "id", value: id, isKey: true, isEarly: true},
		"a UUID as a session":                    {column: "session_id", value: id, isKey: true, isEarly: true, isHidden: true},
	} {
		t.Run(name, func(t *testing.T) {
			input := []compare.Input{{Record: compare.Record{Value: []byte(`{"id": "o-01"}`)}}, {}}
			if c.isOfInput {
				input[1].Value = []byte(`{"id": "` + c.value + `"}`)
			}
			sink := compare.TableSink.Named("clients")
			rows := compare.Run{sink: {{Headers: []readback.Header{{Key: c.column, Value: []byte(c.value)}}}}}
			r := &recording.Recording{Outputs: rows, Survey: &recording.Survey{Tables: map[string][]compare.Column{sink: {{Name: c.column, Key: c.isKey}}}}}
			if c.isEarly {
				r.Survey.Early = rows
			}
			s := &spec.Spec{Input: &spec.Input{Index: compare.NewIndex(input)}, FoundSecrets: new(text.SecretSet)}
			play.CollectSecrets(s, r)

			report := &result.Result{Untested: []string{"row " + c.value}, Remedies: result.Remedies{"row " + c.value: "fill " + c.value}}
			report.SetSecrets(new(Options).Redactor().With(s.FoundSecrets))
			report.Redact()
			want := c.value
			if c.isHidden {
				want = "***"
			}
			if got := report.Untested[0] + ", " + report.Remedies[report.Untested[0]]; got != "row "+want+", fill "+want {
				t.Errorf("got %s", got)
			}
		})
	}
}
