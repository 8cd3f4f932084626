package realdata

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// indexOf returns an Index without the variables of this process. These tests open no connection.
func indexOf(t *testing.T, p Program, dotEnv string) *Index {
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
	return NewIndex(p)
}

// described returns what an index would say of each database that a variable names.
func described(x *Index) (all []string) {
	for _, s := range x.servers {
		if s.dependency == nil {
			all = append(all, s.title()+"; "+s.remedy())
		}
	}
	return all
}

// named is a dependency that was not opened.
type named struct{ spec dependency.Spec }

func dependencyAt(url string) []Server {
	return []Server{named{spec: dependency.Spec{Name: "DB", URL: url}}}
}

func (n named) Spec() dependency.Spec { return n.spec }
func (n named) Kind() dependency.Kind { return n.spec.Kind() }
func (n named) HasCopies() bool       { return n.Kind().IsDatabase() || n.spec.IsRedis() }

// hasData reports whether a text has some data in their order. In data, " ... " stands for any words.
func hasData(text, data string) bool {
	return regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(data), regexp.QuoteMeta(" ... "), ".*")).MatchString(text)
}

// want fails unless there is one text for each part, which has its data.
func want(t *testing.T, texts []string, parts ...string) {
	t.Helper()
	if len(texts) != len(parts) {
		t.Fatalf("got %q, want %q", texts, parts)
	}
	for i, part := range parts {
		if !hasData(texts[i], part) || strings.Contains(texts[i], "hunter") {
			t.Errorf("got %q, want %q and no password", texts[i], part)
		}
	}
}

