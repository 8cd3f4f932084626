package text

import (
	"strings"
	"testing"
)

func TestRedact(t *testing.T) {
	r := NewRedactor("s3cret", "", "it's", "s3cret-2", "a b&c")
	for in, want := range map[string]string{
		"DATABASE_URL=postgres://app:hunter2@localhost/db":                 "DATABASE_URL=postgres://app:***@localhost/db",
		"redis://:p@ss:w%2F#?@127.0.0.1:6379 and amqp://a:b@c":             "redis://:***@127.0.0.1:6379 and amqp://a:***@c",
		"postgres://me@corp:it'sme@host/db":                                "postgres://me@corp:***@host/db",
		"http://localhost:80/a@b postgres://app@host:5432/db":              "http://localhost:80/a@b postgres://app@host:5432/db",
		`{"url":"http://host:80","mail":"a@b"}`:                            `{"url":"http://host:80","mail":"a@b"}`,
		"'jdbc:postgresql://h/db?user=a&password=x%20y&ssl=false'":         "'jdbc:postgresql://h/db?user=a&password=***&ssl=false'",
		"jdbc:sqlserver://h;Password=x;a=b;PWD=y PWD=/home":                "jdbc:sqlserver://h;Password=***;a=b;PWD=*** PWD=/home",
		`host=h password='a b\'c' dbname=d`:                                `host=h password='***' dbname=d`,
		`'host=h password='\''a b'\'' dbname=d' -- x`:                      `'host=h password='\''***'\'' dbname=d' -- x`,
		`--setup 'PGPASSWORD=x'\''y psql' 'password=z' 'b'`:                `--setup 'PGPASSWORD=*** psql' 'password=***' 'b'`,
		`'postgres://a:x'\''y@h/db' 'password=' 'b'`:                       `'postgres://a:***@h/db' 'password=' 'b'`,
		`username="a" password="b c"; "password=\"d e\""`:                  `username="a" password="***"; "password=\"***\""`,
		`{"dsn":"password=x","a":"password=","b":1}`:                       `{"dsn":"password=***","a":"password=","b":1}`,
		"--sasl alice:s3cret s3crets mys3cret s3cret-2 s3cret":             "--sasl alice:*** s3crets mys3cret *** ***",
		`--sasl 'alice:it'\''s' key=a+b%26c`:                               `--sasl 'alice:***' key=***`,
		"the password is wrong":                                            "the password is wrong",
		"--dsn 'shop:a/b@c@tcp(db:3306)/shop' DSN=shop:pw@/shop":           "--dsn 'shop:***@tcp(db:3306)/shop' DSN=shop:***@/shop",
		"mysql://shop:pw@tcp(db)/shop shop:$PW@tcp(db)/shop":               "mysql://shop:***@tcp(db)/shop shop:$PW@tcp(db)/shop",
		"redis://pw@cache/0 rediss://a/b@cache:1 redis://me@corp:pw@cache": "redis://***@cache/0 rediss://***@cache:1 redis://me@corp:***@cache",
		"redis:8@sha256:1f mailto:ana@example.com redis://cache?name=a@b":  "redis:8@sha256:1f mailto:ana@example.com redis://cache?name=a@b",
	} {
		if got := r.Redact(in); got != want || r.Redact(got) != got {
			t.Errorf("%s\nbecame %s\nand    %s\nwant   %s", in, got, r.Redact(got), want)
		}
	}
	if got := (*Redactor)(nil).Redact("s3cret mysql://a:b@c?password=d"); got != "s3cret mysql://a:***@c?password=***" {
		t.Errorf("nil: got %s", got)
	}
}

func TestRedactSecrets(t *testing.T) {
	r := NewRedactor("postgres", "tok-0123456789", `a"b`, "first line\nsecond line").Public("postgres")
	for in, want := range map[string]string{
		`postgres://postgres:postgres@db/postgres as "postgres"`: `postgres://postgres:***@db/postgres as "postgres"`,
		`{"user": "postgres", "PGPASSWORD": "postgres"}`:         `{"user": "postgres", "PGPASSWORD": "***"}`,
		`POST /hooks/tok-01234 ... and "tok-0123456"...`:         `POST /hooks/*** ... and "***"...`,
		"POST /bottok-0123456789x/send":                          "POST /bot***x/send",
		`tok ... {"a": "a\"b"}`:                                  `tok ... {"a": "***"}`,
		"  first line\n  second line":                            "  ***\n  ***",
	} {
		if got := r.Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func TestRedactCommand(t *testing.T) {
	const command = "--input orders=test/in --input-key test --env API_TOKEN=test --env A=tok-123 -- ./test --password test -p tok-123"
	const want = "--input orders=test/in --input-key test --env API_TOKEN=*** --env A=*** -- ./test --password *** -p ***"
	if got := strings.Join(NewRedactor("test", "tok-123").RedactCommand(strings.Fields(command)), " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestIsSecretName(t *testing.T) {
	for names, want := range map[string]bool{
		"API_TOKEN apiKey PGPASSWORD DB_PASS CLIENT_SECRET SECRET_KEY_BASE MYSQL_PWD TOKEN_2": true,
		"REGION PWD KEY_FIELD TOKEN_URL": false,
	} {
		for name := range strings.FieldsSeq(names) {
			if IsSecretName(name) != want {
				t.Errorf("%s: want %t", name, want)
			}
		}
	}
}
