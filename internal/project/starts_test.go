package project

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

var refusedDatabase = []confine.Refusal{{To: process.Destination{Address: netip.MustParseAddrPort("127.0.0.1:5432")}, Database: "PostgreSQL"}}

// TestGuesses has a program that is refused its database until it gets a dependency, unless the address is fixed.
func TestGuesses(t *testing.T) {
	const url, plain = "postgres://app:s3cret@localhost:5432/shop", "postgres://app@localhost:5432/shop"
	for name, c := range map[string]struct {
		file, content, want, missing string
		isFixed                      bool
	}{
		"Python":   {file: "app.py", content: "os.getenv(\n  'DB',\n  '" + url + "')", want: "DB=" + url},
		"Pydantic": {file: "shop/settings.py", content: `db: str = "` + url + `"`, want: "DB=" + url},
		"Go":       {file: "main.go", content: `env:"DB" envDefault:"` + url + `"`, want: "DB=" + url},
		"Node": {
			file: "db.js", want: "DB_URL=" + url,
			content: "port: Number(env.DB_PORT) || 5432, user: env.DB_USER ?? 'app', password: env.DB_PASS || 's3cret', database: env.DB_NAME || 'shop'",
		},
		"a wrong guess":           {file: "app.py", content: "\nDB: str = '" + url + "'", isFixed: true, missing: "in app.py:2\n"},
		"a script is no template": {file: "app.py", content: "connect('" + plain + "')", missing: "must become a setting"},
		"a template":              {file: "app.toml", content: "db = '" + plain + "'", want: "POSTGRES_5432=" + plain},
		"a password":              {file: "app.toml", content: "db = '" + url + "'", missing: "in app.toml:1\n"},
		"another secret":          {file: "app.toml", content: "db = '" + plain + "'\napiKey = 's3cret'", missing: "in app.toml:1\n"},
		"a short name for one":    {file: "app.toml", content: "db = '" + plain + "'\npw = 's3cret'", missing: "out of Git"},
		"a webhook":               {file: "app.toml", content: "db = '" + plain + "'\nhook = 'https://chat.invalid/s3cret'", missing: "out of Git"},
		"a format with braces":    {file: "app.toml", content: "db = '" + plain + "'\nlog = '{dir}'", missing: "in app.toml:1\n"},
		"a port alone":            {file: "app.toml", content: "host = 'localhost'\nport = 5432\ncents = 5432", missing: "in app.toml:2\n"},
		"a file that is unnamed":  {file: "other.toml", content: "db = '" + plain + "'", missing: "{NAME.port}"},
		"a library":               {file: "node_modules/pg/defaults.js", content: "port: 5432", missing: "in no code or config file here"},
	} {
		t.Run(name, func(t *testing.T) {
			p := readConfined(t, map[string]string{c.file: c.content}, Options{Command: []string{"python", "app.py", "--config=app.toml"}})
			p, err := Describe(t.Context(), p, func(program spec.Program, _ []string) (*sweep.Start, error) {
				if program.Dependencies == nil || c.isFixed {
					return &sweep.Start{HasExited: true, Refused: refusedDatabase}, nil
				}
				return &sweep.Start{HasConnected: true, Reads: []string{"orders"}}, nil
			})
			if err != nil {
				t.Fatal(err)
			}
			if got := dependenciesOf(t, p); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			wantSentence(t, p.Missing, c.missing)
			if got := p.Program.Command[2] + " " + p.templates["fencepost.app.toml"]; (name == "a template") != (got == "--config={dir}/fencepost.app.toml db = '{POSTGRES_5432}'") {
				t.Errorf("got %q", got)
			}
		})
	}
}

// The program has a host of the compose file as a default, and exits at each unknown topic.
func TestStartsUntilNothingIsNew(t *testing.T) {
	p := readConfined(t, map[string]string{"compose.yaml": servers, "app.js": "env.QUEUE || 'kafka:9092'"}, Options{Command: []string{"node", "app.js"}})
	want := []string{"orders", "refunds"}
	p, err := Describe(t.Context(), p, func(program spec.Program, topics []string) (*sweep.Start, error) {
		switch {
		case !slices.Contains(program.Env, "QUEUE={brokers}"):
			return &sweep.Start{HasExited: true}, nil
		case len(topics) < len(want):
			return &sweep.Start{HasConnected: true, HasExited: true, Asks: []string{want[len(topics)]}}, nil
		}
		return &sweep.Start{HasConnected: true, Reads: want, Listens: 1}, nil
	})
	if err != nil || p.Obstacles != nil || !slices.Equal(p.Inputs, want) {
		t.Fatalf("got %+v and %v", p, err)
	}
	wantSentence(t, p.InputAdvice(), "--env 'QUEUE={brokers}' -- PRODUCER")
	wantSentence(t, p.InputAdvice(), "--requests")
	wantSentence(t, []string{p.Scenario()}, "\n  service: true ")
}

