package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/google/go-cmp/cmp"
)

// read reads a new folder with some files, in an empty environment apart from the entries NAME=VALUE of the file "environment".
func read(t *testing.T, files map[string]string, envFile string) (*Project, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); name != "" {
			t.Setenv(name, "")
		}
	}
	for name, content := range files {
		if name == "environment" {
			variable, value, _ := strings.Cut(content, "=")
			t.Setenv(variable, value)
			continue
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Read(t.Context(), Options{Command: []string{"./billing", "--name", "a: b #c"}, EnvFile: envFile})
}

// written returns the values of the scenario as a sweep reads them, and fails if it has the password.
func written(t *testing.T, p *Project) (values []string) {
	t.Helper()
	if strings.Contains(p.Scenario()+strings.Join(slices.Concat(p.Obstacles, p.Missing), ""), "s3cret") {
		t.Errorf("the password is in:\n%s%q%q", p.Scenario(), p.Obstacles, p.Missing)
	}
	if err := os.WriteFile(FileName, []byte(p.Scenario()), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Read(FileName)
	if err != nil {
		t.Fatalf("%v:\n%s", err, p.Scenario())
	}
	if got := s.Sweep["command"]; p.unseenHost != "" && got != nil || p.unseenHost == "" && got != `./billing --name 'a: b #c'` {
		t.Errorf("the command is %q", got)
	}
	for _, key := range sweepKeys[1:] {
		for _, value := range s.Sweep.Texts(key) {
			values = append(values, key+" "+value)
		}
	}
	return values
}

const springFile = "src/main/resources/application"

func TestChoices(t *testing.T) {
	type files = map[string]string
	const env, own = "env-file .env", "env-file " + OwnEnvFile
	parts := []string{"env DB_HOST={DB_URL.host}", "env DB_PORT={DB_URL.port}", "env DB_NAME={DB_URL.database}"}
	for name, c := range map[string]struct {
		files             files
		want              []string
		obstacle, missing string
	}{
		"nothing": {},
		"by their values": {
			files: files{".env": "QUEUE=PLAINTEXT://localhost:29092,localhost:39092\nSTORE=postgres://app:s3cret@localhost/billing\nPORT=3000\nADMIN=:9100\nWORKERS=3000\n"},
			want:  []string{env, "dependency STORE", "env QUEUE=PLAINTEXT://{brokers}", "env ADMIN=:{port:web}", "env PORT={port:web2}"},
		},
		"a list in JSON":          {files: files{".env": `KAFKA_SERVERS=["localhost:7000"]`}, want: []string{env, `env KAFKA_SERVERS=["{brokers}"]`}},
		"the usual variable":      {files: files{".env": "KAFKA_BOOTSTRAP_SERVERS=localhost:9092\nKAFKA_ZOOKEEPER=localhost:2181"}, want: []string{env}},
		"a broker in two":         {files: files{".env": "K_HOST=localhost\nK_PORT=9092"}, want: []string{env, "env K_PORT={brokers.port}", "env K_HOST=127.0.0.1"}},
		"the only topic":          {files: files{".env": "TOPIC=orders\nDLQ_TOPIC=orders.dlq"}, want: []string{"input orders=orders.jsonl", env}},
		"only dead letters":       {files: files{".env": "DLQ_TOPIC=shop-rejects"}, want: []string{env}},
		"in the environment":      {files: files{"environment": "DB=mysql://root:s3cret@127.0.0.1/shop", "main.go": `os.Getenv("DB")`}, want: []string{"dependency DB"}},
		"only in the environment": {files: files{"environment": "DB=mysql://root:s3cret@127.0.0.1/shop"}, obstacle: "nothing shows that the program uses it"},
		"a proxy is no server":    {files: files{"environment": "HTTPS_PROXY=http://proxy.invalid:3128"}},
		"libpq's keywords":        {files: files{".env": `DSN="host=localhost dbname=billing user=app password=s3cret"`}, want: []string{env, "dependency DSN"}},
		"a database in parts": {
			files: files{".env": "DB_HOST=localhost\nDB_PORT=3306\nDB_USER=app\nDB_PASS=s3cret\nDB_NAME=shop"},
			want:  append([]string{env, "dependency DB_URL=mysql://app@localhost:3306/shop"}, parts...),
		},
		"Redis": {files: files{".env": "CACHE=redis://:s3cret@localhost/2"}, want: []string{env, "dependency CACHE"}},
		"Redis in parts": {
			files: files{".env": "REDIS_HOST=localhost\nREDIS_DB=1\nREDIS_PASSWORD=s3cret"},
			want:  []string{env, "dependency REDIS_URL=redis://localhost/1", "env REDIS_HOST={REDIS_URL.host}", "env REDIS_PORT={REDIS_URL.port}"},
		},
		"parts beside a URL": {
			files: files{".env": "DB_HOST=localhost\nDB_PORT=5432\nDB_NAME=shop\nDB_URL=postgres://app:s3cret@127.0.0.1/shop\nOTHER=postgresql://app:s3cret@localhost/shop"},
			want:  slices.Concat([]string{env, "dependency DB_URL", "env OTHER=postgresql://app:{DB_URL.password}@{DB_URL.host}:{DB_URL.port}/{DB_URL.database}"}, parts),
		},
		"Spring's properties": {
			files: files{springFile + ".properties": "spring.kafka.bootstrap-servers=localhost:9092\nspring.datasource.url=jdbc:postgresql://${DB_HOST:localhost}/shop\n" +
				"spring.datasource.username=app\nspring.datasource.password=s3cret"},
			want: []string{own, "dependency SPRING_DATASOURCE_URL=jdbc:postgresql://localhost/shop?user=app", "env SERVER_PORT={port:web}"},
		},
		"Spring's YAML": {
			files: files{springFile + ".yml": "version: @project.version@\napp:\n  brokers: [localhost:9092, localhost:9093]\nspring:\n  datasource:\n" +
				"    url: jdbc:mysql://localhost/shop?user=app&password=s3cret\n---\nspring.config.activate.on-profile: prod\napp:\n  brokers: kafka.invalid:9092"},
			want: []string{own, "dependency SPRING_DATASOURCE_URL=jdbc:mysql://localhost/shop?user=app", "env APP_BROKERS={brokers}", "env SERVER_PORT={port:web}"},
		},
		"Spring's Redis": {
			files: files{"application.yml": "spring.data.redis: {host: localhost, database: 2, password: s3cret}"},
			want: []string{own, "dependency DATA_REDIS_URL=redis://localhost/2",
				"env SPRING_DATA_REDIS_HOST={DATA_REDIS_URL.host}", "env SPRING_DATA_REDIS_PORT={DATA_REDIS_URL.port}", "env SERVER_PORT={port:web}"},
		},
		"one Redis three times": {
			files: files{".env": "A=redis://localhost\nB=redis://localhost/1\nREDIS_HOST=localhost"},
			want:  []string{env, "dependency A", "env B=redis://{A.host}:{A.port}/1", "env REDIS_HOST={A.host}", "env REDIS_PORT={A.port}"},
		},
		"a password of the shell": {
			files: files{"environment": "DB=postgres://app:s3cret@db/shop", "compose.yaml": "services: {db: {ports: ['6000:5432']}}"},
			want:  []string{"dependency DB=postgres://app@127.0.0.1:6000/shop"}, missing: "set the variable PGPASSWORD",
		},
		"a profile's file": {
			files: files{springFile + ".properties": "spring.profiles.active=${STAGE:dev}\ndb=jdbc:mysql://db.invalid/shop", springFile + "-dev.yml": "db: jdbc:mysql://localhost/dev"},
			want:  []string{"dependency DB=jdbc:mysql://localhost/dev", "env SERVER_PORT={port:web}"},
		},

		"a profile's document": {
			files: files{"environment": "SPRING_PROFILES_ACTIVE=a,prod", springFile + ".yml": "a: b\n---\nspring.config.activate.on-profile: prod\npay.url: https://pay.invalid"},
			want:  []string{"env SERVER_PORT={port:web}"}, obstacle: `pay.url in src/main/resources/application.yml names "pay.invalid"`, missing: "remove the # before command",
		},
		"lower case": {
			files: files{".env": "db_host=localhost\ndb_port=5432\ndb_name=shop"},
			want:  []string{env, "dependency db_URL=postgres://localhost:5432/shop", "env db_host={db_URL.host}", "env db_port={db_URL.port}", "env db_name={db_URL.database}"},
		},
		"only libpq's name":     {files: files{".env": "PGDATABASE=shop"}, want: []string{env}, obstacle: "no setting names its server"},
		"only the image's name": {files: files{".env": "POSTGRES_DB=shop"}, want: []string{env}, obstacle: "no setting names its server"},
		"a name beside its URL": {files: files{".env": "POSTGRES_DB=shop\nSTORE=postgres://app@localhost/shop"}, want: []string{env, "dependency STORE"}},
		"a host of .NET":        {files: files{".env": "Database__Host=db.invalid"}, obstacle: `"db.invalid"`},
		"a host with a role":    {files: files{".env": "DB_HOST_WRITER=db.invalid"}, obstacle: `"db.invalid"`},
		"Oracle":                {files: files{".env": "DB_URL=jdbc:oracle:thin:app/s3cret@db.invalid:1521/shop"}, obstacle: `"db.invalid"`},
		"URLs in JSON":          {files: files{".env": `ES=["http://localhost:9200", "https://db.invalid:9200"]`}, obstacle: `"db.invalid"`},
		"no hosts": {
			files: files{".env": "POSTGRES_IMAGE=postgres:16\nRUN_AT=02:30\nBASIC_AUTH=admin:123456", "application.yml": "logging.level.org.web.server: DEBUG\neureka.instance-id: billing:8080"},
			want:  []string{env, "env SERVER_PORT={port:web}"},
		},
		"a list of hosts":      {files: files{".env": "CASSANDRA_CONTACT_POINTS=a.invalid,b.invalid"}, obstacle: `"a.invalid"`},
		"a host in JSON":       {files: files{".env": `DATABASES={"default":{"HOST":"db.invalid"}}`}, obstacle: `"db.invalid"`},
		"a node's role":        {files: files{".env": "NODE=primary"}, want: []string{env}},
		"a path":               {files: files{".env": "DB_PATH=./data/app.db"}, want: []string{env}},
		"a path elsewhere":     {files: files{".env": "DB_PATH=../data/app.db"}, want: []string{env}, obstacle: "in a file outside"},
		"a file of SQLite":     {files: files{".env": "STORE=store", "store": "SQLite format 3\x00"}, want: []string{env}},
		"a database elsewhere": {files: files{".env": "DB=postgres://app:s3cret@db.invalid/billing"}, obstacle: `DB in .env names "db.invalid"`},
		"a host elsewhere":     {files: files{".env": "DB_HOST=db.invalid\nDB_NAME=shop"}, obstacle: `"db.invalid"`},
		"an API elsewhere":     {files: files{".env": "PAY=https://s3cret@pay.invalid/v1"}, obstacle: `"pay.invalid"`},
		"a cluster of MongoDB": {files: files{".env": "M=mongodb+srv://app:s3cret@m.invalid/shop"}, obstacle: `"m.invalid"`},
		"a broker elsewhere":   {files: files{".env": "B=localhost:9092,kafka.invalid:9092"}, want: []string{env, "env B={brokers}"}, obstacle: `"kafka.invalid"`},
		"a hidden one": {
			files: files{".env": "DB=postgres://db.invalid/billing", "environment": "DB=postgres://localhost/billing"}, want: []string{"dependency DB"}, obstacle: `"db.invalid"`,
		},
		"MongoDB":          {files: files{".env": "MONGO_HOST=localhost"}, want: []string{env}, obstacle: "MongoDB, of which the runs get no copy"},
		"SQLite":           {files: files{".env": "DB=sqlite:////data/app.db"}, want: []string{env}, obstacle: "in a file outside"},
		"Go's MySQL":       {files: files{".env": "DSN=app:s3cret@tcp(localhost:3306)/shop"}, want: []string{env}, obstacle: "list of settings"},
		"a server unnamed": {files: files{".env": "PGHOST=localhost"}, want: []string{env}, obstacle: "no setting names its database"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := read(t, c.files, "")
			if err != nil {
				t.Fatal(err)
			}
			p.Learn(nil)
			if diff := cmp.Diff(c.want, written(t, p)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			for want, got := range map[*string][]string{&c.obstacle: p.Obstacles, &c.missing: p.Missing} {
				if (*want == "") != (got == nil) || !strings.Contains(strings.Join(got, "\n"), *want) {
					t.Errorf("got %q, want %q", got, *want)
				}
			}
		})
	}
}

func TestOwnEnvFile(t *testing.T) {
	production := "DB=postgres://db.invalid/billing\n"
	for rest, isSafe := range map[string]bool{"": true, "CACHE=redis://cache.invalid": false} {
		p, err := read(t, map[string]string{".env": production + rest, "test.env": "DB=postgres://localhost/billing"}, "test.env")
		if err != nil || (p.Obstacles == nil) != isSafe || p.Program.EnvFile != "test.env" {
			t.Errorf("with %q: got %+v, %v", rest, p, err)
		}
	}
}

func TestURLOnlyInDotEnv(t *testing.T) {
	p, err := read(t, map[string]string{".env": "DB=postgres://app:s3cret@localhost/billing", "test.env": "A=1"}, "test.env")
	if err != nil {
		t.Fatal(err)
	}
	p.Learn(nil)
	if diff := cmp.Diff([]string{"env-file " + OwnEnvFile, "dependency DB=postgres://app@localhost/billing"}, written(t, p)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestArguments(t *testing.T) {
	if _, err := read(t, nil, ""); err != nil {
		t.Fatal(err)
	}
	const url = "postgres://app:s3cret@localhost/billing"
	for _, c := range []struct {
		args           []string
		want, obstacle string
	}{
		{[]string{"--db", url, "-v", "--brokers=localhost:9092", "--port", "8080"}, "--db {DB} -v --brokers={brokers} --port {port:web}", ""},
		{[]string{"-c", "A=1 billing --db '" + url + "'"}, "-c A=1 billing --db '{DB}'", ""},
		{[]string{"-Dspring.kafka.bootstrap-servers=localhost:9092"}, "-Dspring.kafka.bootstrap-servers={brokers}", ""},
		{[]string{"--dsn", "host=localhost dbname=billing"}, "--dsn {DSN}", ""},
		{[]string{"--dsn", "app:s3cret@tcp(localhost)/shop"}, "--dsn app:s3cret@tcp(localhost)/shop", "list of settings"},
		{[]string{"--cache", "redis://s3cret@localhost"}, "--cache {CACHE}", ""},
		{[]string{"--db", "postgres://app:a/s3cret@localhost/billing"}, "--db {DB}", ""},
		{[]string{"--db", "postgres://app:1?s3cret@localhost/billing"}, "--db {DB}", ""},
		{[]string{"--db", "postgres://app:a@s3cret@localhost/billing"}, "--db {DB}", ""},
		{[]string{"mongodb://app:/s3cret@localhost/billing"}, "mongodb://app:/s3cret@localhost/billing", "MongoDB"},
		{[]string{"{dir}/app.db"}, "{dir}/app.db", ""},
		{[]string{"app.db"}, "app.db", ""},
		{[]string{"../app.db"}, "../app.db", "in a file outside"},
		{[]string{"kafka.invalid:9093"}, "{brokers}", `an argument in the command names "kafka.invalid"`},
	} {
		p, err := Read(t.Context(), Options{Command: append([]string{"sh"}, c.args...)})
		if err != nil {
			t.Fatal(err)
		}
		p.Learn(nil)
		obstacles := strings.Join(p.Obstacles, "")
		if got := strings.Join(p.Program.Command[1:], " "); got != c.want || (obstacles == "") != (c.obstacle == "") || !strings.Contains(obstacles, c.obstacle) {
			t.Errorf("%q: got %q and %q, want %q and %q", c.args, got, obstacles, c.want, c.obstacle)
		}
		if strings.Contains(p.Scenario()+obstacles, "s3cret") {
			t.Errorf("the password is in:\n%s", p.Scenario())
		}
	}
}

func TestBadFiles(t *testing.T) {
	for name, content := range map[string]string{".env": "A=1\npass word s3cret!\n", "application.yml": "a: [s3cret\n"} {
		if _, err := read(t, map[string]string{name: content}, ""); err == nil || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestInputsOfStart(t *testing.T) {
	for name, c := range map[string]struct{ reads, asks, want string }{
		"a saga":                    {reads: "payment.failed payment.succeeded", want: "payment.failed payment.succeeded"},
		"only a compensation":       {reads: "payment.failed", want: "payment.failed"},
		"a longer name":             {reads: "orders orders.payment-failed", want: "orders orders.payment-failed"},
		"its own failures":          {reads: "failed_orders orders orders.failed", want: "orders"},
		"retries and dead letters":  {reads: "billing.parked dlq payment.failed payment.failed-retry-0 payment.failed.DLT", want: "payment.failed"},
		"failures that it may send": {asks: "orders payment.failed", want: "orders"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := read(t, nil, "")
			if err != nil {
				t.Fatal(err)
			}
			p.Learn(&sweep.Start{HasConnected: true, Reads: strings.Fields(c.reads), Asks: strings.Fields(c.reads + " " + c.asks)})
			if got := strings.Join(p.Inputs, " "); got != c.want {
				t.Errorf("the inputs are %q, want %q", got, c.want)
			}
			advice := strings.Join(p.InputAdvice(), "\n")
			if strings.Contains(advice, "order of the files") != (len(p.Inputs) > 1) {
				t.Errorf("the advice for %q is:\n%s", p.Inputs, advice)
			}
		})
	}
}

func TestLearn(t *testing.T) {
	for name, c := range map[string]struct {
		start sweep.Start
		want  []string
	}{
		"topics":         {sweep.Start{Reads: []string{"orders", "orders-retry"}, Asks: []string{"orders", "invoices"}}, []string{"input orders=orders.jsonl", "env-file .env"}},
		"only a request": {sweep.Start{Asks: []string{"orders"}}, []string{"input orders=orders.jsonl", "env-file .env"}},
		"its port":       {sweep.Start{Listens: 1, NewPorts: []uint16{8081}}, []string{"env-file .env", "env BIND=localhost:{port:web}"}},
		"a fixed port":   {sweep.Start{Listens: 1, NewPorts: []uint16{7000}}, []string{"env-file .env", "parallel 1", "instances 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := read(t, map[string]string{".env": "BIND=localhost:8081"}, "")
			if err != nil {
				t.Fatal(err)
			}
			c.start.HasConnected = true
			p.Learn(&c.start)
			if diff := cmp.Diff(c.want, written(t, p)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
