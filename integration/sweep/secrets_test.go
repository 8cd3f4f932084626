//go:build unix

package sweep_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// sweepWithReports runs a sweep, and returns its exit code, its result, and all that it has written, by name.
func sweepWithReports(t *testing.T, env []string, args ...string) (code int, r result.Result, texts map[string]string) {
	t.Helper()
	dir, names, flags := t.TempDir(), []string{"r.txt", "r.json", "r.xml", "r.html"}, []string{"sweep"}
	for _, name := range names {
		flags = append(flags, "--report", filepath.Join(dir, name))
	}
	p := commandtest.Start(t, env, "", commandtest.Path(t), append(flags, args...)...)
	code = p.Wait(t)
	texts = map[string]string{"standard output": p.Stdout.String(), "standard error": p.Stderr.String()}
	for _, name := range names {
		texts[name] = readFile(t, filepath.Join(dir, name))
	}
	if err := json.Unmarshal([]byte(texts["r.json"]), &r); err != nil {
		t.Fatal(err)
	}
	return code, r, texts
}

// TestSecrets has a service that prints its settings.
func TestSecrets(t *testing.T) {
	t.Parallel()
	api := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(api.Close)
	const password, token, hook = "tiger-lily", "tok-4711-0815", "Xq7wHookToken9"
	const key, chatKey = "9fK2mQ7x" + "Lp41ZrT8wJ5v", "Vb6nR3yH" + "c8Gd2Wq0Ms7k" // only their shape gives them away
	const print = `echo "settings: $PGPASSWORD, $API_TOKEN, $PAYMENTS_URL, region $REGION, $GH_PAT, $CHAT"; `
	flags := []string{
		"--input", "orders=" + ordersFile(t), "--env", "API_TOKEN=" + token, "--env", "REGION=north", "--env", "CHAT=https://chat.invalid/" + chatKey,
		"--dependency", "PAYMENTS_URL=" + api.URL + "/hooks/" + hook, "--calls", "POST /charges", "--only", "PAYMENTS_URL/after/kill", "--", "sh", "-c",
	}
	for name, c := range map[string]struct {
		line string
		code int
	}{
		"a cell breaks":           {print + "exec " + service(t, "", "")[1] + " payments {dir} no-key", 1},
		"it fails without faults": {print + "exit 3", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, _, texts := sweepWithReports(t, []string{"PGPASSWORD=" + password, "GH_PAT=" + key}, append(slices.Clone(flags), c.line)...)
			if code != c.code || !strings.Contains(texts["r.json"], "settings: ***, ***, http://") || !strings.Contains(texts["r.json"], "/hooks/***, region north") {
				t.Errorf("exit code %d, and the report %s", code, texts["r.json"])
			}
			for where, text := range texts {
				for _, secret := range []string{password, token, hook, key, chatKey} {
					if strings.Contains(text, secret) {
						t.Errorf("%s has %s", where, secret)
					}
				}
			}
		})
	}
}

// TestSecretsOfTheShell has variables whose values are the names of a topic, a group and a file. The sweep learns the first two only from a run.
func TestSecretsOfTheShell(t *testing.T) {
	t.Parallel()
	const key, token, password = "made-up-7Qx41", "tok_4711_0815", "tiger-lily"
	const line = `echo "settings: $PAYMENTS_API_KEY" && true mysql -p` + password + ` https://` + token + `@localhost && exec `
	env := []string{"PAYMENTS_API_KEY=" + key, "FOO_TOKEN=1", "DB_PASSWORD=invoices", "APP_SECRET=billing", "FILE_TOKEN=orders"}
	program := service(t, "", "")[1]
	code, r, texts := sweepWithReports(t, env, "--input", "orders="+ordersFile(t), "--only", "offset_commit/before/kill/first", "--", "sh", "-c", line+program+" relay {dir}")
	if code != 1 || len(r.Findings) == 0 || !strings.Contains(texts["r.json"], "settings: ***") {
		t.Fatalf("exit code %d, and the report %s", code, texts["r.json"])
	}
	for where, text := range texts {
		for _, secret := range []string{key, token, password} {
			if strings.Contains(text, secret) {
				t.Errorf("%s has %s", where, secret)
			}
		}
		rest := strings.NewReplacer("settings: ***", "", "-p***", "", "//***@", "").Replace(text)
		if at := strings.Index(rest, "***"); at >= 0 {
			t.Errorf("%s hides what follows %q", where, rest[max(0, at-80):at])
		}
	}
}

