//go:build unix

package sweep_test

import (
	"path"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestMySQLOriginal has the ways in which a whole sweep could harm the user's server.
func TestMySQLOriginal(t *testing.T) {
	t.Parallel()
	my := servertest.StartMySQL(t)
	sweep := []string{"sweep"}
	// The second pool has another user, so the sweep does not replace its URL.
	reporting := func(database string) []string {
		return []string{unconfined, "--env", "REPORTING_URL=" + strings.Replace(database, servertest.User, servertest.Admin, 1)}
	}
	needsLinux := func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only Linux shows the connections of a program")
		}
	}
	t.Run("a pool that writes past the proxy", func(t *testing.T) {
		needsLinux(t)
		database := newBilling(t, my)
		wantStop(t, database, sweep, oneCell(t, database), reporting(database), service(t, "sql-pools", ""))
	})
	t.Run("a pool that reads past the proxy", func(t *testing.T) {
		tier.Need(t, tier.Weekly)
		needsLinux(t)
		database := newBilling(t, my)
		wantBypassNote(t, sweepCommand(t, nil, oneCell(t, database, reporting(database)...), service(t, "sql-pools", "reads")), connects)
		wantRows(t, database, "0")
	})
	t.Run("a write in a session that is too short to be seen", func(t *testing.T) {
		tier.Need(t, tier.Weekly)
		database := newBilling(t, my)
		write := `mariadb --no-defaults -S "$SOCKET" -u admin -p"$PASSWORD" -e "INSERT INTO $DATABASE.inbox (order_id) VALUES ('{run}')"`
		env := []string{"SOCKET=" + my.Socket, "PASSWORD=" + servertest.Password, "DATABASE=" + path.Base(database)}
		r := sweepCommand(t, env, oneCell(t, database, unconfined, "--setup", write), service(t, "sql-inbox", ""))
		wantBypassNote(t, r, "inbox")
	})
	t.Run("a login that only the program has", func(t *testing.T) {
		database := newBilling(t, my)
		name := path.Base(database)
		flags := []string{
			"--input", "orders=" + ordersFile(t), "--list", "--forbid", "bypass", "--dependency", "DB=mysql://127.0.0.1:" + my.Port + "/" + name,
			"--env", "DATABASE_URL=" + strings.Replace(my.URL(servertest.Admin, name), ":"+my.Port, ":{DB.port}", 1),
		}
		p := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat(sweep, flags, service(t, "sql-inbox", ""))...)
		<-p.Ended
		if code := p.Wait(t); code != 2 || !strings.Contains(p.Stderr.String(), "the URL names no user") {
			t.Errorf("exit code %d, want 2 and the missing user", code)
		}
		wantRows(t, database, "0")
	})
	t.Run("Ctrl-C", func(t *testing.T) {
		database := newBilling(t, my)
		p := commandtest.Start(t, nil, "", commandtest.Path(t), slices.Concat(sweep, oneCell(t, database)[:4], service(t, "sql-inbox", ""))...)
		p.Find(t, &p.Stderr, anyCell)
		if len(my.Copies(t)) == 0 {
			t.Error("the sweep has no copy")
		}
		p.Signal(t, syscall.SIGINT)
		wantRows(t, database, "0")
	})
	wantNoCopies(t, my)
}
