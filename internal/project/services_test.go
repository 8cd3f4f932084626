package project

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

const servers = `version: "3"
services:
  kafka: {image: apache/kafka, ports: ["29092:29092"]}
  postgres: {image: postgres, container_name: db, ports: ["${DB_OUTSIDE:-6000}:5432"]}
  cache: {image: redis, ports: ["127.0.0.1:6001:6379"]}
  hidden: {image: postgres, ports: ["5432"]}
  vectors: {image: qdrant, ports: ["6333:6333"]}
`

// readConfined is read with options.
func readConfined(t *testing.T, files map[string]string, o Options) *Project {
	t.Helper()
	_, errFiles := read(t, files, "")
	o.Confines = true
	p, err := Read(t.Context(), o)
	if err = cmp.Or(errFiles, err); err != nil {
		t.Fatal(err)
	}
	return p
}

// dependenciesOf writes the files, and returns the URLs that a sweep finds in them.
func dependenciesOf(t *testing.T, p *Project) string {
	t.Helper()
	program := spec.Program{EnvFile: p.Program.EnvFile}
	for _, c := range p.Choices {
		if c.Key == "dependency" && !c.IsExample {
			program.Dependencies = append(program.Dependencies, c.Value)
		}
	}
	if err := cmp.Or(p.Write(), program.Resolve()); err != nil || strings.Contains(fmt.Sprint(p.Scenario(), p.templates, p.Missing), "s3cret") {
		t.Fatalf("got %v, or a password:\n%s", err, p.Scenario())
	}
	return strings.Join(program.Dependencies, " ")
}

func TestComposeHosts(t *testing.T) {
	const want = "DB_URL=postgres://postgres:s3cret@127.0.0.1:6000/postgres"
	const login = "\nDB_USER=postgres\nDB_PASSWORD=s3cret\nDB_NAME=postgres"
	for variables, c := range map[string]struct{ dependency, refused string }{
		"DB_URL=postgres://postgres:s3cret@postgres:5432/postgres":       {dependency: want},
		"DB_URL=postgres://postgres:s3cret@db/postgres":                  {dependency: want},
		`DB_URL="host=db user=postgres password=s3cret dbname=postgres"`: {dependency: want},
		"DB_HOST=db\nDB_PORT=5432" + login:                               {dependency: want},
		`DB_URL="postgres://postgres:s3cret@127.0.0.1:6000/postgres\n"`:  {dependency: want},
		"DB_HOST=db" + login:                                 {dependency: want},
		"STORE_ADDR=cache:6379":                              {dependency: "STORE_URL=redis://127.0.0.1:6001"},
		"KAFKA_HOST=kafka\nKAFKA_PORT=9092\nDRIVER=postgres": {},
		"DB_URL=postgres://app@hidden/shop":                  {refused: "publish one under ports"},
		"SEARCH=http://localhost:6333":                       {refused: "the service vectors, of which the runs get no copy"},
		"SEARCH=http://vectors:6333":                         {refused: "the service vectors, of which the runs get no copy"},
	} {
		for file, app := range map[string]string{".env": "", "app.env": "  app: {build: ., env_file: app.env}"} {
			p := readConfined(t, map[string]string{"compose.yaml": servers + app, file: variables}, Options{Command: []string{"./billing"}})
			if got := dependenciesOf(t, p); got != c.dependency || p.Program.MayConnect != nil {
				t.Errorf("%s in %s: got %q, and may connect to %q", variables, file, got, p.Program.MayConnect)
			}
			wantSentence(t, p.Refused, c.refused)
		}
	}
}

