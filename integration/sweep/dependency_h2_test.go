//go:build unix

package sweep_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDriversH2 sweeps an application with H2 in memory as it is, and with the recipe of docs/databases.md. It needs drivers/install.
func TestDriversH2(t *testing.T) {
	tier.Need(t, tier.Weekly)
	pg := servertest.StartPostgres(t)
	java := []string{"JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
	wrong := append([]string{"WRONG=true"}, java...)

	t.Run("the wrong one passes on H2", func(t *testing.T) {
		command := []string{"--", "java", "-jar", onlyFile(t, shopJar), "--server.port={port:web}"}
		r := sweepCommand(t, wrong, []string{"--requests", "../drivers/h2/orders.http"}, command)
		hasKill := slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Fault == "kill" && c.Outcome == cell.ExactlyOnce })
		if !r.Passed() || !hasKill || !pointsToH2(r) {
			t.Errorf("%d of %d cells break; a kill has passed: %t; not tried: %v", r.Broken, len(r.Cells), hasKill, r.NotTried)
		}
	})
	t.Run("the wrong one breaks with the recipe", func(t *testing.T) {
		r := sweepH2Recipe(t, pg, wrong, "--only", "SPRING_DATASOURCE_URL/after/kill/POST-orders")
		wantFinding(t, r, problem{outcome: cell.WrongValue, sink: "accounts", direction: tooLow, data: data{"202", "balance", "100000", "100300", "COMMIT"}})
	})
	t.Run("the right one passes with the recipe", func(t *testing.T) {
		r := sweepH2Recipe(t, pg, java)
		wantPass(t, r, map[cell.Outcome][]string{cell.Blocked: {cell.Garbage}}) // its error handler retries for ever
		if pointsToH2(r) {
			t.Errorf("the report points to the recipe: %v", r.NotTried)
		}
	})
	wantNoCopies(t, pg)
}

const shopJar = "../../.cache/drivers/h2/target/shop.jar"

var h2Recipe = regexp.MustCompile("(?s)\n## H2\n.*?```sh\n(.*?)```")

// sweepH2Recipe runs the commands of the manual on an empty database. It replaces only the address, and adds flags to the sweep.
func sweepH2Recipe(t *testing.T, pg *servertest.Postgres, env []string, flags ...string) (r result.Result) {
	t.Helper()
	const address = "jdbc:postgresql://localhost/shop?user=shop&password=secret"
	recipe := h2Recipe.FindStringSubmatch(readFile(t, "../../docs/databases.md"))
	if recipe == nil || !strings.Contains(recipe[1], address) {
		t.Fatalf("docs/databases.md has no commands with %s under H2", address)
	}
	dir := t.TempDir()
	for name, pattern := range map[string]string{
		"shop.jar": shopJar, "postgresql.jar": "../../.cache/drivers/spring/jars/postgresql-*.jar", "orders.http": "../drivers/h2/orders.http",
	} {
		if err := os.Symlink(onlyFile(t, pattern), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	const prelude = `set -ef; cd "$1"; binary=$2 flags=$3
		fencepost() { shift; "$binary" sweep --output json $flags "$@" >report.json; }
	`
	database := servertest.JDBC("postgresql", pg.NewDatabase(t, "")) + "&sslmode=disable" // Java rejects the server's certificate, which has no issuer
	script := prelude + strings.ReplaceAll(recipe[1], address, database)
	p := commandtest.Start(t, env, "", "sh", "-c", script, "sh", dir, commandtest.Path(t), strings.Join(flags, " "))
	<-p.Ended
	r = readReport(t, readFile(t, filepath.Join(dir, "report.json")), p.Wait(t))
	return r
}

func pointsToH2(r result.Result) bool {
	return hasUntried(r, "fencepost docs databases#h2")
}

// onlyFile returns the absolute path of the one file that matches a pattern.
func onlyFile(t *testing.T, pattern string) string {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	if len(paths) != 1 {
		t.Fatalf("%d files match %s: run integration/drivers/install", len(paths), pattern)
	}
	path, err := filepath.Abs(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	return path
}
