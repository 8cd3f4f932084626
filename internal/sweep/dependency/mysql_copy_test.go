//go:build unix

package dependency

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// mysqlShop has one object of each kind. SHOP stands for the name of its database.
const mysqlShop = `
CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, code varchar(20) UNIQUE, cents int CHECK (cents >= 0), doubled int AS (2 * cents));
CREATE TABLE items (order_id int, n int, PRIMARY KEY (order_id, n), FOREIGN KEY (order_id) REFERENCES SHOP.orders (id) ON DELETE CASCADE);
CREATE TABLE audit (code varchar(30));
INSERT INTO orders (code, cents) VALUES ('a', 1), ('b', 2), ('gone', 3); DELETE FROM orders WHERE code = 'gone'; INSERT INTO items VALUES (1, 1), (2, 1);
CREATE TRIGGER z_first AFTER INSERT ON SHOP.orders FOR EACH ROW INSERT INTO SHOP.audit VALUES (NEW.code);
CREATE TRIGGER a_second AFTER INSERT ON orders FOR EACH ROW UPDATE audit SET code = concat(code, '!') WHERE code = NEW.code;
CREATE PROCEDURE book(c varchar(20)) BEGIN INSERT INTO SHOP.orders (code, cents) VALUES (c, 7); SELECT c; END;
CREATE FUNCTION total() RETURNS int READS SQL DATA RETURN (SELECT sum(cents) FROM SHOP.orders);
CREATE VIEW z_open AS SELECT id, code, cents FROM SHOP.orders;
CREATE VIEW a_totals AS SELECT code, total() AS total FROM z_open`

// newMySQLShop returns the URL of mysqlShop with some more statements for servertest.User, and the name of its database.
func newMySQLShop(t *testing.T, my *servertest.MySQL, more string) (url, name string) {
	url = my.NewDatabase(t, "")
	name = path.Base(url)
	servertest.MustQuery(t, my.URL(servertest.Admin, name), strings.ReplaceAll(mysqlShop+more, "SHOP", name))
	return url, name
}

// noticing returns options that collect the warnings.
func noticing(o Options) (Options, *[]string) {
	notices := new([]string)
	o.Notice = func(text string) { *notices = append(*notices, text) }
	return o, notices
}

