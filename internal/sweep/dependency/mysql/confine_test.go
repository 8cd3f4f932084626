package mysql

import (
	"strings"
	"testing"
)

var shop = borders{original: "shop", clone: "copy", xids: new(xids), hasAccount: func(string) bool { return false }}

func TestConfine(t *testing.T) {
	// In each statement, SHOP is the name that must become that of the copy.
	for _, sql := range []string{
		"USE SHOP",
		"SELECT shop.id, 'shop.orders' FROM shop -- shop.orders",
		"SELECT SHOP.shop.id, shop.name FROM SHOP.shop JOIN SHOP.orders o ON o.shop = shop.id",
		"SELECT shop.id FROM stores AS shop, SHOP.orders WHERE shop.id IN (SELECT id FROM SHOP.stores)",
		"SELECT extract(year FROM shop.opened), SHOP.total(1) FROM shop",
		"UPDATE LOW_PRIORITY SHOP.shop SET shop.name = 'x', shop.n = 1",
		"DELETE shop FROM shop JOIN (SHOP.a, SHOP.b) ON shop.id = a.id",
		"DELETE shop.*, o.* FROM shop JOIN orders o; DELETE FROM shop.* USING SHOP.shop; DELETE SHOP.shop.* FROM SHOP.shop",
		"INSERT IGNORE SHOP.shop VALUES (1) ON DUPLICATE KEY UPDATE shop.n = shop.n + 1",
		"INSERT INTO a VALUES (1, 'shop.a'), (2, now()), (SHOP.total(), (3)), (4, NULL), (5, (SELECT 1 FROM SHOP.b)); DELETE FROM SHOP.a",
		"LOCK TABLES SHOP.shop WRITE, SHOP.b READ; TRUNCATE SHOP.shop",
		"CREATE TABLE IF NOT EXISTS SHOP.a (LIKE SHOP.shop); CREATE INDEX i ON SHOP.shop (n)",
		"RENAME TABLE SHOP.shop TO SHOP.b, SHOP.c TO SHOP.shop",
		"LOAD DATA LOCAL INFILE 'shop.csv' INTO TABLE SHOP.shop",
		"SHOW FULL COLUMNS FROM shop FROM SHOP; SHOW TABLES IN SHOP LIKE 'shop'",
		"SELECT NEXT VALUE FOR SHOP.ids, nextval(SHOP.ids) FROM shop",
		"ALTER DATABASE SHOP CHARACTER SET utf8mb4",
		"SELECT crm.id FROM customers crm JOIN crm.notes; UPDATE customers crm SET crm.n = 1",
		"INSERT INTO orders SELECT * FROM crm.orders; SET @a = 1, SESSION sql_mode = ''",
		"START TRANSACTION; FLUSH PRIVILEGES; INSERT INTO outfile (soname) VALUES ('a'); CREATE SPATIAL INDEX i ON server (g); ALTER TABLE user CHANGE a b int",
		`SELECT 'it\'s shop.a', "shop.a" # shop.a`,
	} {
		got, why := shop.confine(strings.ReplaceAll(sql, "SHOP", "shop"), true)
		if want := strings.ReplaceAll(sql, "SHOP", "`copy`"); got != want || why != "" {
			t.Errorf("got %s\nwant %s\nrejected: %q", got, want, why)
		}
	}
	for _, sql := range []string{
		"INSERT crm.a SELECT * FROM shop.a", "DELETE FROM b USING a JOIN crm.b", "DROP TABLE a, `crm`.`b`", "SELECT crm.book(1)", "UPDATE mysql.user SET x = 1",
		"CREATE VIEW v AS SELECT * FROM crm.a", "WITH c AS (SELECT 1) DELETE FROM crm.a", "DO 1; /*!50000 TRUNCATE crm.a */", "PREPARE s FROM 'DELETE FROM crm.a'",
		"EXECUTE IMMEDIATE concat('a', 'b')", "PREPARE s FROM 'DELETE FROM sh' 'op.a'", "SET @a = 1, @@GLOBAL.x = 1", "GRANT ALL ON shop.* TO ana",
		"PURGE BINARY LOGS TO 'a'", "RESET MASTER", "CHANGE MASTER TO master_port = 1", "STOP REPLICA", "FLUSH LOGS", "FLUSH TABLES WITH READ LOCK", "LOCK INSTANCE FOR BACKUP",
		"CREATE OR REPLACE USER ana", "SET DEFAULT ROLE a FOR ana", "CREATE UNDO TABLESPACE u", "DROP SERVER s", "CREATE FUNCTION f RETURNS string SONAME 'f.so'",
		"SELECT * FROM a INTO OUTFILE 'a.csv'", "SELECT 1 INTO DUMPFILE 'a'", "CREATE USER ana",
	} {
		if got, why := shop.confine(sql, true); why == "" {
			t.Errorf("%s is not rejected, and becomes %s", sql, got)
		}
	}
}

func TestConfineFollowsSettings(t *testing.T) {
	const sql = `SELECT '\'; DELETE FROM shop.a; SELECT ' FROM SHOP.b`
	folding := shop
	folding.foldsCase = true
	if got, _ := shop.confine(sql, false); got != strings.Replace(sql, "shop", "`copy`", 1) {
		t.Errorf("with NO_BACKSLASH_ESCAPES: %s", got)
	}
	if got, _ := folding.confine(sql, true); got != strings.Replace(sql, "SHOP", "`copy`", 1) {
		t.Errorf("with lower_case_table_names: %s", got)
	}
}

func TestConfineCatalog(t *testing.T) {
	for _, condition := range []string{
		"t.table_schema = 'SHOP' AND table_name = 'shop'",
		"'SHOP' = t.`TABLE_SCHEMA` AND 'shop' = table_name",
		"table_schema IN ('crm', 'SHOP') AND table_name IN ('shop')",
		"lower(table_schema) LIKE BINARY lower('SHOP') OR ('shop' = table_name)",
		"schema_name = coalesce('SHOP', database()) AND own.schema = 'shop'",
	} {
		sql := "SELECT 'shop' FROM information_schema.tables t WHERE " + condition
		if got, _ := shop.confine(strings.ReplaceAll(sql, "SHOP", "shop"), true); got != strings.ReplaceAll(sql, "SHOP", "copy") {
			t.Errorf("%s becomes %s", condition, got)
		}
	}
}

func TestLexemesOfDump(t *testing.T) {
	const row = "(1, -2.5, 'a', NULL, now())"
	one, many := lexemes("INSERT INTO a VALUES "+row, true), lexemes("INSERT INTO a VALUES "+row+strings.Repeat(", "+row, 1000), true)
	if len(many) != len(one) {
		t.Errorf("%d tokens are kept, want those of the first row, %d", len(many), len(one))
	}
}
