package realdata

import (
	"errors"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// A watched is a Watch with what it has told the user. These tests open no connection.
type watched struct {
	*Watch
	warnings []string
	holds    int
	closed   map[[2]uint16]bool
}

// begin starts a Watch without the variables of this process. The machine listens at 5432 and 6379, and during the sweep also at 7000.
func begin(t *testing.T, p Program, dotEnv string) *watched {
	t.Helper()
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.Contains(value, ":") {
			t.Setenv(name, "")
		}
	}
	p.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(p.Dir, ".env"), []byte(dotEnv), 0o600); err != nil {
		t.Fatal(err)
	}
	w, ports := new(watched), []uint16{5432, 6379}
	p.Warn, p.Hold = func(s string) { w.warnings = append(w.warnings, s) }, func() { w.holds++ }
	p.Listening = func() []uint16 { return ports }
	w.closed = map[[2]uint16]bool{{40000, 5432}: true, {40001, 6379}: true}
	p.Closed = func() map[[2]uint16]bool { return maps.Clone(w.closed) }
	w.Watch = Begin(p)
	ports = []uint16{5432, 6379, 7000}
	return w
}

// named is a dependency that was not opened.
type named struct {
	spec      dependency.Spec
	isWatched bool
}

func dependencyAt(url string) []Server {
	return []Server{named{spec: dependency.Spec{Name: "DB", URL: url}}}
}

func (n named) Spec() dependency.Spec { return n.spec }
func (n named) Kind() dependency.Kind { return n.spec.Kind() }
func (n named) HasCopies() bool       { return n.Kind().IsDatabase() }
func (n named) WhyNoCopy() string     { return "it is a test" }
func (n named) SharedWarning() string { return "" }
func (n named) Bypass() (bool, error) { return n.isWatched, nil }

// want fails unless there is one text for each part, which has it.
func want(t *testing.T, texts []string, parts ...string) {
	t.Helper()
	if len(texts) != len(parts) {
		t.Fatalf("got %q, want %q", texts, parts)
	}
	for i, part := range parts {
		if !strings.Contains(texts[i], part) || strings.Contains(texts[i], "hunter") {
			t.Errorf("got %q, want %q and no password", texts[i], part)
		}
	}
}

func TestURLs(t *testing.T) {
	for url, warning := range map[string]string{
		"postgres://app:hunter2@db/shop?sslmode=disable":            "--dependency 'X=postgres://app:***@db/shop?sslmode=disable'",
		"postgresql+psycopg://app:hunter/2@localhost:5433/shop":     `the database "shop" of PostgreSQL at localhost:5433`,
		"postgres://app:12?hunter@localhost/shop":                   "'X=postgres://app:***@localhost/shop'",
		"jdbc:postgresql://db:5433/shop?user=a@b&password=hunter2":  "'X=jdbc:postgresql://db:5433/shop?user=a@b&password=***'",
		"postgres:///shop?host=/run/postgresql":                     "PostgreSQL at /run/postgresql",
		"mysql://app:hunter2@127.0.0.1":                             "--dependency X=mysql://USER@127.0.0.1:3306/DATABASE",
		"rediss://:hunter2@cache/0":                                 "Redis at cache:6379. Without --confine, each run may write to your real data there; to give each run its own, see fencepost docs databases#redis",
		"redis://:hunter2@cache/0":                                  "add --dependency 'X=redis://:***@cache/0'",
		"localhost:6379":                                            "Redis at localhost:6379",
		"mongodb://app:hunter2@a:27018,b:27018/shop":                `"shop" of MongoDB at a:27018`,
		"mongodb+srv://app:hunter2@cluster.example.com/shop":        "MongoDB at cluster.example.com",
		"jdbc:sqlserver://db:1433;databaseName=s;password=hunter@2": "SQL Server at db:1433",
		"http://elastic:hunter2@localhost:9200":                     "OpenSearch at localhost:9200",
		"postgres://me@corp:hunter/2@localhost/shop":                "PostgreSQL at localhost:5432",
		"postgres://app:hunter?a=b@[::1]/shop":                      "PostgreSQL at [::1]:5432",
		"jdbc:mysql://db/shop":                                      "'X=jdbc:mysql://db/shop?user=USER&password=PASSWORD'",
		"file:./dev.db?connection_limit=1":                          `the database "file:./dev.db"`,
		"jdbc:h2:file:./dev;PASSWORD=hunter2":                       `the database "jdbc:h2:file:./dev"`,
		"sqlite:///dev.db":                                          `the database "sqlite:///dev.db"`,

		"sqlite:///:memory:": "", "https://example.com/a": "", "localhost:9092": "", "amqp://localhost": "", "/usr/bin:/bin:5432": "", "5432": "", "": "",
	} {
		t.Run(url, func(t *testing.T) {
			w := begin(t, Program{Env: []string{"X=" + url}}, "")
			if warning == "" {
				want(t, w.warnings)
			} else {
				want(t, w.warnings, warning)
			}
		})
	}
}

