//go:build unix

package integration

import (
	"net/url"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// TestDrivers sweeps a wrong and a right service on each driver, with a SCRAM password. It needs drivers/install.
// TestDependencyPairs has pgx.
func TestDrivers(t *testing.T) {
	needsAllPairs(t)
	pg := servertest.StartPostgres(t)
	cache, err := filepath.Abs("../.cache")
	if err != nil {
		t.Fatal(err)
	}
	env := []string{"NODE_PATH=" + cache + "/drivers/node/node_modules"}
	python := []string{"--", cache + "/drivers/python/bin/python", "drivers/python/on_psycopg.py"}
	java := []string{
		"--", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.io.tmpdir={dir}", "-cp", cache + "/drivers/spring/jars/*:" + cache + "/drivers/spring/classes",
		"billing.Accounts", "--spring.kafka.bootstrap-servers={brokers}", "--spring.kafka.consumer.auto-offset-reset=earliest",
	}
	flagsFor := func(t *testing.T, driver string) []string {
		database, input := newBilling(t, pg), "orders="+ordersFile(t)
		if driver != "spring" {
			return []string{"--input", input, "--dependency", "DATABASE_URL=" + database}
		}
		return []string{"--input", input, "--dependency", "SPRING_DATASOURCE_URL=" + jdbcURL("postgresql", database)}
	}
	for _, c := range []struct {
		driver      string
		command     []string
		wrong, cell string // the cell cuts the connection after the first COMMIT
	}{
		{"psycopg", python, "--wrong", "DATABASE_URL/after/cut/3"},
		{"psycopg-pipeline", append(slices.Clone(python), "--pipeline"), "--wrong", "DATABASE_URL/after/cut/3"},
		{"node-postgres", []string{"--", "node", "drivers/node/node-postgres.js"}, "--wrong", "DATABASE_URL/after/cut/3"},
		{"spring", java, "--wrong=true", "SPRING_DATASOURCE_URL/after/cut/4"},
	} {
		t.Run("wrong/"+c.driver, func(t *testing.T) {
			r := sweepCommand(t, env, append(flagsFor(t, c.driver), "--only", c.cell), append(slices.Clone(c.command), c.wrong))
			wantFinding(t, r, cell.WrongValue, `accounts.balance of "cem" is 100024, and 100026 without faults`, "COMMIT")
		})
		t.Run("right/"+c.driver, func(t *testing.T) {
			wantPass(t, sweepCommand(t, env, flagsFor(t, c.driver), c.command), map[cell.Outcome][]string{cell.Blocked: badRecords})
		})
	}
	wantNoCopies(t, pg)
}

// jdbcURL returns the URL of a database of servertest.User for a JDBC driver.
func jdbcURL(driver, database string) string {
	u, _ := url.Parse(database)
	query := url.Values{"user": {servertest.User}, "password": {servertest.Password}}
	return "jdbc:" + driver + "://" + u.Host + u.Path + "?" + query.Encode()
}