func TestBrokerAtAnyPort(t *testing.T) {
	refused := []confine.Refusal{{To: process.Destination{Address: netip.MustParseAddrPort("127.0.0.1:7000")}, IsFree: true}}
	for code, want := range map[string]string{"brokers: ['localhost:7000']": "127.0.0.1:7000", "prices: 'localhost:7000'": ""} {
		p := readConfined(t, map[string]string{"app.js": code}, Options{Command: []string{"node", "app.js"}})
		p, err := Describe(t.Context(), p, func(spec.Program, []string) (*sweep.Start, error) { return &sweep.Start{Refused: refused}, nil })
		if err != nil || p.Program.Listen != want {
			t.Errorf("%s: got %q and %v", code, p.Program.Listen, err)
		}
	}
}

func TestDotEnvForTheHostComesFirst(t *testing.T) {
	files := map[string]string{".env": "DB=postgres://app@localhost/shop", "compose.yaml": servers + "  api: {build: ., environment: [GROUP=billing]}"}
	for isEnough, want := range map[bool]string{true: dotEnv, false: OwnEnvFile} {
		p, err := Describe(t.Context(), readConfined(t, files, Options{Command: []string{"./billing"}}), func(spec.Program, []string) (*sweep.Start, error) {
			return &sweep.Start{HasConnected: true, Reads: []string{"orders"}, HasExited: !isEnough}, nil
		})
		if err != nil || p.Program.EnvFile != want {
			t.Errorf("got %q and %v, want %q", p.Program.EnvFile, err, want)
		}
	}
}

func TestUnseenAddresses(t *testing.T) {
	for want, s := range map[string]sweep.Start{
		"host kafka, which only containers know, replace it in app.js:1":                   {HasExited: true, Output: "lookup kafka: no such host"},
		"uses MySQL once it gets a record, replace its address, whose port is in app.js:2": {HasConnected: true, Reads: []string{"orders"}},
		"": {HasExited: true, Output: "syntax error"},
	} {
		p := readConfined(t, map[string]string{"compose.yaml": servers, "app.js": "connect('kafka:9092')\npool({port: 3306})"}, Options{Command: []string{"node", "app.js"}})
		p, err := Describe(t.Context(), p, func(spec.Program, []string) (*sweep.Start, error) { return &s, nil })
		if err != nil {
			t.Fatal(err)
		}
		wantSentence(t, p.Missing, want)
	}
}

func TestCheck(t *testing.T) {
	p := &Project{Inputs: []string{"orders"}, Program: spec.Program{Confine: true}}
	for want, s := range map[string]sweep.Start{
		"READY: reads orders, and has reached only":           {Reads: p.Inputs},
		"NOT READY: has not reached its topics":               {Reads: p.Inputs, HasExited: true},
		"NOT READY: has not read orders":                      {Reads: []string{"other"}},
		"NOT READY: reads orders, but was refused PostgreSQL": {Reads: p.Inputs, Refused: refusedDatabase},
	} {
		s.HasConnected = true
		if _, got := p.Check(&s, nil); !strings.HasPrefix(strings.Replace(got, "started with fencepost.yaml, the program ", "", 1), want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	p.keepOutLocal(setting{name: "PAYMENTS_URL"}, realdata.Database{Host: "127.0.0.1", Port: "8080"})
	if _, got := p.Check(&sweep.Start{Reads: p.Inputs, HasConnected: true}, nil); !strings.HasPrefix(got, "NOT READY") || !strings.Contains(got, "127.0.0.1:8080") {
		t.Errorf("got %q, want NOT READY for the server of a setting", got)
	}
	failures, _ := p.Check(nil, errors.New("no login"))
	wantSentence(t, failures, "no login")
}

// The program creates its topics only if they are missing, and reads only at its second start.
func TestPartitions(t *testing.T) {
	p := readConfined(t, nil, Options{Command: []string{"./billing"}})
	p, err := Describe(t.Context(), p, func(_ spec.Program, topics []string) (*sweep.Start, error) {
		if topics == nil {
			return &sweep.Start{HasConnected: true, Asks: []string{"orders", "paid", "audit"}, Partitions: map[string]int{"orders": 3, "paid": 6}}, nil
		}
		if !slices.Equal(topics, []string{"orders:3", "paid:6", "audit"}) {
			t.Errorf("the second start has %q", topics)
		}
		return &sweep.Start{HasConnected: true, Reads: []string{"orders"}}, nil
	})
	if err != nil || strings.Contains(p.Scenario(), "orders:2") || len(p.UndeclaredInputs()) > 0 {
		t.Fatalf("got %+v and %v", p, err)
	}
	for _, want := range []string{"\n  - orders:3 ", "\n  - paid:6 ", "\n  - audit "} {
		wantSentence(t, []string{p.Scenario()}, want)
	}
}

func TestSearchEndsWithItsContext(t *testing.T) {
	p := readConfined(t, map[string]string{"a.py": "", "b.py": ""}, Options{Command: []string{"./billing"}})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var seen []string
	for f := range p.textFiles(ctx) {
		seen = append(seen, f.path)
		cancel()
	}
	if !slices.Equal(seen, []string{"a.py"}) {
		t.Errorf("got %q", seen)
	}
}
