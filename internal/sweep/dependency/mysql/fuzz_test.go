package mysql

import (
	"bytes"
	"strings"
	"testing"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/fencepostmq/fencepost/internal/testkit/databasetest"
)

// packets returns payloads with their headers. The numbers are their sequence numbers.
func packets(numbers string, payloads ...string) (data []byte) {
	for i, p := range payloads {
		data = append(append(data, byte(len(p)), 0, 0, numbers[i]-'0'), p...)
	}
	return data
}

var (
	greeting = "\x0a8.4\x00\x01\x00\x00\x0012345678\x00\xff\xff\x21\x02\x00\xff\xff\x15" + strings.Repeat("\x00", 10) + "123456789012\x00caching_sha2_password\x00"
	login    = "\x08\x82\x00\x00" + strings.Repeat("\x00", 28) + "app\x00\x01xshop\x00"
)

const (
	okPacket  = "\x00\x01\x00\x02\x00\x00\x00"
	eofPacket = "\xfe\x00\x00\x02\x00"
)

func serveBytes(requests, responses []byte) *databasetest.Link {
	link := databasetest.NewLink(requests, responses)
	clone := &Clone{name: shop.clone, source: new(Source)}
	clone.borders.Store(&shop)
	clone.Serve(link)
	return link
}

// sessions are pairs of what a client and a server send.
var sessions = [][2][]byte{
	{packets("100", login, "\x02shop", "\x03select a from shop.t"), packets("02112345", greeting, okPacket, okPacket, "\x01", "column", eofPacket, "\x011", eofPacket)},
	{
		packets("1000", login, "\x16delete from shop.t where a = ? and b = ?", "\x18\x01\x00\x00\x00\x01\x00long", "\x17\x01\x00\x00\x00\x00\x01\x00\x00\x00\x00\x01\x08\x00\xfc\x0012345678"),
		packets("02312341", greeting, "\x01\x03", okPacket, "\x00\x01\x00\x00\x00\x00\x00\x02\x00", "a", "b", eofPacket, "\xff\xbd\x04#40001deadlock"),
	},
	{
		packets("10230", login, "\x03load data local infile 'f' into table shop.t", "1\n", "", "\x11app\x00\x01xshop\x00"),
		packets("02141", greeting, okPacket, "\xfbf", okPacket, okPacket),
	},
}

// TestSessions shows that the seeds of FuzzSession get to their ends.
func TestSessions(t *testing.T) {
	for i, s := range sessions {
		got := serveBytes(s[0], s[1]).ToServer()
		if bytes.Count(got, []byte("copy")) != bytes.Count(s[0], []byte("shop")) || !bytes.HasSuffix(bytes.ReplaceAll(bytes.ReplaceAll(got, []byte("`"), nil), []byte("copy"), []byte("shop")), s[0][len(s[0])-6:]) {
			t.Errorf("session %d: the server gets %q", i, got)
		}
	}
}

func TestUnknownExecution(t *testing.T) {
	requests := packets("10", login, "\x17\x07\x00\x00\x00\x00\x01\x00\x00\x00")
	for response, isMissed := range map[string]bool{okPacket: true, "\xff\xdb\x04#HY000unknown statement": false} {
		if got := serveBytes(requests, packets("021", greeting, okPacket, response)).Missed; (got != "") != isMissed {
			t.Errorf("after the response %q the proxy reports %q", response, got)
		}
	}
}

func TestCompressionWithoutOffer(t *testing.T) {
	asking := string(login[0]|byte(protocol.CLIENT_COMPRESS)) + login[1:]
	for command, isAborted := range map[string]bool{"\x00\x00\x00\x01\x00\x00\x00\x0e": true, "\x0e": false} {
		err := serveBytes(packets("10", asking, command), packets("021", greeting, okPacket, okPacket)).Aborted
		if got := err != nil && strings.Contains(err.Error(), "compression"); got != isAborted {
			t.Errorf("command %q has the error %v", command, err)
		}
	}
}

func FuzzSession(f *testing.F) {
	for _, s := range sessions {
		f.Add(s[0], s[1])
	}
	f.Fuzz(func(t *testing.T, requests, responses []byte) {
		if n := serveBytes(requests, responses).InFlight; n != 0 {
			t.Errorf("%d calls have not ended", n)
		}
	})
}

// FuzzConfine checks that no text keeps a statement before it from reaching the copy.
func FuzzConfine(f *testing.F) {
	f.Add("USE shop; UPDATE `shop`.a, crm.b SET shop.a.n = get_lock('a', 1) /*!1 , x = '\\'' */", true)
	f.Add(`PREPARE s FROM "DELETE FROM shop.a"; SHOW TABLES FROM shop; SELECT 1 FROM information_schema.t WHERE table_schema = 'shop'`, false)
	f.Fuzz(func(t *testing.T, sql string, escapes bool) {
		Dialect(escapes).Read(sql)
		withoutDefiner(sql)
		if got, _ := shop.confine("DELETE FROM shop.a WHERE "+sql, escapes); !strings.HasPrefix(got, "DELETE FROM `copy`.a WHERE") {
			t.Errorf("%q becomes %q", sql, got)
		}
		shop.confine(sql, escapes)
	})
}