// The producer has its key from a file that the sweep does not read. Each run gives the record another id, which the broker rejects.
func TestKeyOfAConfigFile(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	const key, idStart = "Zq7Xv2Lp" + "9Rk4Wm8Jt3Hc6Bn5", "evt_1NirD82eZvKYlo2CIv"
	alert := `echo "cannot send $id, nor alert https://hooks.example.com/services/$(cat ` + commandtest.WriteFile(t, "hook", key) + `)"`
	send := `id=` + idStart + `$$; echo $id | ` + commandtest.Kcat(t) + ` -P -X enable.idempotence=true -t orders -b "$KAFKA_BOOTSTRAP_SERVERS"`
	script := func(line string) []string { return []string{"--", "sh", commandtest.WriteFile(t, "send", line)} }
	for name, c := range map[string]struct {
		args []string
		code int
	}{
		"a cell fails":            {script(send + " || " + alert), 1},
		"it fails without faults": {script(send + "; " + alert + "; exit 3"), 2},
		"--setup fails":           {append([]string{"--setup", alert + "; exit 3"}, script(send)...), 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, _, texts := sweepWithReports(t, nil, append([]string{"--topic", "orders:1", "--only", "produce/before/fatal/first"}, c.args...)...)
			showsID := strings.Contains(texts["r.json"], "cannot send "+idStart)
			if code != c.code || !strings.Contains(texts["r.json"], "/services/***") || showsID == (c.args[0] == "--setup") {
				t.Errorf("exit code %d, and the report %s", code, texts["r.json"])
			}
			for where, text := range texts {
				if strings.Contains(text, key) {
					t.Errorf("%s has the key", where)
				}
			}
		})
	}
}

// The service adds the key of a webhook to the stub's URL, and logs nothing.
func TestKeyInThePathOfACall(t *testing.T) {
	t.Parallel()
	const key = "Zq7Xv2Lp" + "9Rk4Wm8Jt3Hc6Bn5"
	line := `PAYMENTS_URL=$PAYMENTS_URL/hooks/$(cat ` + commandtest.WriteFile(t, "hook", key) + `) exec ` + service(t, "", "")[1] + " payments {dir} no-key"
	code, _, texts := sweepWithReports(t, nil, "--input", "orders="+ordersFile(t), "--dependency", "PAYMENTS_URL=stub", "--calls", "POST /hooks/*/charges",
		"--only", "PAYMENTS_URL/after/kill", "--", "sh", "-c", line)
	if code != 1 || !strings.Contains(texts["r.json"], "POST /hooks/***/charges") {
		t.Errorf("exit code %d, and the report %s", code, texts["r.json"])
	}
	for where, text := range texts {
		if strings.Contains(text, key[:8]) {
			t.Errorf("%s has the key", where)
		}
	}
}

func TestTableIsNoSecret(t *testing.T) {
	t.Parallel()
	url := postgres.Get(t).NewDatabase(t, `CREATE TABLE accounts (customer text PRIMARY KEY, balance bigint);
		INSERT INTO accounts SELECT c, 0 FROM unnest('{ana,bob,cem}'::text[]) c`)
	flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + url, "--only", "DATABASE_URL/after/kill/1"}
	_, r, _ := sweepWithReports(t, []string{"APP_SECRET=accounts"}, append(flags, service(t, "sql-balance", "no-inbox")...)...)
	wantFinding(t, r, problem{outcome: cell.WrongValue, sink: "accounts", data: data{"accounts.balance"}})
}

// TestRepeatWithOrdinaryPassword has a password that is also the scheme, the user and a part of a path.
func TestRepeatWithOrdinaryPassword(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	server := httptest.NewServer(nil) // the service does not call it
	t.Cleanup(server.Close)
	url := "cache://cache:cache@" + server.Listener.Addr().String() + "/cache"
	args := slices.Concat([]string{"--only", "offset_commit/after/kill/first", "--dependency", "CACHE=" + url, "--env", "NAME=cache"},
		flagsOf(t, "ledger"), service(t, "ledger", "commits-first"))
	_, r, _ := sweepWithReports(t, nil, args...)
	if len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Repeat, strings.Replace(url, ":cache@", ":***@", 1)) {
		t.Fatalf("got %+v", r.Findings)
	}
	command := strings.Replace(r.Findings[0].Repeat, "***", "cache", 1)
	if code, r := pasteCommand(t, command); code != 1 || len(r.Cells) != 1 || r.Broken != 1 || strings.Contains(command, "***") {
		t.Errorf("exit code %d of %s", code, command)
	}
}
