//go:build !portable

package process

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file lists the sockets of the machine.

// These are states of a socket, from the kernel's tcp_states.h.
const stateEstablished, stateTimeWait, stateListen, stateClosing = 1, 6, 10, 11

// dumpSockets sends a request of sock_diag(7), and calls each with the message about each socket. It reports whether the list is complete.
func dumpSockets(kind uint16, request any, each func(message []byte)) bool {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	header := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + binary.Size(request)), Type: kind, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	packet, _ := binary.Append(nil, binary.NativeEndian, header)
	packet, _ = binary.Append(packet, binary.NativeEndian, request)
	if _, err := unix.Write(fd, packet); err != nil {
		return false
	}
	for buffer := make([]byte, 32<<10); ; {
		n, _, err := unix.Recvfrom(fd, buffer, unix.MSG_DONTWAIT)
		if err != nil {
			return false
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:n])
		for _, m := range messages {
			if m.Header.Type != kind { // the last message begins with an error number
				return m.Header.Type == unix.NLMSG_DONE && bytes.HasPrefix(m.Data, make([]byte, 4))
			}
			each(m.Data)
		}
	}
}

// readTCPSockets prefers sock_diag. The files in /proc cost ten times as much, because they also print the thousands of closed connections that a
// sweep leaves in TIME_WAIT. They remain for a kernel without that interface.
func readTCPSockets() []connection { return readTCPSocketsAt(0) }

// readTCPSocketsAt may leave out the sockets with another local port, unless the port is 0.
func readTCPSocketsAt(port uint16) []connection {
	if all, ok := diagConnections(port); ok {
		return all
	}
	return procConnections()
}

func procConnections() []connection {
	return slices.Concat(readConnections("/proc/net/tcp"), readConnections("/proc/net/tcp6"))
}

// tcpDiagGetSock lists IPv4 and IPv6 in one pass over the kernel's table, where SOCK_DIAG_BY_FAMILY needs two.
const tcpDiagGetSock = 18

// A tcpDiagRequest is struct inet_diag_req.
type tcpDiagRequest struct {
	_         [4]byte
	localPort [2]byte  // big-endian; 0 for all
	_         [46]byte // the rest of a socket's id
	states    uint32
	_         uint32
}

// openStates has a bit for each state but TIME_WAIT.
const openStates = (1<<(stateClosing+1) - 1) &^ (1 << stateTimeWait)

func diagConnections(port uint16) (all []connection, ok bool) {
	const family, state, localPort, remotePort, localIP, remoteIP, userAt, inodeAt, size = 0, 1, 4, 6, 8, 24, 64, 68, 72 // in struct inet_diag_msg
	request := tcpDiagRequest{states: openStates}
	binary.BigEndian.PutUint16(request.localPort[:], port)
	ok = dumpSockets(tcpDiagGetSock, request, func(m []byte) {
		if len(m) < size {
			return
		}
		address := func(ip, port int) netip.AddrPort {
			addr := netip.AddrFrom16([16]byte(m[ip:])).Unmap()
			if m[family] == unix.AF_INET {
				addr = netip.AddrFrom4([4]byte(m[ip:]))
			}
			return netip.AddrPortFrom(addr, binary.BigEndian.Uint16(m[port:]))
		}
		inode := strconv.FormatUint(uint64(binary.NativeEndian.Uint32(m[inodeAt:])), 10)
		user := int(binary.NativeEndian.Uint32(m[userAt:]))
		all = append(all, connection{address(localIP, localPort), address(remoteIP, remotePort), m[state] == stateListen, inode, user})
	})
	return all, ok
}

// A connection is a TCP socket that some process has open.
type connection struct {
	local, remote netip.AddrPort
	listens       bool
	inode         string // "0" once the process has closed it
	user          int    // who opened it
}

func readConnections(path string) (all []connection) {
	const local, remote, state, uid, inode, listen = 1, 2, 3, 7, 9, "0A"
	table, _ := os.ReadFile(path)
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > inode && f[inode] != "0" {
			user, _ := strconv.Atoi(f[uid])
			all = append(all, connection{parseAddress(f[local]), parseAddress(f[remote]), f[state] == listen, f[inode], user})
		}
	}
	return all
}

// parseAddress parses 0100007F:1F90. The address consists of words of 32 bits in the machine's byte order.
func parseAddress(s string) netip.AddrPort {
	words, portText, _ := strings.Cut(s, ":")
	var ip []byte
	for ; len(words) >= 8; words = words[8:] {
		word, _ := strconv.ParseUint(words[:8], 16, 32)
		ip = binary.NativeEndian.AppendUint32(ip, uint32(word))
	}
	addr, _ := netip.AddrFromSlice(ip)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(addr.Unmap(), uint16(port))
}

// A unixSocket has the inode of its peer.
type unixSocket struct{ path, peer string }

// These are from sock_diag(7).
const (
	diagShowName, diagShowPeer = 1, 4
	diagName, diagPeer         = 0, 2
	diagMessageSize            = 16
)

type unixDiagRequest struct {
	family uint8
	_      [3]byte // protocol and padding
	states uint32
	_      uint32 // inode
	show   uint32
	_      [2]uint32 // cookie
}

// readUnixSockets returns the connected unix sockets. /proc/net/unix has no peers.
func readUnixSockets() (all []unixSocket) {
	request := unixDiagRequest{family: unix.AF_UNIX, states: 1 << stateEstablished, show: diagShowName | diagShowPeer}
	dumpSockets(unix.SOCK_DIAG_BY_FAMILY, request, func(message []byte) {
		if len(message) >= diagMessageSize {
			all = append(all, parseUnixSocket(message[diagMessageSize:]))
		}
	})
	return all
}

// parseUnixSocket reads attributes, each with its size and its type. They are padded to four bytes.
func parseUnixSocket(data []byte) (s unixSocket) {
	for len(data) >= 4 {
		size, kind := int(binary.NativeEndian.Uint16(data)), binary.NativeEndian.Uint16(data[2:])
		switch {
		case size < 4 || size > len(data):
			return s
		case kind == diagName:
			s.path = strings.TrimRight(string(data[4:size]), "\x00")
		case kind == diagPeer && size == 8:
			s.peer = strconv.FormatUint(uint64(binary.NativeEndian.Uint32(data[4:])), 10)
		}
		data = data[min((size+3)&^3, len(data)):]
	}
	return s
}
