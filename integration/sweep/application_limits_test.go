//go:build unix

package sweep_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// talkative returns the flags and the command of an application that logs its credentials. Its first request is a login.
func talkative(t *testing.T, bug string, requests ...string) []string {
	const login = "# @name login\nPOST {{api}}/login?key=s3cret0InQuery&sig=s3cret0Signature\nContent-Type: application/x-www-form-urlencoded\n\n" +
		"user[name]=ada&user[password]=s3cret-one&password_confirmation=s3cret-two\n"
	content := "@api = http://127.0.0.1:{port:web}\n" + strings.Join(append([]string{login}, requests...), "\n###\n")
	return append([]string{"--requests", commandtest.WriteFile(t, "a.http", content), "--env", "PORT={port:web}"}, service(t, "api-talkative", bug)...)
}

const orderAfterLogin = "POST {{api}}/orders\nAuthorization: Bearer {{login.response.body.$.entry}}\n\n" + oneOrder

func wantNoSecret(t *testing.T, texts map[string]string) {
	t.Helper()
	for where, text := range texts {
		if strings.Contains(text, "s3cret") {
			t.Errorf("%s has a secret:\n%s", where, text)
		}
	}
	if !strings.Contains(texts["r.json"], "map[entry:*** greeting:welcome renewal:***]") {
		t.Errorf("the report lacks the log: %s", texts["r.json"])
	}
}

// TestApplicationWithEndlessResponse ends before any request has sent the token of the login.
func TestApplicationWithEndlessResponse(t *testing.T) {
	t.Parallel()
	code, r, texts := sweepWithReports(t, nil, talkative(t, "", "POST {{api}}/endless?first", "POST {{api}}/endless?second", orderAfterLogin)...)
	const want = "POST /endless (line 9) got no whole response: status 200 came, but the response has more than 16 MiB"
	if code != 2 || !strings.Contains(r.Error, want) || !strings.Contains(r.Error, "endless first") || strings.Contains(r.Error, "endless second") {
		t.Errorf("exit code %d: %s", code, r.Error)
	}
	wantNoSecret(t, texts)
}

func TestApplicationSecrets(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := []string{"--only", "produce/before/kill", "--setup", ": login ada s3cret-one", "--teardown", `: curl -H "Authorization: Bearer s3cret-admin"`}
	code, r, texts := sweepWithReports(t, nil, append(flags, talkative(t, "buffers", orderAfterLogin)...)...)
	if code != 1 || len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Repeat, "login ada ***") {
		t.Errorf("exit code %d with %+v", code, r.Findings)
	}
	wantNoSecret(t, texts)
}

func TestApplicationWithoutCells(t *testing.T) {
	t.Parallel()
	flags := []string{"--list", "--env", "NOTES={dir}/notes", "--effects", "touch {dir}/notes; cat {dir}/notes"}
	code, r, _ := sweepWithReports(t, nil, append(flags, talkative(t, "", "POST {{api}}/notes")...)...)
	if code != 3 || r.Question == nil || !slices.Equal(r.Question.Values, []string{"no-cell"}) {
		t.Errorf("exit code %d, with the error %q and the question %v", code, r.Error, r.Question)
	}
	wantNote(t, r, note.NoCell, "--dependency")
}

// TestApplicationMemory sends 100 requests that each add a row to a table of 100,000, with 4 GB of address space.
func TestApplicationMemory(t *testing.T) {
	tier.Need(t, tier.Weekly)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux enforces ulimit -v")
	}
	var requests []string
	for i := range 100 {
		requests = append(requests, fmt.Sprintf("POST http://127.0.0.1:{port:web}/orders\n\n{\"ref\": \"o-%d\", \"cents\": 5}\n", i))
	}
	schema := readFile(t, "../service/api.sql") + "INSERT INTO orders (ref, cents) SELECT 'old-' || i, i FROM generate_series(1, 100000) i"
	p := commandtest.Start(t, nil, "", "sh", slices.Concat([]string{
		"-c", `ulimit -v 4000000 && exec "$@"`, "sh", commandtest.Path(t), "sweep", "--list", "--requests", commandtest.WriteFile(t, "a.http", strings.Join(requests, "###\n")),
		"--env", "PORT={port:web}", "--dependency", "DATABASE_URL=" + postgres.Get(t).NewDatabase(t, schema),
	}, service(t, "api", ""))...)
	<-p.Ended // on a busy machine it takes longer than wait allows
	if code := p.Wait(t); code != 0 || !strings.Contains(p.Stdout.String(), "DATABASE_URL/after/kill/POST-orders.insert-orders") {
		t.Errorf("exit code %d", code)
	}
}