func TestDotEnv(t *testing.T) {
	for name, content := range map[string]string{
		"plain":                "DB=postgres://db/shop",
		"as a shell reads it":  "# a comment\nexport DB=\"postgres://db/shop\" # another\n",
		"from Windows":         "\ufeffDB = 'postgres://db/shop'\r\nA=1\r\n",
		"after an odd line":    "KEY=\"-----BEGIN\nabc+/\nmy-name=1\nDB=postgres://db/shop\n",
		"from other variables": "HOST=db\nDB=postgres://app:hunter$2@${HOST}:${DB_PORT:-5432}/shop",
		"that doubles itself":  "A=aa\n" + strings.Repeat("A=$A$A\n", 100) + "DB=postgres://db/shop",
	} {
		t.Run(name, func(t *testing.T) {
			want(t, begin(t, Program{}, content).warnings, `DB in .env names the database "shop" of PostgreSQL at db:5432`)
		})
	}
}

func TestBeforeTheFirstStart(t *testing.T) {
	const shop, cache = "postgres://localhost/shop", "redis://localhost"
	for name, c := range map[string]struct {
		program Program
		dotEnv  string
		want    []string
	}{
		"a variable that a dependency replaces": {Program{Servers: dependencyAt(shop), Env: []string{"SAME=" + shop}}, "DB=postgres://other/shop", nil},
		"a variable that --env replaces":        {Program{Env: []string{"DB="}}, "DB=" + shop, nil},
		"a placeholder":                         {Program{Env: []string{"A=" + shop + "_{run}", "B=redis://127.0.0.1:{port:redis}"}}, "", nil},
		"the original by another variable":      {Program{Servers: dependencyAt(shop)}, "FLYWAY=postgres://127.0.0.1:5432/shop", []string{"--env 'FLYWAY={DB}'"}},
		"one database twice":                    {Program{Env: []string{"A=" + shop}}, "B=" + shop, []string{"A names"}},
		"MySQL with --effects":                  {Program{HasEffects: true}, "DB=mysql://app@db/shop", []string{"--dependency DB=mysql://app@db/shop --copy DB"}},
		"a port that --setup may open":          {Program{HasSetup: true}, "A=redis://localhost:7000\nB=" + cache, []string{"B in .env"}},

		"a dependency without a copy": {Program{Servers: dependencyAt(cache)}, "", []string{"--dependency DB names Redis at localhost:6379"}},
		"the same with --setup":       {Program{Servers: dependencyAt(cache), HasSetup: true, Commands: "redis-cli -p {DB.port} flushall"}, "", nil},
		"the same with --effects":     {Program{Servers: dependencyAt(cache), HasEffects: true, Commands: "./print $DB"}, "", nil},
		"the same with a placeholder": {Program{Servers: dependencyAt("mongodb://localhost/sweep_{run}")}, "", nil},
		"the same as HOST:PORT":       {Program{Servers: dependencyAt("localhost:6379")}, "CACHE=" + cache, nil},
		"an API":                      {Program{Servers: dependencyAt("http://localhost:8080")}, "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := begin(t, c.program, c.dotEnv)
			if want(t, w.warnings, c.want...); w.holds != len(c.want) {
				t.Errorf("%d holds", w.holds)
			}
		})
	}
}

