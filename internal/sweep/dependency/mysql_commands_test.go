//go:build unix

package dependency

import (
	"context"
	"database/sql"
	"net"
	"path"
	"slices"
	"strings"
	"testing"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	packets "github.com/go-mysql-org/go-mysql/packet"
	"github.com/go-sql-driver/mysql"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// A rawMySQL also sends the commands that Go's driver does not have.
type rawMySQL struct {
	*sql.Conn
	t      *testing.T
	socket net.Conn
}

func connectRaw(t *testing.T, p *Proxy) *rawMySQL {
	c := &rawMySQL{t: t}
	conn, err := dialMySQL(t, p.Vars(1)["DB"], "", func(config *mysql.Config) {
		config.DialFunc = func(_ context.Context, network, address string) (_ net.Conn, err error) {
			c.socket, err = net.Dial(network, address)
			return c.socket, err
		}
	})
	check(t, err)
	c.Conn = conn
	return c
}

// succeeds sends a command whose response is one packet.
func (c *rawMySQL) succeeds(command string) bool {
	conn := packets.NewTLSConn(c.socket) // has no buffer
	check(c.t, conn.WritePacket([]byte("head"+command)))
	response, err := conn.ReadPacket()
	check(c.t, err)
	return response[0] == protocol.OK_HEADER
}

func testMySQLCommands(t *testing.T, my *servertest.MySQL) {
	name := path.Base(my.NewDatabase(t, mysqlAccounts))
	before := mysqlState(t, my, name)
	server := open(t, "DB="+my.URL(servertest.Admin, name), Options{})
	t.Run("the statement that was prepared last", func(t *testing.T) {
		if !my.IsMariaDB {
			t.Skip("MySQL has no id -1")
		}
		const executeLast = "\x17\xff\xff\xff\xff" + "\x00\x01\x00\x00\x00" + "\x00\x01\xfd\x00" + "\x04o-01" // with one text
		p := start(t, server, Run{Carries: carrying("o-01")})
		conn := connectRaw(t, p)
		_, err := conn.PrepareContext(t.Context(), "REPLACE INTO accounts SELECT ?, 1 + max(balance) FROM accounts")
		check(t, err)
		if !conn.succeeds(executeLast) {
			t.Fatal("the execution fails")
		}
		if calls := p.CallsSince(0); len(calls) != 1 || !calls[0].Writes || !slices.Equal(calls[0].Inputs, []int{0}) {
			t.Errorf("the calls are %+v, want one write for the record", calls)
		}
		for _, sql := range []string{"INSERT INTO other.accounts VALUES (?)", "INSERT INTO missing VALUES (?)"} {
			if _, err := conn.PrepareContext(t.Context(), sql); err == nil || conn.succeeds(executeLast) {
				t.Errorf("%s is prepared, or the statement before it runs again", sql)
			}
		}
		rows := servertest.MustQuery(t, p.Vars(0)["DB"], "SELECT concat(customer, '=', balance) FROM accounts ORDER BY 1")
		if !slices.Equal(rows, []string{"ana=0", "o-01=1"}) || p.Activity().Obstacle != "" {
			t.Errorf("the copy has %q, and the obstacle is %q", rows, p.Activity().Obstacle)
		}
	})
	t.Run("an unknown command", func(t *testing.T) {
		p := start(t, server, Run{})
		if connectRaw(t, p).succeeds("\xfa") || !HidesCalls(p.Activity().Obstacle) || !strings.Contains(p.Activity().Obstacle, "0xfa") {
			t.Errorf("the obstacle is %q", p.Activity().Obstacle)
		}
	})
	if after := mysqlState(t, my, name); !slices.Equal(before, after) {
		t.Errorf("the original has gone from\n%q to\n%q", before, after)
	}
}