func testMySQLCopy(t *testing.T, my *servertest.MySQL) {
	url, name := newMySQLShop(t, my, `;
		CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY STARTS now() + INTERVAL 1 DAY DO DELETE FROM audit;
		CREATE TABLE old (n int); CREATE VIEW invalid AS SELECT n FROM old; DROP TABLE old`)
	for _, url := range []string{url, my.URL(servertest.Admin, name)} {
		options, notices := noticing(Options{})
		copied := start(t, open(t, "DB="+url, options), Run{}).Vars(1)["DB"]
		for _, c := range [][2]string{
			{"SELECT concat(id, code, doubled) FROM orders ORDER BY id", "1a2 2b4"},
			{"SELECT count(*) FROM audit", "0"}, // the copying fires no trigger
			{"CALL book('c')", "c"},
			{"SELECT id FROM orders WHERE code = 'c'", "4"},
			{"SELECT code FROM audit", "c!"},
			{"SELECT DISTINCT total FROM a_totals", "10"},
			{"DELETE FROM z_open WHERE code = 'a'; SELECT order_id FROM items", "2"},
		} {
			if got := strings.Join(servertest.MustQuery(t, copied, c[0]), " "); got != c[1] {
				t.Errorf("%s returns %q, want %q", c[0], got, c[1])
			}
		}
		for _, sql := range []string{"INSERT INTO orders (code) VALUES ('b')", "INSERT INTO items VALUES (9, 1)", "UPDATE orders SET cents = -1"} {
			if _, err := servertest.Query(copied, sql); err == nil {
				t.Errorf("%s breaks no constraint", sql)
			}
		}
		seesEvents := strings.Contains(url, servertest.Admin)
		if got := strings.Join(*notices, "\n"); !strings.Contains(got, `the view "invalid" (it is invalid)`) || seesEvents && !strings.Contains(got, `the event "tidy"`) {
			t.Errorf("the warnings are %q", got)
		}
	}
	t.Run("the collation of views and routines", func(t *testing.T) {
		const names = "SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci; "
		url := my.NewDatabase(t, names+`CREATE TABLE t (n int, label varchar(50)); INSERT INTO t VALUES (1, '');
			CREATE VIEW sized AS SELECT CASE WHEN n > 0 THEN 'lärge' ELSE 'small' END AS size FROM t;
			CREATE PROCEDURE p() SELECT collation('a');
			CREATE TRIGGER named BEFORE UPDATE ON t FOR EACH ROW SET NEW.label = collation('a')`)
		copied := start(t, open(t, "DB="+url, Options{}), Run{}).Vars(1)["DB"]
		for sql, want := range map[string]string{
			"SELECT size FROM sized WHERE size = 'lärge'": "lärge", "CALL p()": "utf8mb4_unicode_ci", "UPDATE t SET n = 2; SELECT label FROM t": "utf8mb4_unicode_ci",
		} {
			if got, err := servertest.Query(copied, names+sql); !slices.Equal(got, []string{want}) {
				t.Errorf("%s returns %q, want %q: %v", sql, got, want, err)
			}
		}
	})
	t.Run("a package", func(t *testing.T) {
		if !my.IsMariaDB {
			t.Skip("MySQL has none")
		}
		const mode = "SET sql_mode = ORACLE; "
		url := my.NewDatabase(t, mode+`CREATE PACKAGE books AS FUNCTION total RETURN int; END;
			CREATE PACKAGE BODY books AS FUNCTION total RETURN int AS BEGIN RETURN 7; END; END`)
		copied := start(t, open(t, "DB="+url, Options{}), Run{}).Vars(1)["DB"]
		if got, err := servertest.Query(copied, mode+"SELECT books.total()"); !slices.Equal(got, []string{"7"}) {
			t.Errorf("the function returns %q: %v", got, err)
		}
		if _, err := servertest.Query(copied, "INSERT INTO books.t (n) VALUES (1)"); err == nil || !strings.Contains(err.Error(), "was rejected") {
			t.Errorf("a write to a database of that name has the error %v", err)
		}
	})
	t.Run("what the server hides", func(t *testing.T) {
		name := path.Base(my.NewDatabase(t, `CREATE PROCEDURE p() DO 0;
			CREATE TABLE moods (m enum('😀', 'ok')) CHARACTER SET utf8mb4; INSERT INTO moods VALUES ('😀'); CREATE TABLE questions (q enum('why?')); INSERT INTO questions VALUES ('why?')`))
		servertest.MustQuery(t, my.URL(servertest.Admin, ""), fmt.Sprintf(
			"CREATE USER narrow IDENTIFIED BY '%s'; GRANT ALL ON `fencepost\\_%%`.* TO narrow; GRANT SELECT, SHOW VIEW, TRIGGER ON %s.* TO narrow", servertest.Password, name))
		for user, hidesRoutines := range map[string]bool{"narrow": true, servertest.User: false} {
			options, notices := noticing(Options{})
			start(t, open(t, "DB="+my.URL(user, name), options), Run{})
			got := strings.Join(*notices, "\n")
			if strings.Contains(got, "GRANT SHOW_ROUTINE") != hidesRoutines || !strings.Contains(got, `values of the table "moods"`) || strings.Contains(got, "questions") {
				t.Errorf("the warnings for %s are %q", user, got)
			}
		}
	})
	t.Run("a database that the program creates", func(t *testing.T) {
		p := start(t, open(t, "DB="+my.URL(servertest.Admin, "later"), Options{}), Run{})
		servertest.MustQuery(t, p.Vars(1)["DB"], "CREATE DATABASE IF NOT EXISTS later; CREATE TABLE later.t (n int)")
		tables, err := p.Tables(t.Context())
		if real := servertest.MustQuery(t, my.URL(servertest.Admin, ""), "SHOW DATABASES LIKE 'later'"); err != nil || len(tables) != 1 || len(real) > 0 {
			t.Errorf("the copy has %d tables, and the server %q: %v", len(tables), real, err)
		}
	})
}

