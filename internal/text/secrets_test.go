package text

import (
	"strings"
	"testing"
)

func TestIsSecretField(t *testing.T) {
	for fields, want := range map[string]bool{
		"user[password]=x password1=x newPassword=x password_confirmation=12345678 X-Api-Key=x tokens=x db.pass=x a[auth]=x": true,
		"key=AIzaSyD4x9Qm2Lw7 password_required=yes token_type=Bearer author=ada bypass=x idempotency_token=x":               false,
	} {
		for field := range strings.FieldsSeq(fields) {
			if name, value, _ := strings.Cut(field, "="); IsSecretField(name, value) != want {
				t.Errorf("%s: want %t", field, want)
			}
		}
	}
	for value, want := range map[string]bool{
		"AIzaSyD4x9Qm2Lw7": true, "3f2b8c1e-77aa-4c0d-9e21-000000000001": true,
		"order-2026-0001": false, "customerAccountId": false, "1234567890123456": false, "ada1234567890@example.com": false,
	} {
		if IsSecretParameter("key", value) != want || IsSecretParameter("page", value) {
			t.Errorf("key=%s: want %t", value, want)
		}
	}
}

func TestRedactByValue(t *testing.T) {
	r := NewRedactor("S3cr3t", "secret", "postgres", "tok-0123456789").Public("postgres").Learn(
		"amqp://app:Rab%40bit7@host", "Config(password=Hik4ri!, size=3)", "Authorization: Bearer eyJa.b.c", "Bearer authentication failed",
		"redis://:letmein@host", "set password=$1234567 password=[hidden]",
	)
	for in, want := range map[string]string{
		"mysql -pS3cr3t; mysql -psecret; mysql -ppostgres": "mysql -p***; mysql -p***; mysql -p***",
		"psql -Upostgres top-psecret":                      "psql -Upostgres top-psecret",
		"Rab@bit7 Hik4ri! eyJa.b.c":                        "*** *** ***",
		"authentication letmein $1234567 [hidden]":         "authentication letmein $1234567 [hidden]",
		"0123456789 is what is left\nof a long output":     "*** is what is left\nof a long output",
	} {
		if got := r.Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func TestSecretSet(t *testing.T) {
	many := new(SecretSet)
	for _, value := range []string{"sk_live_0001_abcdefgh", "sk_live_0002_abcdefgh", "sk_live_0002_abcdefgh_long", "Tiger7", "secret"} {
		many.Add(value)
	}
	for in, want := range map[string]string{
		`used of "sk_live_0002_abcdefgh" is 7`:       `used of "***" is 7`,
		`sk_live_0002_abcdefgh_long, Tiger7`:         `***, ***`,
		`row "sk_live_0001_ab"... differs`:           `row "***"... differs`,
		`sk_live_ is a prefix, and secret is a word`: `sk_live_ is a prefix, and secret is a word`,
	} {
		if got := NewRedactor().With(many).Learn(in).Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}
