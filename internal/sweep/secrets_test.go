package sweep

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
)

func TestRedactor(t *testing.T) {
	t.Setenv("PGPASSWORD", "tiger")
	o := Options{Program: Program{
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

func TestSecretsInSettings(t *testing.T) {
	o := Options{Program: Program{
		Command:   []string{"./api", "--api-key", "one 1st", "--partition-key", "customer_id", "--credentials", "./creds.json"},
		Processes: []string{"worker=./worker --token=second2"},
		Env:       []string{"AMQP=amqp://app:third33@localhost", "CACHE=redis://:letmein@localhost", "ROUTING_KEY=orders"},
		Disturb:   `docker run -u 1000:2000 psql -c "ALTER ROLE a PASSWORD 'ninth99'" -c 'CREATE USER b IDENTIFIED BY '\''tenth10'\''' -c "ALTER ROLE c PASSWORD 'swordfish'"`,
		Setup:     `MYSQL_PWD=fourth4 mysql -e "update t set key=orders2"; curl -u ada:hunter 'localhost/?api_key=fifth55&page=number2'`,
		Teardown:  `curl -H "Authorization: Bearer sixth66" -H 'X-Api-Key: seventh7' -H "X-Token: $TOKEN" -d '{"password": "eighth8"}'`,
	}}
	for in, want := range map[string]string{
		"one 1st, second2 third33 fourth4 fifth55 sixth66 seventh7 eighth8": "***, *** *** *** *** *** *** ***",
		"ninth99 tenth10, PASSWORD 'swordfish'":                             "*** ***, PASSWORD '***'",
		"POST /orders, docker run -u 1000:2000":                             "POST /orders, docker run -u 1000:2000",
		"curl -u ada:hunter":                                                "curl -u ada:***",
		"customer_id ./creds.json orders2 number2 $TOKEN letmein hunter":    "customer_id ./creds.json orders2 number2 $TOKEN letmein hunter",
	} {
		if got := o.Redactor().Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func TestSecretOfAnotherText(t *testing.T) {
	r := &Result{Command: []string{"./api", "Hunter22"}, Cells: []CellResult{{Output: "wrong login Hunter22"}, {Output: "connecting to amqp://app:Hunter22@mq"}}}
	r.redact(new(Options).Redactor())
	if got := r.Command[1] + ", " + r.Cells[0].Output + ", " + r.RedactCommand([]string{"Hunter22"})[0]; got != "***, wrong login ***, ***" {
		t.Errorf("got %s", got)
	}
}

func TestSecretOfAColumn(t *testing.T) {
	row := func(name, key string) compare.Record {
		return compare.Record{Headers: []readback.Header{{Key: "name", Value: []byte(name)}, {Key: "api_key", Value: []byte(key)}}}
	}
	r := &Recording{Requests: &RequestRun{}, Outputs: compare.Run{compare.TableSink.Named("customers"): {row("Ada Byron", "sk_0001"), row("Bob", "sk_0002")}}}
	if got := shownSecrets(r, "Ada Byron has sk_0001"); !slices.Equal(got, []string{"sk_0001"}) {
		t.Errorf("got %q", got)
	}
}

// TestSecretInEffects has lines with a key of the user's data, which neither the command nor a request has.
func TestSecretInEffects(t *testing.T) {
	file, err := httpfile.Parse("a.http", []byte("POST localhost/customers/ada"))
	if err != nil {
		t.Fatal(err)
	}
	h := &hearing{base: &Baseline{Spec: &Spec{Program: Program{Effects: "echo total"}, requests: &requestFile{File: file}}}}
	const key = "sk_live_0123456789"
	for want, c := range map[string]struct {
		Got, Want string
		Excess    int
		Beside    []string
	}{
		`word 2 in --effects is 2, and 1 without faults`:                          {Got: "2", Want: "1", Excess: 1, Beside: []string{key}},
		`word 2 of the line with "ada" in --effects is 2, and 1 without faults`:   {Got: "2", Want: "1", Excess: 1, Beside: []string{key, "ada"}},
		`word 2 of the line with "total" in --effects is 2, and 1 without faults`: {Got: "2", Want: "1", Excess: 1, Beside: []string{"total"}},
		`word 2 in --effects is not as without faults`:                            {Got: key, Want: "revoked"},
	} {
		d := state.Difference{Beside: c.Beside}
		d.Sink, d.Field, d.Got, d.Want, d.Excess = compare.Effects, "word 2", c.Got, c.Want, c.Excess
		if got := h.valueText(d); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