func testMySQLTables(t *testing.T, my *servertest.MySQL) {
	odd, sequence := "`a``; DROP TABLE b; --`", "CREATE TABLE ids (next_val bigint); INSERT INTO ids VALUES (1);"
	next := "SELECT next_val FROM ids"
	if my.IsMariaDB {
		sequence, next = "CREATE SEQUENCE ids;", "SELECT nextval(ids)"
	}
	url := my.NewDatabase(t, sequence+"CREATE TABLE "+odd+" (`select` int AUTO_INCREMENT PRIMARY KEY, `x, y` text);"+`
		CREATE TABLE b (id bigint AUTO_INCREMENT PRIMARY KEY, name varchar(9) UNIQUE, price decimal(5, 2), paid bit, ref binary(16), payload blob);
		CREATE TABLE c (n bigint, m int, PRIMARY KEY (n, m), FOREIGN KEY (n) REFERENCES b (id));
		CREATE TABLE skipped (n int); CREATE VIEW v AS SELECT 1;
		INSERT INTO b VALUES (1, 'änä', 1.5, true, x'0b9f3c1e52aa4c478d106f2e9a7b5c01', 'o-01')`)
	p := start(t, open(t, "DB="+url, Options{}), Run{SkipTable: func(name string) bool { return name == "skipped" }})
	check(t, p.RaiseSequences(t.Context()))
	conn := connectMySQL(t, p.Vars(1)["DB"], "multiStatements=true")
	check(t, execMySQL(conn, "INSERT INTO b (name) VALUES (''); INSERT INTO "+odd+" VALUES (); BEGIN; UPDATE b SET price = 6"))
	id := Column{Name: "id", Numeric: true, Integer: true, Generated: true, Primary: true}
	want := []Table{
		{Name: "a`; DROP TABLE b; --", Rows: [][]*string{{new("1001"), nil}},
			Columns: []Column{{Name: "select", Numeric: true, Integer: true, Generated: true, Key: true, Primary: true}, {Name: "x, y"}}},
		{Name: "b", Rows: [][]*string{{new("1"), new("änä"), new("1.50"), new("1"), new("0b9f3c1e-52aa-4c47-8d10-6f2e9a7b5c01"), new("o-01")}, {new("1002"), new(""), nil, nil, nil, nil}},
			Columns: []Column{id, {Name: "name", Key: true}, {Name: "price", Numeric: true}, {Name: "paid", Numeric: true, Integer: true}, {Name: "ref"}, {Name: "payload"}}},
		{Name: "c", Columns: []Column{
			{Name: "n", Numeric: true, Integer: true, Key: true, References: database.Target{Table: "b", Column: "id"}},
			{Name: "m", Numeric: true, Integer: true, Key: true},
		}},
	}
	got, err := p.Tables(t.Context())
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v: %s", err, diff)
	}
	if got := servertest.MustQuery(t, p.Vars(1)["DB"], next)[0]; len(got) != len("1001") {
		t.Errorf("the sequence is at %s", got)
	}
	check(t, execMySQL(conn, "ROLLBACK; LOCK TABLES b WRITE"))
	if _, err := p.Tables(t.Context()); !errors.Is(err, ErrLocked) {
		t.Errorf("error %v, want ErrLocked", err)
	}
	check(t, execMySQL(conn, "UNLOCK TABLES"))
	if got, err := p.Tables(t.Context()); err != nil || len(got) != len(want) {
		t.Errorf("after the lock: %d tables, error %v", len(got), err)
	}
}

