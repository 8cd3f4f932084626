//go:build unix

package sweep_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A told has the variables and the placeholders of a real process, which waits while they are checked. NAME is a dependency.
type told map[string]string

// A variableCheck reports whether a value is what the manual promises.
type variableCheck func(t *testing.T, value string, all told) bool

func sameAs(name string) variableCheck {
	return func(_ *testing.T, value string, all told) bool { return value != "" && value == all[name] }
}

func matches(pattern string) variableCheck {
	return func(_ *testing.T, value string, _ told) bool {
		return regexp.MustCompile("^(" + pattern + ")$").MatchString(value)
	}
}

func serves(route string) variableCheck {
	return func(_ *testing.T, value string, _ told) bool {
		response, err := http.Get(value + route)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	}
}

func partOfURL(part func(*url.URL) string) variableCheck {
	return func(_ *testing.T, value string, all told) bool {
		u, err := url.Parse(all["{NAME}"])
		return err == nil && value != "" && value == part(u)
	}
}

func isFreePort(_ *testing.T, value string, _ told) bool {
	conn, err := net.Dial("tcp", "127.0.0.1:"+value)
	if err == nil {
		conn.Close()
	}
	port, _ := strconv.Atoi(value)
	return port > 0 && errors.Is(err, syscall.ECONNREFUSED)
}

// variableChecks has all variables and placeholders, by the command that gets them.
var variableChecks = map[string]map[string]variableCheck{
	"process": {
		"{brokers}": func(t *testing.T, value string, _ told) bool {
			client, err := kgo.NewClient(kgo.SeedBrokers(value))
			if err != nil {
				return false
			}
			defer client.Close()
			return client.Ping(t.Context()) == nil
		},
		"{brokers.port}": func(_ *testing.T, value string, all told) bool {
			return value != "" && strings.HasSuffix(all["{brokers}"], ":"+value)
		},
		"KAFKA_BOOTSTRAP_SERVERS":                         sameAs("{brokers}"),
		"SPRING_KAFKA_BOOTSTRAP_SERVERS":                  sameAs("{brokers}"),
		"SPRING_KAFKA_PRODUCER_BOOTSTRAP_SERVERS":         sameAs("{brokers}"),
		"SPRING_KAFKA_CONSUMER_BOOTSTRAP_SERVERS":         sameAs("{brokers}"),
		"SPRING_KAFKA_STREAMS_BOOTSTRAP_SERVERS":          sameAs("{brokers}"),
		"SPRING_KAFKA_ADMIN_PROPERTIES_BOOTSTRAP_SERVERS": sameAs("{brokers}"),

		"{dir}": func(_ *testing.T, value string, all told) bool {
			template, _ := os.ReadFile(filepath.Join(value, "run.txt"))
			return string(template) == all["{run}"]
		},
		"FENCEPOST_DIR":       sameAs("{dir}"),
		"{port}":              isFreePort,
		"FENCEPOST_PORT":      sameAs("{port}"),
		"{port:NAME}":         isFreePort,
		"{instance}":          matches("1|2"),
		"FENCEPOST_INSTANCE":  sameAs("{instance}"),
		"{run}":               matches("[a-z][a-z0-9]+"),
		"FENCEPOST_RUN":       sameAs("{run}"),
		"FENCEPOST_PROCESS":   matches("billing"),
		"FENCEPOST_CELL":      matches("none|(billing:)?start/after/side-by-side/first"),
		"FENCEPOST_HTTP":      serves("/healthz"),
		"{registry}":          serves("/subjects"),
		"SCHEMA_REGISTRY_URL": sameAs("{registry}"),

		"{NAME}": func(t *testing.T, value string, _ told) bool {
			conn, err := pgx.Connect(t.Context(), value)
			return err == nil && conn.Close(t.Context()) == nil
		},
		"NAME":            sameAs("{NAME}"),
		"{NAME.host}":     partOfURL((*url.URL).Hostname),
		"{NAME.port}":     partOfURL((*url.URL).Port),
		"{NAME.database}": partOfURL(func(u *url.URL) string { return path.Base(u.Path) }),
		"{NAME.password}": matches(url.QueryEscape(servertest.Password)),
		"PGAPPNAME":       matches("fencepost-.+"),
	},
	"signal": {"{signal}": matches("KILL|TERM|STOP|CONT"), "{process}": matches("billing"), "{instance}": sameAs("FENCEPOST_INSTANCE")},
	"tls": {
		"KAFKA_SSL_CA_LOCATION": func(_ *testing.T, value string, all told) bool {
			pem, _ := os.ReadFile(value)
			roots := x509.NewCertPool()
			roots.AppendCertsFromPEM(pem)
			conn, err := tls.Dial("tcp", all["KAFKA_BOOTSTRAP_SERVERS"], &tls.Config{RootCAs: roots})
			return err == nil && conn.Close() == nil
		},
		"SPRING_KAFKA_PRODUCER_BOOTSTRAP_SERVERS": sameAs("KAFKA_BOOTSTRAP_SERVERS"),
	},
}

