package mysql

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
)

func TestReadStatement(t *testing.T) {
	for sql, want := range map[string]string{
		"/* mysql-connector-j */SELECT @@session.auto_increment_increment AS auto_increment_increment": "chore",
		"SET NAMES utf8mb4": "chore", "SHOW WARNINGS": "chore", "/* ping */ SELECT 1": "chore", "select database()": "chore",
		"SELECT table_name FROM information_schema.tables": "chore",
		"SELECT n FROM `orders` WHERE id = 1 FOR UPDATE":   "read",
		"WITH c AS (SELECT 1) SELECT * FROM c":             "read",
		"WITH c AS (SELECT 1) DELETE FROM orders":          "write",
		"REPLACE orders VALUES (x'0a')":                    "write",
		"SELECT book(1)":                                   "write",
		"CALL book(1)":                                     "write",
	} {
		s, got := Dialect(true).Read(sql), "read"
		if s.Shape == "" {
			got = "chore"
		} else if s.Writes {
			got = "write"
		}
		if got != want {
			t.Errorf("%s is a %s, want a %s", sql, got, want)
		}
	}
	a, b := Dialect(true).Read(`INSERT INTO t VALUES (1.5e3, "a\"b", _binary'x', 0x0a)`), Dialect(true).Read("insert into t values (?, ?, ?, ?), (?, ?, ?, ?)")
	if a.Shape != b.Shape || a.Text != "INSERT INTO t VALUES (?, ?, ?, ?)" {
		t.Errorf("the shapes are %q and %q, and the text is %q", a.Shape, b.Shape, a.Text)
	}
}

func TestGrants(t *testing.T) {
	g := parseGrants([]string{
		"GRANT PROCESS ON *.* TO `a`@`%` IDENTIFIED BY PASSWORD '*0'", "GRANT ALL PRIVILEGES ON `fencepost\\_%`.* TO `a`@`%`", "GRANT `reader`@`%` TO `a`@`%`",
		"GRANT SELECT, SHOW VIEW, TRIGGER ON `sh_p`.* TO `a`@`%`", "GRANT SELECT, UPDATE (`n`) ON `crm`.`notes` TO `a`@`%`",
	})
	for db, want := range map[string][]string{"fencepost_1": {}, "fencepostx1": {"SELECT", "DROP"}, "shop": {"DROP"}, "crm": {"SELECT", "DROP"}} {
		if got := g.missing(db, "SELECT", "DROP", "PROCESS"); !slices.Equal(got, want) {
			t.Errorf("%s lacks %q, want %q", db, got, want)
		}
	}
	if g.mayChange("shop") || !g.mayChange("crm") {
		t.Errorf("the user may change shop: %v, and crm: %v", g.mayChange("shop"), g.mayChange("crm"))
	}
}

func TestPassword(t *testing.T) {
	t.Setenv("MYSQL_PWD", "inherited")
	for url, want := range map[string]string{
		"mysql://ana:a%41@db/shop": "aA", "jdbc:mysql://db/shop?user=ana&password=a%41": "aA",
		"jdbc:mariadb://db/shop?user=ana&password=a%41": "a%41", "mysql://ana@db/shop": "inherited",
	} {
		if got, err := parseTarget(address.Split(url)); err != nil || got.password != want {
			t.Errorf("%s has the password %q, want %q: %v", url, got.password, want, err)
		}
	}
}

func TestSecurityOf(t *testing.T) {
	for query, want := range map[string]security{
		"": preferred, "useSSL=false": plain, "sslMode=DISABLED": plain, "tls=skip-verify": encrypted, "requireSSL=true": encrypted,
		"ssl-mode=VERIFY_CA": signed, "ssl_ca=ca.pem": signed, "sslMode=verify-full": identified, "tls=true": identified,
	} {
		if got := securityOf(address.Split("mysql://localhost/shop?" + query)); got != want {
			t.Errorf("%q demands %d, want %d", query, got, want)
		}
	}
}
