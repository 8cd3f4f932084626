package sweep_test

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func TestConfineInit(t *testing.T) {
	program := service(t, "", "")[1]
	t.Parallel()
	t.Run("a stub and other hosts", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		dir := projectWith(t, "PAY=http://"+address+"\nREPORTS=postgres://app:s3cret@db.invalid/billing\nMONGO_HOST=localhost")
		output, _ := inProject(t, dir, "init", "--may-connect", address, "--", "bash", "-c", call+" && exec "+program+" relay {dir}")
		wantMatches(t, output, `may-connect:\n +- `+address, `# +- REPORTS=`, `cannot reach these servers.*\n.*db.invalid.*\n.*MongoDB`, "the program reads this topic")
		if err := os.Rename(ordersFile(t), filepath.Join(dir, "orders.jsonl")); err != nil {
			t.Fatal(err)
		}
		if code, r := sweepInFolder(t, dir, "--list"); code != 0 || warnsOfRealData(r) {
			t.Errorf("exit code %d, with the notes %v", code, r.Notes)
		}
	})
	t.Run("a stub and a broker in the code", func(t *testing.T) {
		t.Parallel()
		address, call, _ := startStub(t)
		broker := freeAddress(t)
		script := commandtest.WriteFile(t, "start", call+" && KAFKA_BOOTSTRAP_SERVERS="+broker+" exec "+program+` relay "$FENCEPOST_DIR"`)
		output, _ := inProject(t, projectWith(t, ""), "init", "--", "bash", script)
		wantMatches(t, output, `# +- `+address, refused+address)
		output, _ = inProject(t, projectWith(t, "BROKERS="+broker), "init", "--may-connect", address, "--", "bash", script)
		wantMatches(t, output, `\n +listen: `+broker, "the program reads this topic")
	})
	t.Run("a config file", func(t *testing.T) {
		t.Parallel()
		dir := filepath.Dir(commandtest.WriteFile(t, "app.conf", "export KAFKA_BOOTSTRAP_SERVERS=localhost:9094"))
		script := commandtest.WriteFile(t, "start", `. "$1" && exec `+program+` relay "$FENCEPOST_DIR"`)
		output, _ := inProject(t, dir, "init", "--", "sh", script, "./app.conf")
		wantMatches(t, output, `template:\n +- fencepost.app.conf`, `\nREADY: .* only the servers of its run.\n$`)
	})
	t.Run("unix sockets with any name", func(t *testing.T) {
		t.Parallel()
		dir := confinedFolder(t) // the path of a socket has to be short
		original := servertest.Redis(t, "--unixsocket", filepath.Join(dir, "cache.sock"))
		l, err := net.Listen("unix", filepath.Join(dir, "log.sock"))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go http.Serve(l, http.NotFoundHandler()) // it ends with the test
		output, _ := inProject(t, dir, "init", "--", "sh", "-c", "redis-cli -s log.sock ping; redis-cli -s cache.sock -a '"+servertest.Password+"' incr starts")
		wantMatches(t, output, refused+`/\S+/cache.sock, probably Redis`, refused+`/\S+/log.sock, .*--may-connect /`)
		if strings.Contains(output, "Protocol error") {
			t.Errorf("the program has reached the HTTP server:\n%s", output)
		}
		wantChanged(t, original, false)
	})
	t.Run("a local server in a setting", func(t *testing.T) {
		t.Parallel()
		address, call, calls := startStub(t)
		dir := projectWith(t, "QDRANT_URL=http://"+address)
		output, _ := inProject(t, dir, "init", "--", "bash", "-c", call)
		wantMatches(t, output, `# +- `+address, "remove the # before may-connect")
		if calls.Load() != 0 {
			t.Errorf("the server got %d calls", calls.Load())
		}
	})
	t.Run("setuid", func(t *testing.T) {
		t.Parallel()
		sudo := commandtest.WriteFile(t, "sudo", "#!/bin/sh\ntouch started")
		if err := os.Chmod(sudo, os.ModeSetuid|0o700); err != nil {
			t.Fatal(err)
		}
		for command, starts := range map[string]bool{"init": false, "init --confine=false": true} {
			dir := projectWith(t, "")
			output, _ := inProject(t, dir, append(strings.Fields(command), "--may-write", ".", "--", "sh", "-c", "true && "+sudo)...)
			if _, err := os.Stat(filepath.Join(dir, "started")); (err == nil) != starts || !starts && !strings.Contains(output, "--confine=false") {
				t.Errorf("%s: got %v:\n%s", command, err, output)
			}
			if starts {
				wantMatches(t, output, `\n +confine: false .*setuid`)
			}
		}
	})
	t.Run("a free address of Kafka", func(t *testing.T) {
		t.Parallel()
		output, _ := inProject(t, projectWith(t, ""), "init", "--", "sh", "-c", "p=19094; export KAFKA_BOOTSTRAP_SERVERS=localhost:$p; exec "+program+" relay {dir}")
		wantMatches(t, output, `\n +listen: 127.0.0.1:19094 `, "the program reads this topic")
	})
}