// teller returns a shell line whose process gets the checks of a command. The function returns all that were checked.
func teller(t *testing.T, command string) (line string, checked func() []told) {
	var mu sync.Mutex
	var all []told
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.ParseForm() != nil {
			return // the process was killed
		}
		values := told{}
		for name := range r.PostForm {
			values[strings.NewReplacer("(", "{", ")", "}").Replace(name)] = r.PostForm.Get(name)
		}
		var wrong []string
		for name, check := range variableChecks[command] {
			if !check(t, values[name], values) {
				wrong = append(wrong, fmt.Sprintf("%s is %q", name, values[name]))
			}
		}
		if r.Context().Err() != nil {
			return // its run has ended meanwhile
		}
		if wrong != nil {
			t.Errorf("%s: %s", command, strings.Join(wrong, ", "))
		}
		mu.Lock()
		defer mu.Unlock()
		all = append(all, values)
	}))
	t.Cleanup(server.Close)
	line = service(t, "", "")[1] + " tell " + server.URL
	for name := range variableChecks[command] {
		if strings.HasPrefix(name, "{") {
			line += fmt.Sprintf(" '(%s)='%s", strings.Trim(name, "{}"), name)
		}
	}
	return line, func() []told {
		mu.Lock()
		defer mu.Unlock()
		if len(all) == 0 {
			t.Fatalf("no %s has run", command)
		}
		return slices.Clone(all)
	}
}

// TestVariables gives each variable and placeholder to a real process.
func TestVariables(t *testing.T) {
	t.Parallel()
	t.Run("a sweep", func(t *testing.T) {
		t.Parallel()
		process, processes := teller(t, "process")
		signal, signals := teller(t, "signal")
		sweepCommand(t, []string{"PGAPPNAME="}, flagsOf(t, "ledger"), []string{
			unconfined, "--only", "side-by-side", "--instances", "2", "--topic", "orders:2", "--registry", "--template", commandtest.WriteFile(t, "run.txt", "{run}"),
			"--dependency", "NAME=" + postgres.Get(t).NewDatabase(t, ""),
			"--process", "billing=echo $$ >{dir}/pid-{instance}; " + process + " && exec " + service(t, "", "")[1] + " inbox {dir}",
			"--signal", signal + " && kill -s {signal} $(cat {dir}/pid-{instance})",
		})
		signals()
		all := processes()
		second := slices.IndexFunc(all, func(p told) bool { return p["{instance}"] == "2" })
		if second < 0 {
			t.Fatal("no second instance has run")
		}
		for _, p := range all {
			isSameRun := p["FENCEPOST_CELL"] != "none"
			for _, name := range []string{"{run}", "{dir}", "{NAME.database}"} {
				if (p[name] == all[second][name]) != isSameRun {
					t.Errorf("%s is %s in cell %s, and %s in the second instance", name, p[name], p["FENCEPOST_CELL"], all[second][name])
				}
			}
			if isSameRun && p["{instance}"] == "1" && (p["{port}"] != all[second]["{port}"] || p["{port:NAME}"] == all[second]["{port:NAME}"]) {
				t.Error("the instances must share {port}, and not {port:NAME}")
			}
		}
	})
	t.Run("a single run with TLS", func(t *testing.T) {
		t.Parallel()
		line, checked := teller(t, "tls")
		commandtest.Run(t, "--tls", "auto", "--records", "0", "--", "sh", "-c", line)
		checked()
	})
}

var (
	// Code in other languages, and requests, have braces of their own.
	otherBraces           = regexp.MustCompile("(?s)```(python|js|java|go)\n.*?```|\\{\\{.*?\\}\\}|[$/]\\{[a-z]+\\}")
	documentedPlaceholder = regexp.MustCompile(`\{[A-Za-z_][\w.:-]*\}`)
	documentedVariable    = regexp.MustCompile(`\b((FENCEPOST|KAFKA|SPRING_KAFKA|SCHEMA_REGISTRY)_|PG)[A-Z][A-Z0-9_]+\b`)
	exampleName           = regexp.MustCompile(`^(\{)[A-Z_]+|(:)\w+`)
	// notSet matches the names that Fencepost only reads, or that belong to others.
	notSet = regexp.MustCompile(`^(FENCEPOST_(BINARY|CONFINE)|KAFKA_BROKERS|KAFKA_PORT.*|KAFKA_STORAGE_ERROR|PG(HOST|PORT|USER|PASSWORD|PASSFILE|DATABASE|SSL.*))$`)
)

// TestVariablesOfManual fails if the manual has a variable or a placeholder that TestVariables does not check, or lacks one.
func TestVariablesOfManual(t *testing.T) {
	pages, _ := filepath.Glob("../../docs/*.md")
	documented := map[string]string{"NAME": "--dependency"}
	for _, page := range pages {
		text := readFile(t, page)
		for _, name := range slices.Concat(documentedVariable.FindAllString(text, -1), documentedPlaceholder.FindAllString(otherBraces.ReplaceAllString(text, ""), -1)) {
			if !notSet.MatchString(name) {
				documented[exampleName.ReplaceAllString(name, "${1}${2}NAME")] = page
			}
		}
	}
	checked := map[string]variableCheck{}
	for _, checks := range variableChecks {
		maps.Copy(checked, checks)
	}
	for name, page := range documented {
		if checked[name] == nil {
			t.Errorf("%s has %s: add it to variableChecks, or to notSet", page, name)
		}
	}
	for name := range checked {
		if documented[name] == "" {
			t.Errorf("the manual does not have %s", name)
		}
	}
}
