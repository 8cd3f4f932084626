//go:build unix

package dependency

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// testMySQLOtherDatabases has a user with all privileges, and two databases that each have a table of their own name.
func testMySQLOtherDatabases(t *testing.T, my *servertest.MySQL) {
	_, other := newMySQLShop(t, my, "")
	_, shop := newMySQLShop(t, my, "")
	timeout := ""
	if my.IsMariaDB {
		timeout = "SET STATEMENT max_statement_time=30 FOR"
	}
	names := strings.NewReplacer("SHOP", shop, "OTHER", other, "TIMEOUT", timeout)
	servertest.MustQuery(t, my.URL(servertest.Admin, ""), names.Replace(`CREATE TABLE SHOP.SHOP (sequence int, n int); INSERT INTO SHOP.SHOP VALUES (0, 0);
		CREATE TABLE OTHER.OTHER (rate int) ENGINE=MyISAM; INSERT INTO OTHER.OTHER VALUES (7)`))
	before := mysqlState(t, my, shop, other)
	p := start(t, open(t, "DB="+my.URL(servertest.Admin, shop), Options{}), Run{})

	const rejected = "only the database of the URL has a copy"
	for _, c := range []struct{ sql, want string }{
		{"TIMEOUT UPDATE OTHER.OTHER SET rate = 1", rejected},
		{"TIMEOUT TRUNCATE OTHER.items", rejected},
		{"UPDATE SHOP JOIN OTHER.OTHER SET rate = 2", rejected},
		{"UPDATE { OJ OTHER.OTHER LEFT JOIN SHOP ON true } SET rate = 3", rejected},
		{"DELETE r FROM SHOP JOIN OTHER.OTHER r", rejected},
		{"CREATE TABLE m (rate int) ENGINE=MERGE UNION=(OTHER.OTHER); DELETE FROM m", rejected},
		{"TIMEOUT UPDATE SHOP.SHOP SET n = 1", "1"},
		{"UPDATE SHOP SET sequence = 1, SHOP.n = 2", "2"},
		{"UPDATE (SELECT 1 AS value) SHOP JOIN items ON 1 = value, SHOP.SHOP s SET s.n = 4", "4"},
		{"UPDATE SHOP OTHER SET OTHER.n = 3", "3"},
		{"TIMEOUT UPDATE SHOP s JOIN OTHER.OTHER r SET s.n = r.rate", "7"},
		{"ALTER DATABASE CHARACTER SET ascii; UPDATE SHOP SET n = (SELECT count(*) FROM information_schema.schemata WHERE schema_name = database() AND default_character_set_name = 'ascii')", "1"},
		{"DELETE s FROM SHOP s JOIN OTHER.OTHER r ON r.rate > s.n", ""},
	} {
		rows, err := servertest.Query(p.Vars(1)["DB"], names.Replace(c.sql+"; SELECT n FROM SHOP"))
		got := strings.Join(rows, " ")
		if err != nil && strings.Contains(err.Error(), rejected) {
			got, err = rejected, nil
		}
		if got != c.want || err != nil {
			t.Errorf("%s: got %q and the error %v, want %q", c.sql, got, err, c.want)
		}
		if !slices.Equal(before, mysqlState(t, my, shop, other)) {
			t.Fatalf("%s has changed a real database", c.sql)
		}
	}
}

// testMySQLSiblings has two dependencies whose statements and objects name each other, in two runs. The user has all privileges.
func testMySQLSiblings(t *testing.T, my *servertest.MySQL) {
	prices := path.Base(my.NewDatabase(t, "CREATE TABLE rates (ref int PRIMARY KEY); CREATE TABLE audit (ref int); INSERT INTO rates VALUES (1)"))
	shop := path.Base(my.NewDatabase(t, ""))
	names := strings.NewReplacer("SHOP", shop, "PRICES", prices)
	servertest.MustQuery(t, my.URL(servertest.Admin, shop), names.Replace(`CREATE TABLE orders (ref int, FOREIGN KEY (ref) REFERENCES PRICES.rates (ref));
		CREATE VIEW known AS SELECT ref FROM PRICES.rates; CREATE VIEW PRICES.sold AS SELECT ref FROM SHOP.orders;
		CREATE TRIGGER audited AFTER INSERT ON orders FOR EACH ROW INSERT INTO PRICES.audit VALUES (new.ref)`))
	before := mysqlState(t, my, shop, prices)
	servers := []*Server{
		open(t, "SHOP="+my.URL(servertest.Admin, shop), Options{}),
		open(t, "PRICES="+my.URL(servertest.Admin, prices)+"?socket="+my.Socket, Options{}), // the same server by another address
	}
	for range 2 { // the second run must not see the rows of the first
		var proxies []*Proxy
		for _, server := range servers {
			p, err := server.Start(t.Context(), Run{})
			check(t, err)
			t.Cleanup(func() { check(t, p.Close()) })
			proxies = append(proxies, p)
		}
		check(t, Link(t.Context(), proxies))
		if lacking := proxies[0].handler.(*databaseHandler).Uncopied(); lacking != "" {
			t.Errorf("the copy lacks %s", lacking)
		}
		viaShop, viaPrices := proxies[0].Vars(1)["SHOP"], proxies[1].Vars(1)["PRICES"]
		for _, c := range []struct{ url, sql, want string }{
			{viaPrices, "INSERT INTO rates VALUES (2); SELECT count(*) FROM rates", "2"},
			{viaShop, "SELECT ref FROM PRICES.rates ORDER BY 1", "1 2"},
			{viaShop, "INSERT INTO PRICES.rates VALUES (3); SELECT ref FROM known ORDER BY 1", "1 2 3"},
			{viaShop, "INSERT INTO orders VALUES (3); SELECT ref FROM PRICES.audit", "3"},
			{viaPrices, "SELECT ref FROM sold", "3"},
			{viaShop, "USE PRICES; CREATE TABLE added (n int); SELECT concat(database(), count(*)) FROM rates", "PRICES3"},
			{viaShop, "SELECT table_schema FROM information_schema.tables WHERE table_schema = 'PRICES' AND table_name = 'added'", "PRICES"},
			{strings.Replace(viaShop, path.Base(viaShop), prices, 1), "SELECT count(*) FROM rates", "3"},
		} {
			rows, err := servertest.Query(c.url, names.Replace(c.sql))
			if got := strings.Join(rows, " "); got != names.Replace(c.want) || err != nil {
				t.Errorf("%s: got %q and the error %v, want %q", c.sql, got, err, c.want)
			}
		}
	}
	alone := start(t, open(t, "SHOP="+my.URL(servertest.Admin, shop), Options{Databases: []string{shop, prices}}), Run{})
	_, err := servertest.Query(alone.Vars(1)["SHOP"], names.Replace("DELETE FROM PRICES.rates"))
	if err == nil || !strings.Contains(err.Error(), "its --dependency has no copy") || strings.Contains(err.Error(), "--allow-foreign-writes") {
		t.Errorf("without a copy of the second database, a write gets %v", err)
	}
	if !slices.Equal(before, mysqlState(t, my, shop, prices)) {
		t.Error("a real database has changed")
	}
}
