package dependency

import (
	"bufio"
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// bufferSize is the size of the buffer for each direction of a connection.
const bufferSize = 32 << 10

// A link is one connection of the service, and the connection to the server that belongs to it.
type link struct {
	*Proxy
	instance       int
	client, server net.Conn
	fromClient     *bufio.Reader
	ctx            context.Context // ends when the link is cut
	cut            context.CancelFunc
	isSubscribed   atomic.Bool
}

// accept calls serve for each connection, and closes both sides when it returns or the link is cut.
func (p *Proxy) accept(listener net.Listener, instance int, serve func(*link)) {
	for {
		client, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err != nil { // there may be no file descriptor left
			time.Sleep(retryInterval)
			continue
		}
		p.tasks.Go(func() {
			defer panics.Catch(p.ctx)
			if instance != commandsInstance {
				p.countOpened(instance)
				p.countConnections(1)
				defer p.countConnections(-1)
			}
			l := &link{Proxy: p, instance: instance, client: client, fromClient: bufio.NewReaderSize(client, bufferSize)}
			l.ctx, l.cut = context.WithCancel(p.ctx)
			defer l.cut()
			context.AfterFunc(l.ctx, func() { client.Close() })
			serve(l)
			if l.isSubscribed.Load() {
				p.countSubscriptions(instance, -1)
			}
		})
	}
}

func (l *link) connect(dial func(context.Context) (net.Conn, error)) error {
	server, err := dial(l.ctx)
	if err == nil {
		l.server = server
		context.AfterFunc(l.ctx, func() { server.Close() })
	}
	return err
}

// relay runs both directions, and returns when both have ended. The end of either cuts the link.
func (l *link) relay(requests, responses func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer l.cut()
		defer panics.Catch(l.ctx)
		responses()
	}()
	requests()
	l.cut()
	<-done
}

// passRequest is pass for the goroutine that reads from the client.
func (l *link) passRequest(c *call) (passed bool) {
	if !c.trapped(Before) {
		return true
	}
	l.watch(func() { passed = c.pass(Before, l.ctx.Done()) })
	return passed && l.ctx.Err() == nil
}

// watch calls wait, and cuts the link if the client disconnects meanwhile. It invalidates what fromClient has returned.
func (l *link) watch(wait func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, err := l.fromClient.Peek(l.fromClient.Size())
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			l.cut()
		}
	}()
	wait()
	l.client.SetReadDeadline(time.Now())
	<-done
	l.client.SetReadDeadline(time.Time{})
}
