package mysql

import (
	"strings"
	"testing"
)

const timeout = "SET STATEMENT max_statement_time=30 FOR "

// TestOtherDatabase has statements in which DB is a database. Each goes to the copy if that is the original.
func TestOtherDatabase(t *testing.T) {
	for sql, onlyReads := range map[string]bool{
		timeout + "UPDATE DB.NAME SET n = 1":                                 false,
		timeout + "INSERT DB.a VALUES (1)":                                   false,
		timeout + timeout + "USE DB":                                         false,
		timeout + "CREATE VIEW v AS SELECT * FROM DB.a":                      false,
		"CREATE PROCEDURE p() " + timeout + "UPDATE a, DB.NAME SET NAME = 1": false,
		"UPDATE a USE INDEX FOR ORDER BY (i), DB.b NAME SET NAME.n = 1":      false,
		"UPDATE { OJ DB.a NAME LEFT JOIN b ON true } SET NAME.n = 1":         false,
		"UPDATE NAME JOIN a ON n = value, DB.b SET b.n = 1":                  false,
		"UPDATE NAME JOIN a ON n = window, DB.b SET b.n = 1":                 false,
		"UPDATE NAME JOIN a ON n = duplicate, DB.b SET b.n = 1":              false,
		"UPDATE NAME JOIN a ON n = returning, DB.b SET b.n = 1":              false,
		"UPDATE value, DB.NAME SET n = 1":                                    false,
		"CREATE TABLE m (n int) ENGINE=MERGE UNION=(a, DB.b)":                false,
		"CREATE PACKAGE DB.p AS END":                                         false,
		"A FUTURE VERB DB.NAME WITH NAME":                                    false,
		"UPDATE a JOIN DB.b ON a.id = b.id SET n = 1":                        false,
		"UPDATE a JOIN DB.b ON a.id = b.id SET a.n = 1, b.n = 1":             false,
		"UPDATE a b JOIN DB.b a SET a.n = 1":                                 false,
		"UPDATE a JOIN DB.a SET DB.a.n = 1":                                  false,
		"UPDATE a JOIN DB.b SET a.n = 1 + returning + 1, b.n = 1":            false,
		"UPDATE a JOIN DB.b SET a.n = DB.book(1)":                            false,
		"DELETE a, x FROM a JOIN DB.b PARTITION (p) AS x":                    false,
		"DELETE x FROM a JOIN DB.b FOR SYSTEM_TIME ALL AS x":                 false,
		"DELETE FROM a, b.* USING a JOIN DB.b":                               false,
		"DELETE DB.b FROM a JOIN DB.b":                                       false,
		"SELECT DB.ids.nextval":                                              false,
		"SHOW TABLES WHERE DB.book(1)":                                       false,

		timeout + "SELECT NAME.n FROM DB.NAME FOR UPDATE":            true,
		"UPDATE a JOIN DB.b r ON r.id = a.id SET a.n = r.n":          true,
		"UPDATE DB.NAME, a x SET x.n = DB.NAME.n WHERE NAME.id = 1":  true,
		"UPDATE a SET n = (SELECT max(b.n) FROM DB.b)":               true,
		"DELETE FROM a USING a JOIN DB.b":                            true,
		"DELETE x FROM a x LEFT JOIN DB.b USING (id)":                true,
		"SELECT 1 FROM { OJ DB.a LEFT JOIN b ON true }":              true,
		"(SELECT 1 FROM DB.a) UNION (SELECT 1 FROM DB.b) FOR UPDATE": true,
		"EXPLAIN DB.a; DESC DB.NAME; SHOW CREATE FUNCTION DB.f":      true,
		"CREATE TABLE a (n int REFERENCES DB.b (n))":                 true,
		"DECLARE r ROW TYPE OF DB.a":                                 true,
	} {
		with := func(db, name string) string { return strings.NewReplacer("DB", db, "NAME", name).Replace(sql) }
		if _, why := shop.confine(with("crm", "crm"), true); (why == "") != onlyReads {
			t.Errorf("%s: rejected: %q", with("crm", "crm"), why)
		}
		if got, why := shop.confine(with("shop", "shop"), true); got != with("`copy`", "shop") || why != "" {
			t.Errorf("%s becomes %s, rejected: %q", with("shop", "shop"), got, why)
		}
	}
	for _, sql := range []string{timeout + "GRANT ALL ON a TO ana", "ALTER DATABASE comment CHARACTER SET utf8mb4", "ALTER DATABASE `character` COMMENT 'a'"} {
		if _, why := shop.confine(sql, true); why == "" {
			t.Errorf("%s is not rejected", sql)
		}
	}
}

func TestNamesThatAreNoDatabase(t *testing.T) {
	for _, sql := range []string{
		"ALTER DATABASE CHARACTER SET utf8mb4; ALTER SCHEMA DEFAULT COLLATE utf8mb4_bin; ALTER DATABASE CHARSET utf8mb4; ALTER DATABASE COMMENT 'a'",
		"UPDATE shop SET sequence = 1, shop.a = 2, view = 3, shop.b = 4",
		"UPDATE shop SET a = CASE WHEN shop.b THEN .5 ELSE trim(LEADING shop.c FROM shop.d) END + INTERVAL shop.n DAY ORDER BY shop.id",
		"INSERT INTO a VALUES (1) AS crm ON DUPLICATE KEY UPDATE a.n = crm.n",
		"INSERT INTO a (a.n) SELECT crm.n FROM b crm ON DUPLICATE KEY UPDATE n = crm.n RETURNING a.id",
		"UPDATE a o SET o.n = CASE WHEN o.id THEN sequence ELSE 0 END, o.ref = 1",
		"ALTER TABLE a ADD a.n int",
		"INSERT INTO a VALUE (1) RETURNING a.id, a.n",
		"DELETE FROM .a WHERE .a.n = 1",
		"INSERT INTO a VALUES (ids.nextval)",
		"SELECT DISTINCT shop.a, group_concat(DISTINCT shop.b) FROM shop",
		"CREATE VIEW v AS SELECT count(DISTINCT shop.a) FROM (shop JOIN crm ON (shop.a = crm.a)) HAVING crm.b",
		"CREATE TRIGGER t BEFORE UPDATE ON a FOR EACH ROW BEGIN IF NEW.n <> OLD.n THEN SET NEW.m = 1; CALL p(NEW.n); END IF; END",
		"CREATE PROCEDURE p() BEGIN DECLARE n TYPE OF a.n; FOR r IN c DO SET n = 1; INSERT INTO a VALUES (r.n); END FOR; END",
	} {
		if got, why := shop.confine(sql, true); got != sql || why != "" {
			t.Errorf("%s becomes %s, rejected: %q", sql, got, why)
		}
	}
}
