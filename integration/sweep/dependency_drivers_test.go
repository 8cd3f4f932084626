//go:build unix

package sweep_test

import (
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// The tests in this file sweep the services in drivers, and need drivers/install. The services in Go have pgx and go-sql-driver.

// TestDrivers sweeps a wrong and a right service on each driver of PostgreSQL, with a SCRAM password.
func TestDrivers(t *testing.T) {
	tier.Need(t, tier.Weekly)
	psycopg := pythonDriver(t, "on_psycopg.py", data{"INSERT INTO inbox", "23505"}, "BEGIN", "INSERT", "UPDATE", "COMMIT")
	spring, pg := springDriver(t, "postgresql", "BEGIN", "select", "select", "insert", "update", "COMMIT"), servertest.StartPostgres(t)
	t.Run("wrong/spring's default error handler", func(t *testing.T) {
		r := spring.with("--patient=false").sweep(t, spring.dependency(newBilling(t, pg)), "--only", "SPRING_DATASOURCE_URL/before/outage")
		wantFinding(t, r, problem{outcome: cell.Lost, name: "o-02", data: data{"recipes#springs-error-handler"}})
	})
	testDrivers(t, pg, map[string]driver{
		"psycopg":          psycopg,
		"psycopg-pipeline": psycopg.with("--pipeline"),
		"node-postgres":    nodeDriver(t, "node-postgres.js", data{"INSERT INTO inbox", "0"}, "BEGIN", "INSERT", "UPDATE", "COMMIT"),
		"spring":           spring,
	})
}

// TestDriversMySQL sweeps a wrong and a right service on each driver of MySQL, with the driver's default settings.
func TestDriversMySQL(t *testing.T) {
	tier.Need(t, tier.Weekly)
	server := servertest.StartMySQL(t)
	testDrivers(t, server, map[string]driver{
		"pymysql":      pythonDriver(t, "on_pymysql.py", data{"INSERT INTO inbox", "1062", "23000"}, "INSERT", "UPDATE", "COMMIT"),
		"mysql2":       mysql2(t),
		"node-mariadb": nodeDriver(t, "mariadb.js", data{"INSERT IGNORE INTO inbox", "0"}, "START", "INSERT", "UPDATE", "COMMIT"),
		"connector-j":  connectorJ(t, server),
	})
}

// TestDriversMySQLSettings runs one cell of the wrong services with settings that change the protocol, or that read the catalog.
func TestDriversMySQLSettings(t *testing.T) {
	tier.Need(t, tier.Weekly)
	server := servertest.StartMySQL(t)
	const (
		validate = "--spring.jpa.hibernate.ddl-auto=validate"
		update   = "--spring.jpa.hibernate.ddl-auto=update"
		batches  = "--spring.jpa.properties.hibernate.jdbc.batch_size=50"
		prepared = "&useServerPrepStmts=true&useCompression=true"
		create   = "&createDatabaseIfNotExist=true"
	)
	connector, mariadb := connectorJ(t, server), springDriver(t, "mariadb", hibernateCalls...)
	for _, c := range []struct {
		name       string
		driver     driver
		parameters string
	}{
		{"mysql2 with prepared statements", mysql2(t).with("--execute"), "?compress=true"},
		{"connector-j with prepared statements", connector.with(validate), prepared},
		{"connector-j creates a table", connector.with(update, batches), create + "&rewriteBatchedStatements=true"},
		{"mariadb-connector-j", mariadb.with(validate), ""},
		{"mariadb-connector-j creates a table", mariadb.with(update, batches), create + prepared},
	} {
		t.Run(c.name, func(t *testing.T) {
			database := newBilling(t, server)
			if slices.Contains(c.driver.command, update) {
				u, _ := url.Parse(database)
				servertest.MustQuery(t, server.URL(servertest.Admin, u.Path[1:]), "DROP TABLE inbox")
			}
			c.driver.testWrong(t, c.driver.dependency(database)+c.parameters)
		})
	}
	wantNoCopies(t, server)
}

// TestDriversMySQLRealName restarts programs whose migration knows the database by its real name, and creates the inbox unless the catalog has it.
func TestDriversMySQLRealName(t *testing.T) {
	tier.Need(t, tier.Weekly)
	server := servertest.StartMySQL(t)
	liquibase := mysql2(t)
	liquibase.command = []string{"--", "sh", "-c", `cd .. && java -XX:TieredStopAtLevel=1 -cp "$0" liquibase.integration.commandline.LiquibaseCommandLine update \
		--url "jdbc:mysql://{DATABASE_URL.host}:{DATABASE_URL.port}/{DATABASE_URL.database}" --default-schema-name "$REAL_NAME" \
		--changelog-file drivers/liquibase/changelog.sql && exec node drivers/node/mysql2.js`, driverCache(t) + "/liquibase/jars/*"}
	liquibase.env = append(liquibase.env, "LIQUIBASE_COMMAND_USERNAME="+servertest.User, "LIQUIBASE_COMMAND_PASSWORD="+servertest.Password)
	for name, d := range map[string]driver{"liquibase": liquibase, "typeorm": nodeDriver(t, "typeorm.js", nil)} {
		t.Run(name, func(t *testing.T) {
			database := newBilling(t, server)
			original := path.Base(database)
			servertest.MustQuery(t, server.URL(servertest.Admin, original), "DROP TABLE inbox")
			before := servertest.MustQuery(t, database, "SHOW TABLES")
			r := d.sweep(t, d.dependency(database), "--env", "REAL_NAME="+original, "--only", "DATABASE_URL/after/kill/2")
			wantPass(t, r, nil)
			if after := servertest.MustQuery(t, database, "SHOW TABLES"); !slices.Equal(before, after) {
				t.Errorf("the user's database has the tables %q, want %q", after, before)
			}
		})
	}
	wantNoCopies(t, server)
}

func testDrivers(t *testing.T, server sqlServer, drivers map[string]driver) {
	for name, d := range drivers {
		t.Run("wrong/"+name, func(t *testing.T) { d.testWrong(t, d.dependency(newBilling(t, server))) })
		t.Run("right/"+name, func(t *testing.T) { d.testRight(t, d.dependency(newBilling(t, server))) })
	}
	wantNoCopies(t, server)
}

// A driver is a service that raises a balance for each order, and marks the order in an inbox.
type driver struct {
	env, command []string
	jdbc         string   // the name of the driver in a JDBC URL, or ""
	wrong        string   // the argument that makes it commit the mark first
	calls        []string // the first word of each statement for an order, without that argument
	seesMark     data     // of the story's line in which it finds the mark: the statement, and its error or its number of rows
}

func driverCache(t *testing.T) string {
	cache, err := filepath.Abs("../../.cache/drivers")
	if err != nil {
		t.Fatal(err)
	}
	return cache
}

func pythonDriver(t *testing.T, file string, seesMark data, calls ...string) driver {
	command := []string{"--", driverCache(t) + "/python/bin/python", "-B", "../drivers/python/" + file}
	return driver{command: command, wrong: "--wrong", calls: calls, seesMark: seesMark}
}

func nodeDriver(t *testing.T, file string, seesMark data, calls ...string) driver {
	env := []string{"NODE_PATH=" + driverCache(t) + "/node/node_modules"}
	return driver{env: env, command: []string{"--", "node", "../drivers/node/" + file}, wrong: "--wrong", calls: calls, seesMark: seesMark}
}

func springDriver(t *testing.T, jdbc string, calls ...string) driver {
	built := driverCache(t) + "/spring"
	command := []string{
		"--", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.io.tmpdir={dir}", "-cp", built + "/jars/*:" + built + "/classes",
		"billing.Accounts", "--spring.kafka.bootstrap-servers={brokers}", "--spring.kafka.consumer.auto-offset-reset=earliest",
	}
	return driver{command: command, jdbc: jdbc, wrong: "--wrong=true", calls: calls, seesMark: data{"from inbox", "1"}}
}

func mysql2(t *testing.T) driver {
	return nodeDriver(t, "mysql2.js", data{"INSERT IGNORE INTO inbox", "0"}, "START", "INSERT", "UPDATE", "COMMIT")
}

// hibernateCalls are those on MySQL, where the JDBC drivers turn autocommit off and send no BEGIN.
var hibernateCalls = []string{"select", "select", "insert", "update", "COMMIT"}

func connectorJ(t *testing.T, server *servertest.MySQL) driver {
	d := springDriver(t, "mysql", hibernateCalls...)
	if server.IsMariaDB { // Connector/J calls each server MySQL, and MariaDB rejects the FOR UPDATE OF of that dialect
		return d.with("--spring.jpa.database-platform=org.hibernate.dialect.MariaDBDialect")
	}
	return d
}

func (d driver) with(arguments ...string) driver {
	d.command = slices.Concat(d.command, arguments)
	return d
}

// dependency returns the value of --dependency for the URL of a database.
func (d driver) dependency(database string) string {
	if d.jdbc != "" {
		return "SPRING_DATASOURCE_URL=" + servertest.JDBC(d.jdbc, database)
	}
	return "DATABASE_URL=" + database
}

func (d driver) sweep(t *testing.T, dependency string, flags ...string) result.Result {
	return sweepCommand(t, d.env, append(flags, "--input", "orders="+ordersFile(t), "--dependency", dependency), d.command)
}

// testWrong cuts the connection after the COMMIT of the mark.
func (d driver) testWrong(t *testing.T, dependency string) {
	commit := len(d.calls) - 1
	if d.jdbc != "" { // Hibernate also reads the account after that COMMIT
		commit--
	}
	name, _, _ := strings.Cut(dependency, "=")
	r := d.with(d.wrong).sweep(t, dependency, "--only", fmt.Sprintf("%s/after/cut/%d", name, commit))
	wantFinding(t, r, balanceOfCem(tooLow, "100024", "COMMIT"))
	storesMark := func(l story.Line) bool { return data{"inbox", "1"}.in(l.Text) }
	isCut := func(l story.Line) bool { return l.Fault }
	wantStory(t, r, storesMark, isCut, func(l story.Line) bool { return d.seesMark.in(l.Text) })
}

// testRight also checks that the statements with which a driver or a pool sets up a connection get no cells.
func (d driver) testRight(t *testing.T, dependency string) {
	r := d.sweep(t, dependency)
	wantPass(t, r, map[cell.Outcome][]string{cell.Blocked: badRecords})
	if got := verbsOfCells(r, cell.Before, "cut"); !slices.Equal(got, d.calls) {
		t.Errorf("the connection is cut before %q, want %q", got, d.calls)
	}
	got := verbsOfCells(r, cell.After, "kill")
	if !strings.EqualFold(strings.Join(got, " "), "update commit") {
		t.Errorf("the program is killed after %q, want only its last write and the commit", got)
	}
}

// verbsOfCells returns the first word of each statement at which a cell has a fault.
func verbsOfCells(r result.Result, phase, fault string) (verbs []string) {
	for _, c := range r.Cells {
		if c.Call != "" && c.Phase == phase && c.Fault == fault {
			verbs = append(verbs, strings.Fields(c.Call)[0])
		}
	}
	return verbs
}

// wantStory fails unless the run with the fault has, in this order, such lines in a finding's story.
func wantStory(t *testing.T, r result.Result, wanted ...func(story.Line) bool) {
	t.Helper()
	var lines []string
	for _, f := range r.Findings {
		if f.Story == nil {
			continue
		}
		for _, row := range f.Story.Rows {
			lines = append(lines, row.Faulty.Text)
			if len(wanted) > 0 && wanted[0](row.Faulty) {
				wanted = wanted[1:]
			}
		}
	}
	if len(wanted) > 0 {
		t.Errorf("the story lacks the last %d of the wanted lines:\n%s", len(wanted), strings.Join(lines, "\n"))
	}
}
