//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A sqlServer is a *servertest.Postgres or a *servertest.MySQL.
type sqlServer interface {
	NewDatabase(t testing.TB, sql string) (url string)
	Copies(t testing.TB) []string
}

func isMySQL(server sqlServer) bool {
	_, ok := server.(*servertest.MySQL)
	return ok
}

// skipOnMySQL is for a program without a database, which needs no second sweep.
func skipOnMySQL(t *testing.T, server sqlServer) {
	if isMySQL(server) {
		t.Skip("has no database")
	}
}

// longTier returns the tier of a long variant. On MySQL and MariaDB it only repeats what PostgreSQL has shown.
func longTier(server sqlServer) tier.Tier {
	if isMySQL(server) {
		return tier.Weekly
	}
	return tier.Full
}

// repeats returns how often a test repeats a sweep, to find a verdict that depends on timing. The sweep's timing is the same for each
// kind of database, so MySQL and MariaDB get one sweep each.
func repeats(server sqlServer, onPostgres int) int {
	if isMySQL(server) {
		return 1
	}
	return onPostgres
}

// mysqlSchema translates the files service/*.sql.
var mysqlSchema = strings.NewReplacer("bigserial", "bigint AUTO_INCREMENT", "key text", "`key` varchar(200)", "text", "varchar(200)",
	"timestamptz", "datetime(6)", "now()", "now(6)")

// newDatabase returns the URL of a new database with the tables of some files in service.
func newDatabase(t *testing.T, server sqlServer, files ...string) string {
	t.Helper()
	var schema string
	for _, file := range files {
		schema += readFile(t, "../service/"+file)
	}
	if isMySQL(server) {
		schema = mysqlSchema.Replace(schema)
	}
	return server.NewDatabase(t, schema)
}

// newBilling returns the URL of a new database with the tables of the services.
func newBilling(t *testing.T, server sqlServer) string {
	t.Helper()
	return newDatabase(t, server, "schema.sql")
}

func wantNoCopies(t *testing.T, server sqlServer) {
	t.Helper()
	if left := server.Copies(t); len(left) > 0 {
		t.Errorf("the server still has the databases %q", left)
	}
}