func TestCopyTurnedOff(t *testing.T) {
	w := begin(t, Program{Servers: dependencyAt("redis://localhost"), HasSetup: true, Commands: "migrate {DB_MAIN}"}, "")
	want(t, w.warnings, "--dependency DB names Redis")
	want(t, w.CopiesTurnedOff(), "there is no copy, because")
	want(t, w.Warnings())
	if w.holds != 1 {
		t.Errorf("%d holds", w.holds)
	}
}

func to(address, product string) Connection {
	return Connection{Address: netip.MustParseAddrPort(address), Ask: func() string { return product }}
}

func TestConnections(t *testing.T) {
	const shop = "postgres://localhost/shop"
	watchedCopy := []Server{named{dependency.Spec{Name: "DB", URL: shop}, true}}
	for name, c := range map[string]struct {
		program    Program
		dotEnv     string
		connection Connection
		want       []string // in the report
	}{
		"a usual port":           {Program{}, "", to("192.0.2.1:27017", ""), []string{"connects to MongoDB at 192.0.2.1:27017"}},
		"a response":             {Program{}, "", to("127.0.0.1:15432", "PostgreSQL"), []string{"NAME=postgres://USER@127.0.0.1:15432/DATABASE"}},
		"a socket":               {Program{}, "", Connection{Socket: "/run/mysqld/mysqld.sock"}, []string{"connects to MySQL at /run/mysqld/mysqld.sock"}},
		"a socket of the system": {Program{}, "", Connection{Socket: "/run/systemd/journal/stdout"}, nil},
		"an unknown server":      {Program{}, "", to("127.0.0.1:8080", ""), nil},
		"another Kafka":          {Program{}, "", to("127.0.0.1:9092", "Kafka"), nil},

		"one of two URLs":       {Program{}, "A=redis://localhost:7001\nB=" + shop, to("[::1]:7001", ""), []string{"Redis at localhost:7001, which A in .env names"}},
		"the socket of a URL":   {Program{}, "B=" + shop, Connection{Socket: "/tmp/.s.PGSQL.5432"}, []string{`B in .env names the database "shop"`}},
		"a URL on another host": {Program{}, "B=postgres://192.0.2.1/shop", to("127.0.0.1:5432", ""), []string{"connects to PostgreSQL at 127.0.0.1:5432. "}},
		"a file":                {Program{}, "A=sqlite:///dev.db", to("127.0.0.1:8080", ""), []string{"dev.db"}},

		"a port in a variable":                 {Program{}, "REDIS_HOST=127.0.0.1\nREDIS_PORT=6380", to("127.0.0.1:6380", ""), []string{"Redis at 127.0.0.1:6380, which REDIS_PORT in .env names"}},
		"the environment wins":                 {Program{Env: []string{"A=" + shop + "_test"}}, "A=" + shop, to("127.0.0.1:5432", ""), []string{`"shop_test"`}},
		".env wins":                            {Program{Servers: dependencyAt("mongodb://localhost/sweep_{run}")}, "DB=mongodb://localhost/dev", to("127.0.0.1:27017", ""), []string{"remove DB from that file"}},
		"past the proxy with --setup":          {Program{Servers: dependencyAt(shop), HasSetup: true}, "", to("127.0.0.1:5432", ""), []string{"give the program {DB}"}},
		"a database of the run beside another": {Program{Env: []string{"A=" + shop + "_{run}"}}, "B=" + shop, to("127.0.0.1:5432", ""), nil},

		"a server of --setup":             {Program{HasSetup: true}, "A=redis://localhost:7000", to("127.0.0.1:7000", "MySQL"), nil},
		"a port that --setup never opens": {Program{HasSetup: true}, "A=redis://localhost:7001", to("127.0.0.1:7001", ""), []string{"A in .env"}},
		"a database of the run":           {Program{Env: []string{"A=" + shop + "_{run}"}}, "", to("127.0.0.1:5432", ""), nil},
		"past the proxy":                  {Program{Servers: dependencyAt(shop)}, "", to("127.0.0.1:5432", ""), []string{"give the program {DB}"}},
		"past the proxy to the original":  {Program{Servers: watchedCopy}, "", to("127.0.0.1:5432", ""), nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := begin(t, c.program, c.dotEnv)
			w.EndRun(true)
			w.Connected(t.Context(), c.connection)
			told, holds := len(w.warnings), w.holds
			w.Connected(t.Context(), c.connection) // in another run
			if want(t, w.Warnings(), c.want...); len(w.warnings) != told || w.holds != holds || holds < len(c.want) {
				t.Errorf("%d holds, and the warnings %q", w.holds, w.warnings)
			}
		})
	}
}

