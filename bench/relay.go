//go:build unix

package main

import (
	"fmt"
	"io"
	"net"
	"time"
)

// relayCommand is the first argument of a bench process that serves as a relay.
const relayArgument = "relay"

// runRelay passes all bytes on between its clients and another server.
func runRelay(upstream string, out io.Writer) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "listening on", l.Addr())
	return relay(l, upstream, 0)
}

// relay passes all bytes on between the clients of a listener and another server. What a client sends arrives after a
// delay.
func relay(l net.Listener, upstream string, delay time.Duration) error {
	for {
		client, err := l.Accept()
		if err != nil {
			return err
		}
		server, err := net.Dial("tcp", upstream)
		if err != nil {
			return err
		}
		pass := func(to, from net.Conn) {
			defer to.Close()
			buf := make([]byte, 64<<10)
			io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, buf) // one side has closed the connection
		}
		if delay > 0 {
			go passLate(server, client, delay)
		} else {
			go pass(server, client)
		}
		go pass(client, server)
	}
}

// passLate passes bytes on after a delay, also if more arrive meanwhile.
func passLate(to, from net.Conn, delay time.Duration) {
	defer to.Close()
	type chunk struct {
		bytes []byte
		due   time.Time
	}
	chunks := make(chan chunk, 1000)
	go func() {
		defer close(chunks)
		for {
			buf := make([]byte, 64<<10)
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			chunks <- chunk{buf[:n], time.Now().Add(delay)}
		}
	}()
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		to.Write(c.bytes) // then the other direction ends, too
	}
}
