package wire

// A ConnState says whether a connection is open, and otherwise who has closed it.
type ConnState int32

// The states of a connection.
const (
	ConnUnknown ConnState = iota // only a read would tell, as with a net.Pipe or on Windows
	ConnOpen
	ConnClosedByClient
	ConnClosedByBroker
)

// State returns the state of the connection now, also while a request waits. Any goroutine may call it.
func (c *Conn) State() ConnState {
	if !detectsClose || rawConn(c.socket) == nil {
		return ConnUnknown
	}
	hasClosed := c.HasClosed() // first, because it is false again once the broker has closed the socket
	switch ended := ConnState(c.endedAs.Load()); {
	case ended != ConnUnknown:
		return ended
	case hasClosed:
		return ConnClosedByClient
	}
	return ConnOpen
}

// IsServed reports whether the broker still serves the connection. Any goroutine may call it.
func (c *Conn) IsServed() bool { return c.ctx != nil && c.ctx.Err() == nil }

// recordEnd records who has ended the connection, before the broker closes the socket.
func (c *Conn) recordEnd() {
	if c.State() == ConnClosedByClient {
		c.endedAs.Store(int32(ConnClosedByClient))
	} else {
		c.endedAs.Store(int32(ConnClosedByBroker))
	}
}