func TestURLs(t *testing.T) {
	for url, warning := range map[string]string{
		"postgres://app:hunter2@db/shop?sslmode=disable":            "--dependency 'X=postgres://app:***@db/shop?sslmode=disable'",
		"postgresql+psycopg://app:hunter/2@localhost:5433/shop":     "PostgreSQL ... localhost:5433",
		"postgres://app:12?hunter@localhost/shop":                   "'X=postgres://app:***@localhost/shop'",
		"jdbc:postgresql://db:5433/shop?user=a@b&password=hunter2":  "'X=jdbc:postgresql://db:5433/shop?user=a@b&password=***'",
		"postgres:///shop?host=/run/postgresql":                     "PostgreSQL ... /run/postgresql",
		"mysql://app:hunter2@127.0.0.1":                             "--dependency X=mysql://USER@127.0.0.1:3306/DATABASE",
		"rediss://:hunter2@cache/0":                                 "Redis ... cache:6379 ... fencepost docs databases#redis",
		"redis://:hunter2@cache/0":                                  "--dependency 'X=redis://:***@cache/0'",
		"localhost:6379":                                            "Redis ... localhost:6379",
		"mongodb://app:hunter2@a:27018,b:27018/shop":                "MongoDB ... a:27018",
		"mongodb+srv://app:hunter2@cluster.example.com/shop":        "MongoDB ... cluster.example.com",
		"jdbc:sqlserver://db:1433;databaseName=s;password=hunter@2": "SQL Server ... db:1433",
		"http://elastic:hunter2@localhost:9200":                     "OpenSearch ... localhost:9200",
		"postgres://me@corp:hunter/2@localhost/shop":                "PostgreSQL ... localhost:5432",
		"postgres://app:hunter?a=b@[::1]/shop":                      "PostgreSQL ... [::1]:5432",
		"jdbc:mysql://db/shop":                                      "'X=jdbc:mysql://db/shop?user=USER&password=PASSWORD'",

		"sqlite:///:memory:": "", "https://example.com/a": "", "localhost:9092": "", "amqp://localhost": "", "/usr/bin:/bin:5432": "", "5432": "", "": "",
	} {
		t.Run(url, func(t *testing.T) {
			got := described(indexOf(t, Program{Env: []string{"X=" + url}}, ""))
			if warning == "" {
				want(t, got)
			} else {
				want(t, got, warning)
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
			want(t, described(indexOf(t, Program{}, content)), "PostgreSQL ... db:5432 ... --dependency ")
		})
	}
}

const shop = "postgres://localhost/shop"

func TestNamesSharedDatabase(t *testing.T) {
	for name, c := range map[string]struct {
		program Program
		dotEnv  string
		want    bool
	}{
		"a variable that a dependency replaces": {Program{Servers: dependencyAt(shop), Env: []string{"SAME=" + shop}}, "DB=postgres://other/shop", false},
		"a variable that --env replaces":        {Program{Env: []string{"DB="}}, "DB=" + shop, false},
		"a placeholder":                         {Program{Env: []string{"A=" + shop + "_{run}"}}, "", false},
		"the original by another variable":      {Program{Servers: dependencyAt(shop)}, "FLYWAY=postgres://127.0.0.1:5432/shop", true},
		"another database":                      {Program{}, "B=" + shop, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := indexOf(t, c.program, c.dotEnv).NamesSharedDatabase(); got != c.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

func to(address, product string) Connection {
	return Connection{Address: netip.MustParseAddrPort(address), Ask: func() string { return product }}
}

func TestDatabaseAt(t *testing.T) {
	for name, c := range map[string]struct {
		program    Program
		dotEnv     string
		connection Connection
		want       string
	}{
		"a usual port":           {Program{}, "", to("192.0.2.1:27017", ""), "MongoDB ... databases#mongodb"},
		"a response":             {Program{}, "", to("127.0.0.1:15432", "PostgreSQL"), "NAME=postgres://USER@127.0.0.1:15432/DATABASE"},
		"a socket":               {Program{}, "", Connection{Socket: "/run/mysqld/mysqld.sock"}, "MySQL; "},
		"a socket of the system": {Program{}, "", Connection{Socket: "/run/systemd/journal/stdout"}, ""},
		"an unknown server":      {Program{}, "", to("127.0.0.1:8080", ""), ""},
		"another Kafka":          {Program{}, "", to("127.0.0.1:9092", "Kafka"), ""},
		"one of two URLs":        {Program{}, "A=redis://localhost:7001\nB=" + shop, to("[::1]:7001", ""), "--dependency A=redis://localhost:7001"},
		"the socket of a URL":    {Program{}, "B=" + shop, Connection{Socket: "/tmp/.s.PGSQL.5432"}, "--dependency B=" + shop},
		"a URL on another host":  {Program{}, "B=postgres://192.0.2.1/shop", to("127.0.0.1:5432", ""), "NAME=postgres://USER@127.0.0.1:5432"},
		"a port in a variable":   {Program{}, "REDIS_HOST=127.0.0.1\nREDIS_PORT=6380", to("127.0.0.1:6380", ""), "NAME=redis://127.0.0.1:6380"},
		"the environment wins":   {Program{Env: []string{"A=" + shop + "_test"}}, "A=" + shop, to("127.0.0.1:5432", ""), "A=" + shop + "_test"},
		".env wins":              {Program{Env: []string{"A="}}, "A=" + shop, to("127.0.0.1:5432", ""), ".env ... A"},
	} {
		t.Run(name, func(t *testing.T) {
			product, remedy := indexOf(t, c.program, c.dotEnv).DatabaseAt(t.Context(), c.connection)
			if (product == "") != (c.want == "") || !hasData(product+"; "+remedy, c.want) {
				t.Errorf("got %q and %q", product, remedy)
			}
		})
	}
}

func TestDependencyAt(t *testing.T) {
	own := named{dependency.Spec{Name: "OWN", URL: shop + "_{run}"}}
	for want, servers := range map[string][]Server{
		"DB true": dependencyAt(shop), "DB false": dependencyAt("localhost:5432"), "OWN false": append(dependencyAt(shop), own), " false": dependencyAt("localhost:5433"),
	} {
		found, hasCopies := indexOf(t, Program{Servers: servers}, "").DependencyAt(t.Context(), to("127.0.0.1:5432", ""))
		if got := fmt.Sprint(found.Name, " ", hasCopies); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCopiedRedisAt(t *testing.T) {
	for dotEnv, names := range map[string][]string{
		"": {"DB"}, "REDIS_PORT=6379": {"DB"}, "SAME=redis://127.0.0.1/2": {"DB"}, "CACHE=redis://localhost/3": nil,
	} {
		x := indexOf(t, Program{Servers: dependencyAt("redis://localhost/2")}, dotEnv)
		want(t, x.CopiedRedisAt(t.Context(), to("127.0.0.1:6379", "")), names...)
		want(t, x.CopiedRedisAt(t.Context(), to("127.0.0.1:6380", "")))
	}
}

func TestUntested(t *testing.T) {
	const search = "http://localhost:9200"
	for name, c := range map[string]struct {
		program Program
		want    []string
	}{
		"nothing is compared":   {Program{Servers: dependencyAt(search)}, []string{"Elasticsearch ... OpenSearch ... localhost:9200"}},
		"only a connection":     {Program{}, []string{"Elasticsearch ... OpenSearch ... 127.0.0.1:9200"}},
		"--calls":               {Program{Servers: dependencyAt(search), HasCalls: true}, nil},
		"--effects":             {Program{Env: []string{"A=" + search}, HasEffects: true}, nil},
		"a database of the run": {Program{Env: []string{"A=" + search + "/index_{run}"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			x := indexOf(t, c.program, "")
			want(t, x.Untested())
			x.Proxied("DB")
			x.Connected(t.Context(), to("127.0.0.1:9200", ""))
			x.Connected(t.Context(), to("127.0.0.1:9200", "")) // in another run
			want(t, x.Untested(), c.want...)
		})
	}
}

func TestExplain(t *testing.T) {
	err := errors.New("two runs disagree")
	x := indexOf(t, Program{Servers: append(dependencyAt(shop), named{spec: dependency.Spec{Name: "CACHE", URL: "localhost:6379"}})}, "")
	x.Proxied("DB")
	if got := x.Explain(err); got.Error() != err.Error() {
		t.Errorf("with only a copy, got %v", got)
	}
	x.Proxied("CACHE")
	x.Connected(t.Context(), to("127.0.0.1:8080", ""))
	x.Connected(t.Context(), to("127.0.0.1:9092", "Kafka"))
	got := x.Explain(err)
	want(t, strings.Split(got.Error(), "\n"), "all runs share", "Redis ... localhost:6379", "127.0.0.1:8080", err.Error())
	if !errors.Is(got, err) {
		t.Error("the error is not wrapped")
	}
}
