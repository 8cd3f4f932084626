//go:build !portable

package process

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func init() { helpers["peer"] = connectAndServe }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// connectAndServe connects to $SERVERS and to itself, and tells the servers its own address. It greets one client.
func connectAndServe() {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	conns := []net.Conn{must(net.Dial("tcp", l.Addr().String())), must(l.Accept()), must(net.Dial("udp", l.Addr().String()))}
	for server := range strings.FieldsSeq(os.Getenv("SERVERS")) {
		conns = append(conns, must(net.Dial("tcp", server)))
		fmt.Fprintln(conns[len(conns)-1], l.Addr())
	}
	client := must(l.Accept())
	fmt.Fprintln(client, "hello")
	io.ReadAll(client) // it waits for the end of the test
	runtime.KeepAlive(conns)
	l.Close()
}

func TestPeers(t *testing.T) {
	listeners := []net.Listener{must(net.Listen("tcp", "127.0.0.1:0"))}
	if l, err := net.Listen("tcp", "[::1]:0"); err == nil {
		listeners = append(listeners, l)
	}
	var want []netip.AddrPort
	var servers, address string
	for _, l := range listeners {
		defer l.Close()
		want, servers = append(want, netip.MustParseAddrPort(l.Addr().String())), servers+" "+l.Addr().String()
	}
	g := must(Command{Args: []string{"sh", "-c", `"$0"; true`, os.Args[0]}, Env: []string{"HELPER=peer", "SERVERS=" + servers}, Stdout: os.Stderr, Stderr: os.Stderr}.Start())
	defer g.Kill()
	g.Peers() // sockets that are opened later are still found
	for _, l := range listeners {
		conn := must(l.Accept())
		defer conn.Close()
		must(fmt.Fscanln(conn, &address))
	}
	client := must(net.Dial("tcp", address))
	defer client.Close()
	must(fmt.Fscanln(client, new(string)))
	if got := g.Peers(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	g.Kill()
	if got := g.Peers(); !slices.Equal(got, want) {
		t.Errorf("after the end: got %v, want %v", got, want)
	}
}

func BenchmarkGroup(b *testing.B) {
	g := must(Command{Args: Shell("sleep 600; true"), Stdout: io.Discard, Stderr: io.Discard}.Start())
	defer g.Kill()
	for name, f := range map[string]func(){
		"Usage":            func() { g.Usage() },
		"Peers":            func() { g.Peers() },
		"Pause and Resume": func() { g.Pause(); g.Resume() },
		"Run":              func() { must(Command{Args: []string{"true"}, Stdout: io.Discard, Stderr: io.Discard}.Run(b.Context())) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				f()
			}
		})
	}
}
