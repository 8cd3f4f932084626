package servertest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// Other tests rely on these grants when they say that the original is only read.
func TestMySQLGrants(t *testing.T) {
	server := StartMySQL(t)
	database := server.NewDatabase(t, `CREATE TABLE ledger (cents int); INSERT INTO ledger VALUES (1), (NULL);
		CREATE PROCEDURE clear() BEGIN DELETE FROM ledger; END`)
	copied := MustQuery(t, database, "CREATE DATABASE fencepost_1; CREATE TABLE fencepost_1.ledger SELECT * FROM ledger; SELECT 7; SELECT *, 2 FROM fencepost_1.ledger")
	if !slices.Equal(copied, []string{"1", ""}) {
		t.Errorf("the copy has %q", copied)
	}
	body := MustQuery(t, database, "SELECT routine_definition FROM information_schema.routines WHERE routine_schema = '"+path.Base(database)+"'")
	if len(body) != 1 || !strings.Contains(body[0], "DELETE") {
		t.Errorf("the routines are %q", body)
	}
	for _, sql := range []string{"DELETE FROM ledger", "SELECT 1; DELETE FROM ledger", "DO 0; CALL clear()", "CREATE DATABASE other"} {
		if _, err := Query(database, sql); err == nil || !strings.Contains(err.Error(), "denied") {
			t.Errorf("%s: got %v, want an error of access", sql, err)
		}
	}
}
