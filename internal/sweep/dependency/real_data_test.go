//go:build unix

package dependency

import (
	"fmt"
	"io"
	"net"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// testMisdirected opens a URL whose connections to a copy reach the original.
func testMisdirected(t *testing.T, url, original string, copies func(testing.TB) []string) {
	before := len(copies(t))
	s, err := Open(t.Context(), Spec{"DB", url}, Options{})
	if err == nil {
		s.Close()
	}
	wantErrorWith(t, "Open", err, fmt.Sprintf("has reached database %q", original))
	if left := copies(t); len(left) > before {
		t.Errorf("%q are left", left)
	}
}

func testFixedPooler(t *testing.T, pg *servertest.Postgres) {
	direct := pg.NewDatabase(t, accounts)
	testMisdirected(t, pg.FixedPooler(t, direct), path.Base(direct), pg.Copies)
}

func testMySQLRouter(t *testing.T, my *servertest.MySQL) {
	original := path.Base(my.NewDatabase(t, mysqlAccounts))
	router, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer router.Close()
	go func() {
		for client, err := router.Accept(); err == nil; client, err = router.Accept() {
			go route(client, my.Port, original)
		}
	}()
	url := strings.Replace(my.URL(servertest.Admin, original), "127.0.0.1:"+my.Port, router.Addr().String(), 1)
	testMisdirected(t, url+"?sslMode=DISABLED", original, my.Copies)
}

// route passes a connection on to MySQL, and makes each USE of a copy choose one database.
func route(client net.Conn, port, database string) {
	defer client.Close()
	server, err := net.Dial("tcp", "127.0.0.1:"+port)
	if err != nil {
		return
	}
	defer server.Close()
	go io.Copy(client, server)
	use := regexp.MustCompile("USE `fencepost\\w+`")
	redirect := func(old []byte) []byte { return fmt.Appendf(nil, "%-*s", len(old), "USE "+database) } // the packet keeps its length
	packet := make([]byte, 1<<16)
	for n, err := client.Read(packet); err == nil; n, err = client.Read(packet) {
		server.Write(use.ReplaceAllFunc(packet[:n], redirect))
	}
}

// lockedOut is the recipe of docs/databases.md#your-real-data.
// It has a price: each user with CREATEDB can copy a template, and DROP DATABASE fails until IS_TEMPLATE is false again.
const lockedOut = `
CREATE ROLE sweep LOGIN CREATEDB PASSWORD 'secret';
GRANT ALL ON ALL TABLES IN SCHEMA public TO sweep;
GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO sweep;
ALTER DATABASE shop IS_TEMPLATE true;
REVOKE CONNECT ON DATABASE shop FROM PUBLIC;
`

func testLockedOut(t *testing.T, pg *servertest.Postgres) {
	const insert = "INSERT INTO ledger DEFAULT VALUES"
	original := path.Base(pg.NewDatabase(t, "CREATE TABLE ledger (id serial)"))
	servertest.MustQuery(t, pg.URL(servertest.Admin, original), strings.NewReplacer("shop", original, "secret", servertest.Password).Replace(lockedOut))
	url := pg.URL("sweep", original)
	p := start(t, open(t, "DB="+url, Options{}), Run{})
	check(t, p.RaiseSequences(t.Context()))
	servertest.MustQuery(t, p.Vars(1)["DB"], insert)
	tables, err := p.Tables(t.Context())
	if err != nil || len(tables) != 1 || len(tables[0].Rows) != 1 {
		t.Errorf("the copy has %+v, error %v", tables, err)
	}
	_, err = servertest.Query(url, insert)
	wantErrorWith(t, "a write to the original", err, "permission denied for database")
}
