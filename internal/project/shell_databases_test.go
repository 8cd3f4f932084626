package project

import (
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// TestDatabasesOfTheShell has three databases on one server in the shell. The program connects to the port in at most one variable.
func TestDatabasesOfTheShell(t *testing.T) {
	const server = "postgres://app@localhost:5432/"
	type files = map[string]string
	for name, c := range map[string]struct {
		files      files
		argument   string
		uses, want string // want has the databases that any start has copied
	}{
		"none is used":              {},
		"the program tries a URL":   {uses: "SHOP_URL", want: "shop"},
		"it tries the other":        {uses: "PROD_SHOP_URL", want: "prod"},
		"it tries a host and port":  {uses: "PGPORT", want: "parts"},
		"the project has its own":   {files: files{".env": "DB=" + server + "dev"}, want: "dev"},
		".env has the variable":     {files: files{".env": "SHOP_URL="}, want: "shop"},
		"the command has it":        {argument: "$SHOP_URL", want: "shop"},
		"Python reads it":           {files: files{"app.py": `os.environ.get("SHOP_URL")`}, want: "shop"},
		"Node reads it":             {files: files{"src/db.js": "new Pool({connectionString: process.env.SHOP_URL})"}, want: "shop"},
		"Spring reads it":           {files: files{"application.properties": "shop.url=${SHOP_URL}"}, want: "shop"},
		"other files only name one": {files: files{"backup.sh": `pg_dump "${PROD_SHOP_URL}"`, ".envrc": "export PROD_SHOP_URL=$(vault)", "init.log": "PGHOST in the environment"}},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Command: []string{"sh", "-c", "./billing " + c.argument}, Confines: true}
			readConfined(t, c.files, o)
			for name, value := range map[string]string{"SHOP_URL": server + "shop", "PROD_SHOP_URL": server + "prod", "PGHOST": "localhost", "PGDATABASE": "parts"} {
				t.Setenv(name, value)
			}
			p, err := Read(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			var copied []string
			p, err = Describe(t.Context(), p, func(program spec.Program, _ []string) (*sweep.Start, error) {
				if err := program.Resolve(); err != nil {
					return nil, err
				}
				for _, dependency := range program.Dependencies {
					copied = append(copied, dependency[strings.LastIndex(dependency, "/")+1:])
				}
				m := regexp.MustCompile(`(?m)^` + c.uses + `=(?:.*:)?(\d+)`).FindStringSubmatch(strings.Join(program.Env, "\n"))
				if m == nil {
					return &sweep.Start{HasConnected: true, Reads: []string{"orders"}}, nil
				}
				return &sweep.Start{HasExited: true, Refused: []confine.Refusal{{To: process.Destination{Address: netip.MustParseAddrPort("127.0.0.1:" + m[1])}}}}, nil
			})
			if got := strings.Join(copied, " "); err != nil || got != c.want || p.Obstacles != nil {
				t.Fatalf("copied %q, want %q; got %v and %q", got, c.want, err, p.Obstacles)
			}
			if c.want != "prod" {
				wantSentence(t, p.Refused, "PROD_SHOP_URL in the environment names a database, but nothing shows")
			}
		})
	}
}

func TestNameOfTheShell(t *testing.T) {
	p, err := read(t, map[string]string{".env": "POSTGRES_HOST=localhost", "environment": "PROD_DB_NAME=prod"}, "")
	if err != nil || p.Program.Dependencies != nil {
		t.Errorf("got %+v and %v", p, err)
	}
}
