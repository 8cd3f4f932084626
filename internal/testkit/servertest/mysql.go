package servertest

import (
	"cmp"
	"database/sql"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/go-sql-driver/mysql"
)

// MySQLVariable names the variable with the path of MySQL's mysqld. Without it, StartMySQL starts MariaDB.
const MySQLVariable = "FENCEPOST_MYSQLD"

// A MySQL is a running MySQL or MariaDB. It offers TLS.
//
// Admin has all privileges. User has the grants that the manual recommends: it may do everything in the databases
// fencepost_*, and can only read those of NewDatabase.
type MySQL struct {
	Port      string
	Socket    string // a path
	IsMariaDB bool
	databases atomic.Int32
}

// StartMySQL starts the MySQL that MySQLVariable names, or else MariaDB.
func StartMySQL(t testing.TB) *MySQL {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	server := os.Getenv(MySQLVariable)
	m := &MySQL{IsMariaDB: server == ""}
	if m.IsMariaDB {
		server = Find(t, "mariadbd", "mariadb-server-core mariadb-client")
	}
	dir := must(os.MkdirTemp("", "mysql"))(t) // t.TempDir is too long for the path of a socket
	t.Cleanup(func() { os.RemoveAll(dir) })
	certificate, key := selfSigned(t)
	writeFiles(t, dir, map[string][]byte{"users.sql": []byte(m.createUsers()), "server.crt": certificate, "server.key": key})

	// Servers that share a directory for temporary tables delete each other's files.
	options := []string{"--no-defaults", "--datadir=" + filepath.Join(dir, "data"), "--tmpdir=" + dir, "--user=" + must(user.Current())(t).Username,
		"--skip-name-resolve", "--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync", "--innodb-doublewrite=OFF", "--innodb-use-native-aio=OFF"}
	var initialize *exec.Cmd
	if m.IsMariaDB {
		options = append(options, "--debug-no-sync", "--innodb-log-file-size=16M", "--character-set-server=utf8mb4") // the last as in Debian's configuration
		initialize = exec.Command(Find(t, "mariadb-install-db", "mariadb-server-core"), slices.Concat(options, []string{"--skip-test-db"})...)
	} else {
		options = append(options, "--sync-binlog=0", "--log-bin-trust-function-creators=1", "--mysqlx=OFF")
		initialize = exec.Command(server, slices.Concat(options, []string{"--initialize-insecure"})...)
	}
	if out, err := initialize.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", initialize.Path, err, out)
	}

	m.Port, m.Socket = FreePort(t), filepath.Join(dir, "socket")
	options = append(options, "--bind-address=127.0.0.1", "--port="+m.Port, "--socket="+m.Socket, "--max-connections=500",
		"--init-file="+filepath.Join(dir, "users.sql"), "--ssl-cert="+filepath.Join(dir, "server.crt"), "--ssl-key="+filepath.Join(dir, "server.key"))
	serve(t, exec.Command(server, options...), os.Kill, func() error {
		_, err := Query(m.URL(Admin, ""), "SELECT 1")
		return err
	})
	return m
}

// createUsers returns the statements that the server runs at its start. Admin comes last, because its login shows that the server is ready.
func (m *MySQL) createUsers() string {
	readRoutines := "SHOW_ROUTINE ON *.*"
	if m.IsMariaDB {
		readRoutines = "SELECT ON mysql.proc"
	}
	return fmt.Sprintf(`CREATE USER %[1]s IDENTIFIED BY '%[3]s';
GRANT ALL ON %[4]s.* TO %[1]s;
GRANT PROCESS ON *.* TO %[1]s;
GRANT %[5]s TO %[1]s;
CREATE USER %[2]s IDENTIFIED BY '%[3]s';
GRANT ALL ON *.* TO %[2]s WITH GRANT OPTION;
`, User, Admin, Password, "`fencepost\\_%`", readRoutines)
}

// URL returns the URL of a database for a user. The name of the database may be empty.
func (m *MySQL) URL(user, database string) string {
	u := url.URL{Scheme: "mysql", User: url.UserPassword(user, Password), Host: "127.0.0.1:" + m.Port, Path: "/" + database}
	return u.String()
}

// NewDatabase creates a database and runs statements in it, both as Admin. It returns the URL for User, who can only read it.
func (m *MySQL) NewDatabase(t testing.TB, sql string) string {
	t.Helper()
	name := fmt.Sprintf("billing%d", m.databases.Add(1))
	MustQuery(t, m.URL(Admin, ""), fmt.Sprintf("CREATE DATABASE %[1]s; GRANT SELECT, SHOW VIEW, TRIGGER ON %[1]s.* TO %[2]s", name, User))
	MustQuery(t, m.URL(Admin, name), cmp.Or(sql, "DO 0")) // MySQL rejects an empty statement
	return m.URL(User, name)
}

// Copies returns the names of the databases that sweeps have created.
func (m *MySQL) Copies(t testing.TB) []string {
	t.Helper()
	return MustQuery(t, m.URL(Admin, ""), "SHOW DATABASES LIKE 'fencepost%'")
}

func queryMySQL(address, statements string) (values []string, err error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName = "tcp", u.Host, strings.TrimPrefix(u.Path, "/")
	config.User, config.MultiStatements, config.Logger = u.User.Username(), true, &mysql.NopLogger{}
	config.Passwd, _ = u.User.Password()
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(connector)
	defer db.Close()
	rows, err := db.Query(statements)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for hasResult := true; hasResult; hasResult = rows.NextResultSet() {
		values, err = firstColumn(rows)
		if err != nil {
			return nil, err
		}
	}
	return values, rows.Err()
}

// firstColumn reads the current result set. NULL becomes the empty string.
func firstColumn(rows *sql.Rows) (values []string, err error) {
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	row := make([]any, len(columns))
	for i := range row {
		row[i] = new(sql.NullString)
	}
	for rows.Next() {
		if err := rows.Scan(row...); err != nil {
			return nil, err
		}
		values = append(values, row[0].(*sql.NullString).String)
	}
	return values, rows.Err()
}