func testMySQLLargeTables(t *testing.T, my *servertest.MySQL) {
	changes := map[string]string{
		"updated": "UPDATE %s SET n = 0 WHERE n = 1", "replaced": "DELETE FROM %s WHERE n = 1; INSERT INTO %[1]s VALUES (0)",
		"altered": "ALTER TABLE %s ADD m int", "emptied": "TRUNCATE %s", "same": "BEGIN; INSERT INTO %s VALUES (0); ROLLBACK",
	}
	schema := "CREATE TABLE small AS WITH RECURSIVE c (n) AS (SELECT 1 UNION SELECT n + 1 FROM c WHERE n < 50) SELECT n FROM c"
	for name := range changes {
		schema += fmt.Sprintf("; CREATE TABLE %s AS SELECT 50 * (a.n - 1) + b.n AS n FROM small a, small b", name)
	}
	p := start(t, open(t, "DB="+my.NewDatabase(t, schema), Options{}), Run{})
	wantUntouched(t, p, "altered", "emptied", "replaced", "same", "updated")
	for name, change := range changes {
		servertest.MustQuery(t, p.Vars(1)["DB"], fmt.Sprintf(change, name))
	}
	wantUntouched(t, p, "same")
	if tables, err := p.Originals(t.Context(), []string{"emptied"}); err != nil || len(tables) != 1 || len(tables[0].Rows) != 2500 {
		t.Errorf("%d original tables, want one with 2500 rows: %v", len(tables), err)
	}
}

func testMySQLDrops(t *testing.T, my *servertest.MySQL) {
	admin := my.URL(servertest.Admin, "")
	before := servertest.MustQuery(t, admin, "SHOW DATABASES LIKE 'fencepost%'")
	t.Run("a sweep", func(t *testing.T) {
		server := open(t, "DB="+my.NewDatabase(t, mysqlAccounts), Options{})
		p := start(t, server, Run{})
		check(t, execMySQL(connectMySQL(t, p.Vars(0)["DB"], ""), "LOCK TABLES accounts WRITE")) // as a command of the user may
		check(t, errors.Join(p.Close(), server.Close()))
	})
	if after := servertest.MustQuery(t, admin, "SHOW DATABASES LIKE 'fencepost%'"); !slices.Equal(before, after) {
		t.Errorf("the server has %q, want %q", after, before)
	}
}

func testMySQLPlain(t *testing.T, my *servertest.MySQL) {
	name := path.Base(my.NewDatabase(t, mysqlAccounts))
	admin := my.URL(servertest.Admin, name)
	servertest.MustQuery(t, admin, fmt.Sprintf("CREATE USER app IDENTIFIED BY '%s'; GRANT ALL ON %s.* TO app", servertest.Password, name))
	expand := strings.NewReplacer("{run}", name, "{port}", my.Port).Replace
	for _, c := range []struct {
		name, url string
		options   Options
		isCopied  bool
	}{
		{"a database of the run", my.URL(servertest.Admin, "") + "{run}", Options{}, false},
		{"a database of the run and --copy", my.URL(servertest.Admin, "") + "{run}", Options{Copies: []string{"DB"}}, true},
		{"a server of the run", strings.Replace(admin, my.Port, "{port}", 1), Options{}, false},
		{"a placeholder elsewhere", admin + "?name={run}", Options{}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			options, notices := noticing(c.options)
			server := open(t, "DB="+c.url, options)
			vars := start(t, server, Run{Expand: expand}).Vars(1)
			if isCopied := !strings.Contains(vars["DB"], "/"+name); isCopied != c.isCopied || server.Kind().IsDatabase() != c.isCopied {
				t.Errorf("the program gets %s, of kind %s", vars["DB"], server.Kind())
			}
			if len(*notices) > 0 {
				t.Errorf("the warnings are %q", *notices)
			}
		})
	}
	options, notices := noticing(Options{})
	open(t, "DB=127.0.0.1:"+my.Port, options)
	if len(*notices) != 1 || !strings.Contains((*notices)[0], "the server is MySQL. With HOST:PORT, all runs share its real database") {
		t.Errorf("HOST:PORT has the warnings %q", *notices)
	}
	for url, want := range map[string]string{
		my.URL("app", name):                         "user \"app\" may not create the copies: GRANT ALL ON `fencepost\\_%`.* TO `app`@`%`",
		my.URL(servertest.Admin, ""):                "the URL names no database",
		"mysql://127.0.0.1:" + my.Port + "/" + name: "the URL names no user",
		"tidb://127.0.0.1:" + my.Port + "/" + name:  "--dependency DB=mysql://USER@127.0.0.1:" + my.Port,
	} {
		_, err := Open(t.Context(), Spec{"DB", url}, Options{AllowForeignWrites: true})
		wantErrorWith(t, url, err, want)
	}
}
