//go:build unix

package dependency

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// redis sends commands on a new connection, each after the response to the one before, and returns the last response.
func redis(vars map[string]string, commands ...string) (response string, err error) {
	conn, err := net.Dial("tcp", net.JoinHostPort(vars["CACHE.host"], vars["CACHE.port"]))
	if err != nil {
		return "", err
	}
	defer conn.Close()
	from := bufio.NewReader(conn)
	for _, command := range append([]string{"AUTH " + servertest.Password}, commands...) {
		words := strings.Fields(command)
		request := fmt.Sprintf("*%d\r\n", len(words))
		for _, w := range words {
			request += fmt.Sprintf("$%d\r\n%s\r\n", len(w), w)
		}
		io.WriteString(conn, request)
		if response, err = from.ReadString('\n'); err != nil {
			return "", err
		}
	}
	return strings.TrimSpace(response), nil
}

func TestRedis(t *testing.T) {
	url := servertest.Redis(t)
	server := open(t, "CACHE="+url+"/{run}", Options{}) // with a placeholder there is no copy
	p := start(t, server, Run{IsInputWord: func(w string) bool { return w == "ana" }, Expand: strings.NewReplacer("{run}", "0").Replace})
	if got, want := p.Vars(1)["CACHE"], "redis://:s3cret%2Fpw@127.0.0.1:"+p.Vars(1)["CACHE.port"]+"/0"; got != want || p.Vars(0)["CACHE"] != url+"/0" {
		t.Errorf("the URLs are %s and %s", got, p.Vars(0)["CACHE"])
	}
	own, behind := p.Addresses()
	if d := server.Describe(); strings.Contains(d, "s3cret") || !strings.Contains(d, behind[0].String()) {
		t.Errorf("the server is described as %s", d)
	}
	_, err := redis(p.Vars(1), "PING", "EXISTS seen:o-01", "INCR count:ana")
	check(t, err)
	want := []Point{{Shape: "exists seen", Nth: 1, Text: "EXISTS seen"}, {Shape: "incr count", Nth: 1, Text: "INCR count", Writes: true}}
	want[1].Txn = &Transaction{Writes: []Write{{Shape: "incr count"}}}
	if diff := cmp.Diff(want, Points(nil, p.CallsSince(0))); diff != "" {
		t.Error(diff)
	}
	for _, c := range []struct {
		phase  Phase
		action Action
		want   string
	}{{Before, Cut, ":0"}, {After, Cut, ":1"}, {Before, Hold, ":1"}, {After, Hold, ":1"}} {
		key := fmt.Sprintf("count:%s1%s", c.phase, c.action)
		trap := p.Arm(want[1], c.phase, c.action)
		go func() {
			<-trap.Triggered()
			trap.Release()
		}()
		_, err := redis(p.Vars(2), "INCR "+key)
		if got, _ := redis(p.Vars(0), "EXISTS "+key); (err != nil) != (c.action == Cut) || got != c.want {
			t.Errorf("%s %s: error %v, and the key exists %s, want %s", c.action, c.phase, err, got, c.want)
		}
	}
	t.Run("a client that closes its half gets the response", func(t *testing.T) {
		conn, err := net.Dial("tcp", own[0].String())
		check(t, err)
		defer conn.Close()
		io.WriteString(conn, "PING\r\n")
		conn.(*net.TCPConn).CloseWrite()
		if got, err := io.ReadAll(conn); err != nil || !strings.HasPrefix(string(got), "-NOAUTH") {
			t.Errorf("response %q, error %v", got, err)
		}
	})
}

func TestChatter(t *testing.T) {
	const header = "\x5a\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\xdd\x07\x00\x00\x00\x00\x00\x00\x00\x45\x00\x00\x00" // of MongoDB's OP_MSG
	h := &tcpHandler{proxy: &Proxy{}}
	for request, want := range map[string]bool{
		header + "\x10hello\x00\x01\x00\x00\x00\x08helloOk\x00\x01":           true,
		header + "admin.$cmd\x00\x00\x00\x00\x10isMaster\x00\x01\x00\x00\x00": true,
		"*2\r\n$6\r\nCLIENT\r\n$7\r\nSETINFO\r\n":                             true,
		header + "\x02insert\x00\x06\x00\x00\x00hello\x00\x08ordered\x00\x01": false,
		header + "\x02find\x00\x07\x00\x00\x00orders\x00":                     false,
	} {
		if shape := strings.ToLower(strings.Join(h.describe([]byte(request)), " ")); isChatter(shape) != want {
			t.Errorf("%q is chatter: %v, want %v", shape, !want, want)
		}
	}
}
