package dependency

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A turn is what the client sends, and what the server sends once it has that. Either may be empty.
type turn struct{ request, response string }

// converse plays both sides of a connection through a proxy, and returns the proxy while that connection is still open.
// Only a whole value, or a text that is not binary, carries the record o-02, as with the sweep's own index.
func converse(t *testing.T, scheme, path string, turns ...turn) *Proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	s := open(t, "DB="+scheme+"://127.0.0.1:{port}"+path, Options{})
	p := start(t, s, Run{Expand: strings.NewReplacer("{port}", port).Replace, Carries: func(values [][]byte) (c Carries) {
		isCarrier := func(v []byte) bool {
			return bytes.Contains(v, []byte("\x04o-02")) || bytes.Contains(v, []byte("o-02")) && !bytes.Contains(v, []byte{0})
		}
		if slices.ContainsFunc(values, isCarrier) {
			c.Inputs = []int{1}
		}
		return c
	}})
	probe, err := listener.Accept()
	check(t, err)
	probe.Close()
	own, _ := p.Addresses()
	client, err := net.Dial("tcp", own[0].String())
	check(t, err)
	t.Cleanup(func() { client.Close() })
	server, err := listener.Accept()
	check(t, err)
	t.Cleanup(func() { server.Close() })
	pass := func(from, to net.Conn, data string) {
		got := make([]byte, len(data))
		_, err := io.WriteString(from, data)
		check(t, err)
		if _, err := io.ReadFull(to, got); err != nil || string(got) != data {
			t.Fatalf("%q arrived as %q, error %v", data, got, err)
		}
	}
	for _, turn := range turns {
		pass(client, server, turn.request)
		pass(server, client, turn.response)
	}
	return p
}

// summary returns a line for each call.
func summary(p *Proxy) (lines []string) {
	for _, c := range p.CallsSince(0) {
		line := c.Text
		if c.Chatter {
			line += ", chatter"
		}
		if c.Writes {
			line += ", writes"
		}
		if len(c.Inputs) > 0 {
			line += ", o-02"
		}
		lines = append(lines, line)
	}
	return lines
}

// packet returns a packet of MySQL.
func packet(sequence uint32, payload string) string {
	return string(binary.LittleEndian.AppendUint32(nil, sequence<<24|uint32(len(payload)))) + payload
}

func TestMySQLCalls(t *testing.T) {
	ok := packet(1, "\x00\x00\x00\x02\x00\x00\x00")
	prepared := func(id string) string { return packet(1, "\x00"+id+"\x00\x00\x00\x00\x00\x01\x00") }
	prepare, closeStatement := packet(0, "\x16insert into ledger values (?)"), packet(0, "\x19\x01\x00\x00\x00")
	execute := packet(0, "\x17\x01\x00\x00\x00\x00\x01\x00\x00\x00\x00\x01\xfe\x00\x04o-02")
	p := converse(t, "mysql", "/billing",
		turn{"", packet(0, "\x0a8.4.0\x00")},
		turn{packet(1, "\x8d\xa2\x0a\x00\x00\x00\x00\x00sweep\x00\x14\x91Kqz\x07\xe0billing\x00"), packet(2, "\xfemysql_native_password\x00")},
		turn{packet(3, "\x91wTb\x07\xe0"), ok},
		turn{packet(0, "\x0e"), ok},
		turn{prepare, prepared("\x01")},
		turn{packet(0, "\x16select cents from ledger"), prepared("\x02")},
		turn{packet(0, "\x16wrong"), packet(1, "\xff\x01\x00\x00\x00")},
		turn{execute, ok},
		turn{packet(0, "\x17\x02\x00\x00\x00\x00\x01\x00\x00\x00"), ok},
		turn{closeStatement, ""},
		turn{execute, ok},
		turn{packet(0, "\x03\x00\x01update ledger set paid = 1 where id = 'o-02'"), ok},
		turn{prepare + execute, ok},
		turn{closeStatement + packet(0, "\x03COMMIT"), ok},
	)
	want := []string{
		"auth, chatter", "auth, chatter", "ping, chatter",
		"prepare insert into ledger, chatter", "prepare select cents from, chatter", "prepare wrong, chatter",
		"insert into ledger, writes, o-02", "select cents from", "execute a statement, writes, o-02",
		"update ledger set, writes, o-02", "insert into ledger, writes, o-02", "COMMIT, writes",
	}
	if diff := cmp.Diff(want, summary(p)); diff != "" {
		t.Error(diff)
	}
}

func TestOtherGreeting(t *testing.T) {
	p := converse(t, "smtp", "", turn{"", "220 ready\r\n"}, turn{"EHLO shop\r\n", "250 ok\r\n"}, turn{"DATA\r\n", "354 go on\r\n"}, turn{"\x04", "\x04"})
	if diff := cmp.Diff([]string{"EHLO shop", "DATA, writes", "a call without words, writes"}, summary(p)); diff != "" {
		t.Error(diff)
	}
}