func TestComposeVariablesStayAsTheyAre(t *testing.T) {
	for _, value := range []string{`a "b" #c`, `"`, `it's`, `^\d+\n$`, `c:\`, "a\nb", "pa$word", "dlq.${topic}", "", "Bearer ", " ", "\tkey\n"} {
		app := fmt.Sprintf("  app: {build: ., environment: {V: %q}}", strings.ReplaceAll(value, "$", "$$"))
		dependenciesOf(t, readConfined(t, map[string]string{"compose.yaml": servers + app}, Options{Command: []string{"./billing"}}))
		if got, err := dotenv.Read(OwnEnvFile); got["V"] != value || err != nil {
			t.Errorf("got %q and %v, want %q", got, err, value)
		}
	}
}

func TestAsCompose(t *testing.T) {
	type files = map[string]string
	const app = "  app: {build: ., environment: [V=base]}"
	const joined = "  app: {build: ., environment: [V=$A$B$C]}"
	const override = "services: {app: {environment: [V=dev]}}"
	const profiles = `  app: {build: ., environment: ["V=redis://store"]}
  a: {image: redis, hostname: store, ports: ["7001:6379"], profiles: [a]}
  b: {image: redis, hostname: store, ports: ["7002:6379"], profiles: [b]}`
	for name, c := range map[string]struct {
		services, flags, want, unread string
		files                         files
	}{
		"COMPOSE_FILE in .env": {services: app, files: files{"dev.yaml": override, ".env": "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=compose.yaml,dev.yaml"}, want: "dev"},
		"COMPOSE_ENV_FILES":    {services: joined, files: files{"environment": "COMPOSE_ENV_FILES=a,b", "a": "A=1\nB=1", "b": "B=2", ".env": "C=3"}, want: "12"},
		"a missing env file":   {services: joined, files: files{"environment": "COMPOSE_ENV_FILES=a", ".env": "C=3"}, want: "3"},
		"two files":            {services: app, files: files{"dev.yaml": override}, flags: "compose.yaml dev.yaml", want: "dev"},
		"the name":             {services: "  app: {build: ., environment: [V=$COMPOSE_PROJECT_NAME]}\nname: shop", want: "shop"},
		"no name":              {files: files{"注文/c.yaml": "services: {app: {build: .., environment: [V=1]}}"}, flags: "注文/c.yaml", want: "1"},
		"a link":               {services: `  app: {build: ., links: ["cache:db"], environment: ["V=redis://db"]}`, want: "redis://127.0.0.1:6001"},
		"an active profile":    {services: profiles, files: files{".env": "COMPOSE_PROFILES=b"}, want: "redis://127.0.0.1:7002"},
		"no active profile":    {services: profiles, want: "redis://127.0.0.1:7001"},
		"a raw file":           {services: "  app: {build: ., env_file: [{path: raw, format: raw}]}", files: files{"raw": "V='${A}' #b\r\n#V=1\r\n"}, want: "'${A}' #b"},
		"a large file":         {services: "  app: {build: ., env_file: large}", files: files{"large": strings.Repeat("V=1\n", 300_000)}, unread: "large: the file has more than"},
	} {
		t.Run(name, func(t *testing.T) {
			all := files{"compose.yaml": servers + c.services}
			maps.Copy(all, c.files)
			p := readConfined(t, all, Options{Command: []string{"./billing"}, ComposeFiles: strings.Fields(c.flags)})
			if got := p.variables["V"]; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			wantSentence(t, p.Unread, c.unread)
		})
	}
}

func TestNameThatAShellDrops(t *testing.T) {
	files := map[string]string{"compose.yaml": `services: {app: {build: ., environment: ["Kafka:GroupId=billing"]}}`}
	p := readConfined(t, files, Options{Command: []string{"./billing", "a, b"}})
	p.Learn(nil)
	wantSentence(t, []string{p.Scenario()}, `command: ["./billing", "a, b"]`)
}

func TestComposeService(t *testing.T) {
	files := map[string]string{"compose.yaml": servers + `
  api: {build: ., command: python main.py, environment: [IS=api]}
  jobs: {build: ., command: python -m shop.worker, environment: [IS=jobs]}
  mail: {build: services/sender, environment: [IS=mail]}`}
	for _, c := range []struct{ command, flag, want, unread string }{
		{command: "python3 -m shop.worker", want: "jobs"},
		{command: "python services/sender/main.py", want: "mail"},
		{command: "bin/api", want: "api"},
		{command: "./billing", unread: "api or jobs. Choose one:\nrm fencepost.yaml && fencepost init --compose-service NAME -- ./billing"},
		{command: "./billing", flag: "mail", want: "mail"},
	} {
		p := readConfined(t, files, Options{Command: strings.Fields(c.command), ComposeService: c.flag})
		if got := p.variables["IS"]; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		wantSentence(t, p.Unread, c.unread)
	}
	if _, err := Read(t.Context(), Options{Command: []string{"./billing"}, ComposeService: "other"}); !strings.Contains(fmt.Sprint(err), "want api, cache") {
		t.Errorf("got %v", err)
	}
}

func TestComposeServerIsDown(t *testing.T) {
	files := map[string]string{"compose.yaml": servers, ".env": "DB=postgres://app@db/shop\nQUEUE=kafka:9092\nDB_OUTSIDE=" + servertest.FreePort(t)}
	p, err := Describe(t.Context(), readConfined(t, files, Options{Command: []string{"./billing"}}), nil)
	if err != nil || p.ownBroker() != "127.0.0.1:29092" {
		t.Fatalf("got %v, and the broker %s", err, p.ownBroker())
	}
	wantSentence(t, p.Obstacles, "docker compose up -d --wait postgres\n")
}

func TestUnreadFiles(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"cp .env.example .env":               {".env.example": ""},
		"cp app.env.sample app.env":          {"app.env.sample": "", "compose.yaml": "services: {app: {build: ., env_file: app.env}}"},
		"--compose-file deploy/compose.yaml": {"deploy/compose.yaml": servers},
		"run docker compose config":          {"compose.yaml": "services: {app: {environment: ['A=s3cret${']}}"},
		"":                                   {".env.example": "", ".env": ""},
	} {
		p := readConfined(t, files, Options{Command: []string{"./billing"}})
		p.suggestFiles()
		wantSentence(t, p.Unread, want)
		if slices.ContainsFunc(p.Unread, func(s string) bool { return strings.Contains(s, "s3cret") }) {
			t.Errorf("the password is in %q", p.Unread)
		}
	}
}