type copiedRedis struct{ named }

func (copiedRedis) HasCopies() bool { return true }

func TestCopiedRedisAt(t *testing.T) {
	p := Program{Servers: []Server{copiedRedis{named{spec: dependency.Spec{Name: "DB", URL: "redis://localhost/2"}}}}}
	for dotEnv, names := range map[string][]string{
		"": {"DB"}, "REDIS_PORT=6379": {"DB"}, "SAME=redis://127.0.0.1/2": {"DB"}, "CACHE=redis://localhost/3": nil,
	} {
		w := begin(t, p, dotEnv)
		want(t, w.CopiedRedisAt(t.Context(), to("127.0.0.1:6379", "")), names...)
		want(t, w.CopiedRedisAt(t.Context(), to("127.0.0.1:6380", "")))
	}
}

func TestWithoutSightOfConnections(t *testing.T) {
	w := begin(t, Program{}, "DB=postgres://localhost/shop")
	want(t, w.Warnings(), "DB in .env names")
	want(t, w.Untested())
}

func TestConnectionThatWasMissed(t *testing.T) {
	w := begin(t, Program{Servers: dependencyAt("postgres://localhost/shop")}, "A=postgres://localhost/test\nB=redis://localhost")
	w.EndRun(true)
	want(t, w.Warnings())
	w.closed[[2]uint16{40002, 5432}], w.closed[[2]uint16{6379, 40003}] = true, true // the first is the proxy's
	w.EndRun(true)
	want(t, w.Warnings(), "B in .env names Redis")
}

func TestUntested(t *testing.T) {
	const search = "http://localhost:9200"
	for name, c := range map[string]struct {
		program Program
		want    []string
	}{
		"nothing is compared": {Program{Servers: dependencyAt(search)}, []string{"nothing in Elasticsearch or OpenSearch at localhost:9200 was compared"}},
		"--calls":             {Program{Servers: dependencyAt(search), HasCalls: true}, nil},
		"--effects":           {Program{Env: []string{"A=" + search}, HasEffects: true}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := begin(t, c.program, "")
			w.Proxied("DB")
			w.Connected(t.Context(), to("127.0.0.1:9200", ""))
			want(t, w.Warnings(), "localhost:9200")
			want(t, w.Untested(), c.want...)
		})
	}
}

func TestExplain(t *testing.T) {
	err := errors.New("two runs disagree")
	w := begin(t, Program{Servers: append(dependencyAt("postgres://localhost/shop"), named{spec: dependency.Spec{Name: "CACHE", URL: "localhost:6379"}})}, "")
	w.Proxied("DB")
	if got := w.Explain(err); got.Error() != err.Error() {
		t.Errorf("with only a copy, got %v", got)
	}
	w.Proxied("CACHE")
	for _, c := range []Connection{to("127.0.0.1:8080", ""), to("127.0.0.1:9092", "Kafka"), to("127.0.0.1:7000", "")} {
		w.Connected(t.Context(), c)
	}
	got := w.Explain(err)
	want(t, strings.Split(got.Error(), "\n"), "all runs share", "Redis at localhost:6379", "127.0.0.1:8080", err.Error())
	if !errors.Is(got, err) {
		t.Error("the error is not wrapped")
	}
}
