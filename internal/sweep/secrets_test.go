package sweep

import "testing"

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
