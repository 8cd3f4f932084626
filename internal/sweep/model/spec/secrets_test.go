package spec

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/text"
)

func TestSecretsInSettings(t *testing.T) {
	o := Program{
		Command:   []string{"./api", "--api-key", "one 1st", "--partition-key", "customer_id", "--credentials", "./creds.json"},
		Processes: []string{"worker=./worker --token=second2"},
		Env:       []string{"AMQP=amqp://app:third33@localhost", "CACHE=redis://:letmein@localhost", "ROUTING_KEY=orders"},
		Disturb:   `docker run -u 1000:2000 psql -c "ALTER ROLE a PASSWORD 'ninth99'" -c 'CREATE USER b IDENTIFIED BY '\''tenth10'\''' -c "ALTER ROLE c PASSWORD 'swordfish'"`,
		Setup:     `MYSQL_PWD=fourth4 mysql -e "update t set key=orders2"; curl -u ada:hunter 'localhost/?api_key=fifth55&page=number2'`,
		Teardown:  `curl -H "Authorization: Bearer sixth66" -H 'X-Api-Key: seventh7' -H "X-Token: $TOKEN" -d '{"password": "eighth8"}'`,
	}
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

func TestUnencodedPasswords(t *testing.T) {
	p := Program{
		Command:      []string{"./api", "--db=postgres://app:12/first11@db/shop", "http://localhost:8080/users/ana.b1@example.com", "http://localhost:$PORT/ana.b1@example.com"},
		Env:          []string{"MQ=amqp://a:b@node-1/v,amqp://a:b@node-2/v", "DB=jdbc:postgresql://[::1]:5432/shop_01?user=a@b"},
		Dependencies: []string{"DB=postgres://app:a@second22@db/shop"},
	}
	for in, want := range map[string]string{
		"postgres://app:12/first11@db/shop": "postgres://app:***@db/shop",
		"unknown host second22@db":          "unknown host ***@db",
		"ana.b1 node-1 shop_01?user=a":      "ana.b1 node-1 shop_01?user=a",
	} {
		if got := p.Redactor().Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func wantRedacted(t *testing.T, r *text.Redactor, cases map[string]string) {
	t.Helper()
	for in, want := range cases {
		if got := r.Redact(in); got != cmp.Or(want, in) {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, cmp.Or(want, in))
		}
	}
}

func TestSecretsOfTheShell(t *testing.T) {
	dir := t.TempDir()
	for name, value := range map[string]string{
		"PAYMENTS_API_KEY": "first-11", "DB_PASSWORD": "swordfish", "SIGNING_KEY": "/second+22=", "ADMIN_PASS": "cell",
		"AMQP_URL": "amqp://app:third33@localhost", "REPO": "https://fourth-44@localhost/a.git", "JAVA_OPTS": "-Xmx1g -Ddb.password=fifth55",
		"PWD": dir, "ORIGINAL_PWD": dir, "SSH_ASKPASS": dir, "SSH_AUTH_SOCK": "/run/agent.1",
		"FOO_TOKEN": "1", "USE_SECRET": "true", "MAX_TOKEN": "4096", "SECRET_STORE": "record", "CACHE_BYPASS": "always",
		"ROUTING_KEY": "order_events", "SORT_KEY": "march_2",
	} {
		t.Setenv(name, value)
	}
	p := Program{Inputs: []string{"order_events=data/march_2.jsonl"}, Env: []string{"API_TOKEN=always"}}
	wantRedacted(t, p.Redactor(), map[string]string{
		"first-11 swordfish /second+22= third33 fourth-44 fifth55": "*** *** *** *** *** ***",
		"ADMIN_PASS=cell in a cell":                                "ADMIN_PASS=*** in a cell",
		"a token of --env: always":                                 "a token of --env: ***",
		dir + "/app.py /run/agent.1":                               "",
		`1 record of 4096, {"key": 1, "token": true}`:              "",
		"order_events-0 from march_2.jsonl":                        "",
	})
}

func TestSecretsInCommand(t *testing.T) {
	for command, want := range map[string]string{
		"mysql -uroot -proot shop":                   "mysql -uroot -p*** shop",
		"./run mariadb-dump -pab":                    "./run mariadb-dump -p***",
		"mysql -pa$b;c":                              "mysql -p***",
		"./api --repo=https://tok_4711@localhost/a":  "./api --repo=https://***@localhost/a",
		"./api -db mysql -port 80 https://git@local": "./api -db mysql -port 80 https://git@local",
	} {
		p := Program{Command: strings.Fields(command)}
		if got := strings.Join(p.Redactor().RedactCommand(p.Command), " "); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", command, got, want)
		}
	}
}

func TestSecretsByShape(t *testing.T) {
	key := func(name string) string { return name + "9fK2mQ7x" + "Lp41ZrT8wJ5v" }
	t.Chdir(t.TempDir())
	t.Setenv("GH_PAT", key("a"))
	if err := os.WriteFile(".env", []byte("CHAT=https://chat.invalid/services/"+key("b")+"\nMAIL_PASSWORD=swordfish"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := Program{
		Command: []string{"./api", key("c"), "--commit", strings.Repeat("3f2b8c1e77", 4)}, Processes: []string{"worker=./worker --mail=" + key("d")},
		Env: []string{"MAPS=" + key("e"), "TOPIC=" + key("topic")}, Setup: "./seed " + key("f"), Inputs: []string{key("topic") + "=orders.jsonl"},
		Dependencies: []string{"DB=postgres://" + key("g") + "@localhost/" + key("shop")},
	}
	cases := map[string]string{key("topic"): "", key("shop"): "", p.Command[3]: "", "POST /services/" + key("b"): "POST /services/***", "swordfish": "***"}
	for name := range strings.SplitSeq("acdefg", "") {
		cases["got "+key(name)] = "got ***"
	}
	wantRedacted(t, p.Redactor(), cases)
}

func TestFilesAreNoSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("march_2026.csv", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("9fK2mQ7xLp", 40) // too long for the name of a file
	p := Program{Command: []string{"./api", "--rates=march_2026.csv", long}, Env: []string{"SHEET_KEY=march_2026", "DB_PASSWORD=billing"}}
	wantRedacted(t, p.Redactor(), map[string]string{
		"no rate in march_2026.csv, at src/billing/main.go and billing.py": "",
		"march_2026, billing and " + long:                                  "***, *** and ***",
	})
}
