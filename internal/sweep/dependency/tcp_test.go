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
	server := open(t, "CACHE="+url+"/0", Options{})
	p := start(t, server, Run{IsInputWord: func(w string) bool { return w == "ana" }})
	if got, want := p.Vars(1)["CACHE"], "redis://:s3cret%2Fpw@127.0.0.1:"+p.Vars(1)["CACHE.port"]+"/0"; got != want || p.Vars(0)["CACHE"] != url+"/0" {
		t.Errorf("the URLs are %s and %s", got, p.Vars(0)["CACHE"])
	}
	own, behind := p.Addresses()
	if d := server.Describe(); strings.Contains(d, "s3cret") || !strings.Contains(d, behind[0].String()) {
		t.Errorf("the server is described as %s", d)
	}
	_, err := redis(p.Vars(1), "EXISTS seen:o-01", "INCR count:ana")
	check(t, err)
	want := []Point{{Shape: "auth", Nth: 1, Text: "AUTH"}, {Shape: "exists seen", Nth: 1, Text: "EXISTS seen"}, {Shape: "incr count", Nth: 1, Text: "INCR count", Writes: true}}
	if diff := cmp.Diff(want, Points(nil, p.CallsSince(0))); diff != "" {
		t.Error(diff)
	}
	for _, c := range []struct {
		phase  Phase
		action Action
		want   string
	}{{Before, Cut, ":0"}, {After, Cut, ":1"}, {Before, Hold, ":1"}, {After, Hold, ":1"}} {
		key := fmt.Sprintf("count:%s1%s", c.phase, c.action)
		trap := p.Arm(want[2], c.phase, c.action)
		go func() {
			<-trap.Sprung()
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