// mongo returns an OP_MSG with some fields. The id of the request happens to be a word.
func mongo(fields string) string {
	return "\x5a\x00\x00\x00wXyz\x00\x00\x00\x00\xdd\x07\x00\x00\x00\x00\x00\x00\x00\x45\x00\x00\x00" + fields + "\x00"
}

func TestMongoDBCalls(t *testing.T) {
	ok := mongo("\x10ok\x00\x01\x00\x00\x00")
	p := converse(t, "mongodb", "/billing",
		turn{mongo("\x10hello\x00\x01\x00\x00\x00"), ok},
		turn{mongo("\x02insert\x00\x07\x00\x00\x00ledger\x00\x08ordered\x00\x01\x02_id\x00\x05\x00\x00\x00o-02\x00"), ok},
		turn{mongo("\x10commitTransaction\x00\x01\x00\x00\x00\x03lsid\x00\x1e\x00\x00\x00\x05id\x00\x10\x00\x00\x00\x04\x91Kqz\x07"), ok},
		turn{mongo("\x10hello\x00\x01\x00\x00\x00\x12maxAwaitTimeMS\x00\x10\x27\x00\x00\x00\x00\x00\x00"), ""},
	)
	if diff := cmp.Diff([]string{"hello, chatter", "insert ledger, writes, o-02", "commitTransaction lsid, writes"}, summary(p)); diff != "" {
		t.Error(diff)
	}
	if a := p.Activity(); len(a.InFlight) > 0 || a.Obstacle != "" {
		t.Errorf("a monitor that waits has calls in flight %v, and the obstacle %q", a.InFlight, a.Obstacle)
	}
}

func TestReplicaSet(t *testing.T) {
	hello := turn{mongo("\x10hello\x00\x01\x00\x00\x00"), mongo("\x02setName\x00\x04\x00\x00\x00rs0\x00")}
	for path, want := range map[string]string{"/billing": obstacleReplicaSet, "/?replicaSet=rs0": obstacleReplicaSet, "/?directConnection=true": ""} {
		if got := converse(t, "mongodb", path, hello).Activity().Obstacle; got != want {
			t.Errorf("%s has the obstacle %q, want %q", path, got, want)
		}
	}
}

func TestCompressionHidesCalls(t *testing.T) {
	const noise = "x\x9c sRS\x01rinj\x02SriqI"
	mysql := func(flags string) []turn {
		ok, query := packet(2, "\x00\x00\x00\x02\x00\x00\x00"), "\x14\x00\x00\x00\x50\x00\x00"+noise
		return []turn{{"", packet(0, "\x0a8.4.0\x00")}, {packet(1, flags+"\x00\x00\x00\x00sweep\x00"), ok}, {query, ok}}
	}
	hello := turn{mongo("\x10hello\x00\x01\x00\x00\x00"), mongo("\x02setName\x00\x04\x00\x00\x00rs0\x00")}
	compressed := "\x2d\x00\x00\x00wXyz\x00\x00\x00\x00\xdc\x07\x00\x00\xdd\x07\x00\x00\x50\x00\x00\x00\x02" + noise
	for name, c := range map[string]struct {
		scheme, obstacle string
		turns            []turn
	}{
		"MySQL with zlib": {"mysql", obstacleMySQL, mysql("\xad\xa2\x0a\x00")},
		"MySQL with zstd": {"mysql", obstacleMySQL, mysql("\x8d\xa2\x0a\x04")},
		"MongoDB":         {"mongodb", obstacleMongoDB, []turn{hello, {compressed, compressed}}},
	} {
		p := converse(t, c.scheme, "/billing", c.turns...)
		if points, obstacle := Points(nil, p.CallsSince(0)), p.Activity().Obstacle; len(points) > 0 || obstacle != c.obstacle {
			t.Errorf("%s: the points are %v, and the obstacle is %q", name, points, obstacle)
		}
	}
}

func TestTLSHidesCalls(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // Open connects without a handshake
	server.StartTLS()
	defer server.Close()
	p := start(t, open(t, "DB=amqp://"+server.Listener.Addr().String(), Options{}), Run{})
	own, _ := p.Addresses()
	config := server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	conn, err := tls.Dial("tcp", own[0].String(), config)
	check(t, err)
	defer conn.Close()
	io.WriteString(conn, "GET /ledger HTTP/1.0\r\n\r\n")
	if response, _ := io.ReadAll(conn); !strings.Contains(string(response), "404") {
		t.Errorf("the response is %q", response)
	}
	if points, obstacle := Points(nil, p.CallsSince(0)), p.Activity().Obstacle; len(points) > 0 || obstacle != obstacleTLS {
		t.Errorf("the points are %v, and the obstacle is %q", points, obstacle)
	}
}
