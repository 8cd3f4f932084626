package docs_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/manual"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// maxAgentsPage is the limit in bytes of agents.md, which an agent reads whole before it starts.
const maxAgentsPage = 8000

func TestAgentsPageSize(t *testing.T) {
	printed, err := manual.Manual{Files: os.DirFS("../..")}.Read("agents")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"agents.md": readText(t, manualDir+"agents.md"), "fencepost docs agents": printed} {
		if len(text) > maxAgentsPage {
			t.Errorf("%s has %d bytes, want at most %d", name, len(text), maxAgentsPage)
		}
	}
}

// standInJava runs a program of integration/service in place of each jar of the page. Its API commits, and then sends.
const standInJava = `#!/bin/sh
export DATABASE_URL="${SPRING_DATASOURCE_URL#jdbc:}" PORT="$SERVER_PORT"
mkdir "$FENCEPOST_DIR/started-$FENCEPOST_PROCESS" 2>/dev/null || echo "warning: the last shutdown was not clean"
[ -z "$UNNAMED" ] || curl --silent "$UNNAMED"
case $2 in
  */api.jar) exec ./service api-alone "$FENCEPOST_DIR" commits-first ;;
  */worker.jar) exec ./service api-worker ;;
esac
exit 2
`

// TestAgentsPage runs the commands of agents.md with its scenario and its requests, and looks for its fields in the reports.
func TestAgentsPage(t *testing.T) {
	t.Parallel()
	text := readText(t, manualDir+"agents.md")
	s, commands := setUpAgentsPage(t, readPage("agents.md", text))
	if len(commands) != 2 {
		t.Fatalf("got the commands %q, want one that lists and one that sweeps", commands)
	}
	list, sweep := commands[0], commands[1]

	output, code := s.bash(t, list)
	want := "...\n  compared   ...\n...\n...- without faults: ...\n...\n  worker:offset_commit/...\n...\n  api:produce/before/kill/POST-orders-id-pay ...\n...\n"
	if diff := mismatch(want, output); diff != "" || code != 0 {
		t.Fatalf("$ %s\ngot exit code %d (-want +got):\n%s", list, code, diff)
	}

	unnamed, err := url.Parse(servertest.StartPostgres(t).NewDatabase(t, "select 1"))
	if err != nil {
		t.Fatal(err)
	}
	var reports []any
	for _, run := range []struct {
		flags string
		code  int
	}{
		{"--only api:produce/before/kill/POST-orders", 1},
		{"--only api:produce/after/disconnect/POST-orders --topic unused", 0},
		{"--only api:produce/before/kill/POST-orders --env UNNAMED=" + unnamed.Host, 3}, // that database might have prevented the loss
		{"--process api=false", 2},
	} {
		output, code := s.bash(t, "rm -f report.json; "+sweep+" "+run.flags)
		if code != run.code {
			t.Fatalf("$ %s %s\ngot exit code %d, want %d:\n%s", sweep, run.flags, code, run.code, output)
		}
		var report any
		if err := json.Unmarshal([]byte(readText(t, filepath.Join(s.dir, "report.json"))), &report); err != nil {
			t.Fatal(err)
		}
		reports = append(reports, report)
	}
	for _, field := range reportFields(t, text) {
		if !hasField(reports, strings.Split(strings.ReplaceAll(field, "[]", ""), ".")) {
			t.Errorf("no report has the field %s", field)
		}
	}
}

// setUpAgentsPage writes the files of the page, with the URL of a new database, and returns its commands.
func setUpAgentsPage(t *testing.T, p page) (s *transcript, commands []string) {
	t.Helper()
	s = newTranscript(t)
	database, err := url.Parse(servertest.StartPostgres(t).NewDatabase(t, readText(t, "../service/api.sql")))
	if err != nil {
		t.Fatal(err)
	}
	password, _ := database.User.Password()
	address := fmt.Sprintf("%s%s?user=%s&password=%s", database.Host, database.Path, database.User.Username(), password)
	for _, b := range p.blocks {
		name, isFile := b.marker("file")
		if isFile {
			s.write(t, name, strings.ReplaceAll(b.text(), "127.0.0.1:5432/shop?user=shop&password=secret", address))
		}
		if b.kind == "sh" {
			commands = append(commands, b.lines...)
		}
	}
	if !strings.Contains(s.files["fencepost.yaml"], address) {
		t.Fatal("the scenario has another database than the test replaces")
	}
	if err := fixture.DependOn("../service"); err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command("go", "build", "-o", filepath.Join(s.dir, "service"), "../service").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	if err := os.WriteFile(filepath.Join(s.dir, "java"), []byte(standInJava), 0o755); err != nil {
		t.Fatal(err)
	}
	for i := range commands {
		commands[i] = `PATH=$PWD:$PATH ` + commands[i]
	}
	return s, commands
}

// reportFields returns the fields in the first column of the table about the JSON report.
func reportFields(t *testing.T, text string) (fields []string) {
	t.Helper()
	_, section, _ := strings.Cut(text, "Read the JSON report\n")
	for _, column := range regexp.MustCompile("(?m)^\\| `[^|]+").FindAllString(section, -1) {
		for _, match := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(column, -1) {
			fields = append(fields, match[1])
		}
	}
	if len(fields) == 0 {
		t.Fatal("agents.md has no table of the report's fields")
	}
	return fields
}

// hasField reports whether an object of the list has a field. All names of the path but the last are lists or objects.
func hasField(list []any, path []string) bool {
	return slices.ContainsFunc(list, func(item any) bool {
		object, _ := item.(map[string]any)
		value, found := object[path[0]]
		if len(path) == 1 {
			return found
		}
		inner, isList := value.([]any)
		if !isList {
			inner = []any{value}
		}
		return hasField(inner, path[1:])
	})
}

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
