//go:build !portable

package process

import (
	"encoding/binary"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

func connections(t *tree, remote []netip.AddrPort) (ports []uint16, paths []string) {
	inodes := map[string]bool{}
	for _, m := range t.members() {
		eachSocket(m, func(inode, _ string) { inodes[inode] = true })
	}
	for _, c := range slices.Concat(readConnections("/proc/net/tcp"), readConnections("/proc/net/tcp6")) {
		if inodes[c.inode] && slices.Contains(remote, c.remote) {
			ports = append(ports, c.local.Port())
		}
	}
	for _, s := range readUnixSockets() { // the server's end has the path
		if s.path != "" && inodes[s.peer] {
			paths = append(paths, s.path)
		}
	}
	return ports, paths
}

// eachSocket calls f with the inode and the link of each open socket of a process.
func eachSocket(m member, f func(inode, link string)) {
	dir := procPath(m.pid, "fd/")
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		target, _ := os.Readlink(dir + e.Name())
		if inode, isSocket := strings.CutPrefix(strings.TrimSuffix(target, "]"), "socket:["); isSocket {
			f(inode, dir+e.Name())
		}
	}
}

// A unixSocket has the inode of its peer.
type unixSocket struct{ path, peer string }

// These are from sock_diag(7).
const (
	diagShowName, diagShowPeer = 1, 4
	diagName, diagPeer         = 0, 2
	diagMessageSize            = 16
	stateEstablished           = 1
)

type unixDiagRequest struct {
	header unix.NlMsghdr
	family uint8
	_      [3]byte // protocol and padding
	states uint32
	_      uint32 // inode
	show   uint32
	_      [2]uint32 // cookie
}

// readUnixSockets returns the connected unix sockets, or none if the kernel does not list them. /proc/net/unix has no peers.
func readUnixSockets() (all []unixSocket) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	r := unixDiagRequest{family: unix.AF_UNIX, states: 1 << stateEstablished, show: diagShowName | diagShowPeer}
	r.header = unix.NlMsghdr{Len: uint32(binary.Size(r)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	request, _ := binary.Append(nil, binary.NativeEndian, r)
	if _, err := unix.Write(fd, request); err != nil {
		return nil
	}
	for buffer := make([]byte, 32<<10); ; {
		n, _, err := unix.Recvfrom(fd, buffer, unix.MSG_DONTWAIT)
		if err != nil {
			return all
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:n])
		for _, m := range messages {
			if m.Header.Type != unix.SOCK_DIAG_BY_FAMILY || len(m.Data) < diagMessageSize { // the end, or an error
				return all
			}
			all = append(all, parseUnixSocket(m.Data[diagMessageSize:]))
		}
	}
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
