//go:build unix

package sweep_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

var (
	withKeyInBody = application{"api-rpc", "rpc-with-key.http"}
	keyInBody     = []string{"--requests-key", "params.request_id"}
)

func TestApplicationWithKeyInBody(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithKeyInBody(t, postgres.Get(t))
}

func testApplicationWithKeyInBody(t *testing.T, server sqlServer) {
	afterCommit := []string{"--only", "DATABASE_URL/after/kill/POST-rpc.insert-orders"}
	t.Run("a retry", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, slices.Concat(afterCommit, keyInBody), withKeyInBody.args(t, server, "key-in-memory"))
		wantFinding(t, r, problem{outcome: cell.Duplicated, mistake: cause.WeakKey, sink: "orders", data: data{"200"}})
	})
	t.Run("twice", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		r := sweepCommand(t, nil, append([]string{"--only", "twice"}, keyInBody...), withKeyInBody.args(t, server, "checks-first"))
		wantFinding(t, r, problem{outcome: cell.Duplicated, mistake: cause.WeakKey})
	})
	t.Run("without the flag", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		r := sweepCommand(t, nil, afterCommit, withKeyInBody.args(t, server, "key-in-memory"))
		suggests := func(u trial.Untried) bool { return strings.Contains(u.Flag, strings.Join(keyInBody, " ")) }
		if !r.Passed() || !slices.ContainsFunc(r.NotTried, suggests) {
			t.Errorf("%d cells break, and not tried are %v", r.Broken, r.NotTried)
		}
	})
}

// TestRightApplicationWithKeyInBody runs five whole sweeps.
func TestRightApplicationWithKeyInBody(t *testing.T) {
	tier.Need(t, tier.Weekly)
	testRightApplicationWithKeyInBody(t, postgres.Get(t))
}

func testRightApplicationWithKeyInBody(t *testing.T, server sqlServer) {
	for range repeats(server, 5) {
		wantExactlyOnce(t, sweepCommand(t, nil, keyInBody, withKeyInBody.args(t, server, "")))
	}
}

var withOperations = application{"api-rpc", "rpc.http"}

// TestApplicationWithOperations has a bug in the second operation at a path. The pattern has no number of an operation.
func TestApplicationWithOperations(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithOperations(t, postgres.Get(t))
}

func testApplicationWithOperations(t *testing.T, server sqlServer) {
	r := sweepCommand(t, nil, []string{"--only", "DATABASE_URL/after/kill/POST-rpc.insert-orders", "--only", "DATABASE_URL/after/kill/POST-rpc.update-orders"}, withOperations.args(t, server, "pays-in-parts"))
	wantFinding(t, r, problem{outcome: cell.HalfDone, mistake: cause.LacksTransaction, sink: "ledger", name: "POST /rpc (line 24)", data: data{"orders"}})
	var got []string
	for _, c := range r.Cells {
		got = append(got, fmt.Sprint(c.Position, " ", c.Request, " ", c.Outcome))
	}
	if want := []string{"POST-rpc.insert-orders POST /rpc (line 12) exactly once", "POST-rpc@2.update-orders POST /rpc (line 24) half done"}; !slices.Equal(got, want) {
		t.Errorf("the cells are %q, want %q", got, want)
	}
}

// TestRightApplicationWithOperations runs five whole sweeps.
func TestRightApplicationWithOperations(t *testing.T) {
	tier.Need(t, tier.Weekly)
	testRightApplicationWithOperations(t, postgres.Get(t))
}

func testRightApplicationWithOperations(t *testing.T, server sqlServer) {
	for range repeats(server, 5) {
		r := sweepCommand(t, nil, nil, withOperations.args(t, server, ""))
		if wantExactlyOnce(t, r); len(r.WithoutFaults) != 2 {
			t.Errorf("want two operations: %q", r.WithoutFaults)
		}
	}
}

// TestApplicationWithJetBrainsFile has a file for a staging server, and a program that prints what is in the private file.
func TestApplicationWithJetBrainsFile(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const user, password = "ada-of-private", "pw-of-flag"
	dir := t.TempDir()
	for name, content := range map[string]string{
		"http-client.env.json":         `{"dev": {"host": "dev.invalid", "cents": 1250}, "staging": {"host": "staging.invalid"}}`,
		"http-client.private.env.json": `{"dev": {"user": "` + user + `"}}`,
		"shop.http": `POST http://{{host}}/login

{"user": "{{user}}", "pin": "{{userPassword}}"}

> {% client.global.set("session", response.body.token) %}

###
POST http://{{host}}/orders

{"ref": "{{user}}", "cents": {{cents}} }

> {%
  client.test("created", () => { client.global.set("order", response.body.id) })
%}

<> 2026-01-01T120000.201.json

###
POST http://{{host}}/orders/{{order}}/pay
Authorization: Bearer {{session}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	code, r, texts := sweepWithReports(t, []string{"SHOWN=" + user + " " + password},
		"--requests", filepath.Join(dir, "shop.http"), "--requests-env", "dev", "--requests-var", "host=127.0.0.1:{port:web}", "--requests-var", "userPassword="+password,
		"--env", "PORT={port:web}", "--dependency", "DATABASE_URL="+postgres.Get(t).NewDatabase(t, readFile(t, "../service/api.sql")),
		"--only", "produce/before/kill/POST-orders-id-pay", "--", "sh", "-c", `echo "shown: $SHOWN"; exec `+strings.Join(service(t, "api", "commits-first")[1:], " "))
	wantFinding(t, r, problem{outcome: cell.HalfDone, name: "POST /orders/{id}/pay (line 19)"})
	if code != 1 || !strings.Contains(texts["r.json"], "shown: *** ***") || !strings.Contains(r.Findings[0].Repeat, "--requests-env dev --requests-var 'host=127.0.0.1:{port:web}'") {
		t.Errorf("exit code %d, and the report %s", code, texts["r.json"])
	}
	for where, text := range texts {
		if strings.Contains(text, user) || strings.Contains(text, password) || strings.Contains(text, "s3cret") {
			t.Errorf("%s has a secret", where)
		}
	}
}
