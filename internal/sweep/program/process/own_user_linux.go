//go:build !portable

package process

import (
	"net"
	"os"
	"slices"
)

// ForOwnUser returns a listener on loopback that accepts only this user and root. It is meant for confined programs, which cannot
// switch users unless root started them. So for root it returns l as it is.
func ForOwnUser(l net.Listener) net.Listener {
	if os.Geteuid() == 0 {
		return l
	}
	return ownUserListener{l}
}

type ownUserListener struct{ net.Listener }

func (l ownUserListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || isFromOwnUser(conn) {
			return conn, err
		}
		conn.Close()
	}
}

// isFromOwnUser is false for a client that has already closed its socket, because the kernel may report that as root's.
// Otherwise any user could send statements without waiting for the response.
func isFromOwnUser(conn net.Conn) bool {
	client, server := conn.RemoteAddr().String(), conn.LocalAddr().String()
	return slices.ContainsFunc(readTCPSocketsAt(uint16(conn.RemoteAddr().(*net.TCPAddr).Port)), func(c connection) bool {
		if c.local.String() != client || c.remote.String() != server {
			return false
		}
		if c.inode == "0" {
			return false // closed
		}
		return c.user == 0 || c.user == os.Geteuid()
	})
}
