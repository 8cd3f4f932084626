//go:build !portable

package process

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file has the kernel's interface for a Gate, see seccomp_unotify(2).

// architecture is 0 where the filter is not known to fit.
var architecture = map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]

// A listener is the descriptor from which the stopped calls of a filter are read.
type listener uintptr

// Parts of a filter.
const (
	load        = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ
	jumpIfAny   = unix.BPF_JMP | unix.BPF_JSET

	numberAt, architectureAt, argumentsAt = 0, 4, 16 // in struct seccomp_data
)

var (
	stopCall  = unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF}
	allowCall = unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	denyCall  = unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}
)

// newFilter stops each connect, each call that may change a file, and all calls of another architecture, whose numbers differ.
// It does not see a connection that is opened by a send with TCP Fast Open.
func newFilter() []unix.SockFilter {
	filter := []unix.SockFilter{
		{Code: load, K: architectureAt}, {Code: jumpIfEqual, K: architecture, Jt: 1}, stopCall,
		{Code: load, K: numberAt}, {Code: jumpIfEqual, K: unix.SYS_CONNECT, Jf: 1}, stopCall,
		// A filter sees neither the calls in a ring nor the flags of openat2. Programs do without both, as on an older kernel.
		{Code: jumpIfEqual, K: unix.SYS_IO_URING_SETUP, Jf: 1}, denyCall,
		{Code: jumpIfEqual, K: unix.SYS_OPENAT2, Jf: 1}, denyCall,
	}
	for _, call := range fileCalls {
		filter = append(filter, call.filter()...)
	}
	return append(filter, allowCall)
}

// restartBeforeReceive is SECCOMP_FILTER_FLAG_RESTART_BEFORE_RECV, which package unix lacks.
const restartBeforeReceive = 1 << 6

// againstSignals are the flags with which a signal does not make a stopped call fail with EINTR, the best first.
// WAIT_KILLABLE_RECV, of Linux 5.19, covers only the time after the gate has received the call.
var againstSignals = []uintptr{unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | restartBeforeReceive, unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, 0}

// installFilter applies to this thread and to its later children.
func installFilter() (listener, error) {
	if architecture == 0 {
		return 0, errors.New("that needs amd64 or arm64")
	}
	filter := newFilter()
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // without it, the next call fails
	// Without SPEC_ALLOW, Linux before 5.16 slows a filtered program down.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	var fd uintptr
	var errno unix.Errno
	for _, further := range againstSignals {
		fd, _, errno = unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags|further, uintptr(unsafe.Pointer(program)))
		if errno != unix.EINVAL {
			break
		}
	}
	switch errno {
	case 0:
		return listener(fd), nil
	case unix.EBUSY:
		return 0, errors.New("this process has a seccomp listener already, as in WSL with mirrored networking")
	}
	return 0, fmt.Errorf("the kernel rejects a seccomp filter with a listener: %w", errno)
}

// A stoppedCall is struct seccomp_notif.
type stoppedCall struct {
	id                   uint64
	thread, _            uint32
	number, architecture uint32
	_                    uint64
	args                 [6]uint64
}

func (l listener) ioctl(request uintptr, argument unsafe.Pointer) unix.Errno {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(l), request, uintptr(argument)); errno != unix.EINTR {
			return errno
		}
	}
}

func (l listener) receive() (*stoppedCall, error) {
	for {
		c := new(stoppedCall)
		switch errno := l.ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(c)); errno {
		case 0:
			return c, nil
		case unix.ENOENT: // a signal has withdrawn the call
		default:
			return nil, errno
		}
	}
}

func (l listener) isWaiting(c *stoppedCall) bool {
	return l.ioctl(unix.SECCOMP_IOCTL_NOTIF_ID_VALID, unsafe.Pointer(&c.id)) != unix.ENOENT
}

func (l listener) respond(c *stoppedCall, goesOn bool) {
	type response struct { // struct seccomp_notif_resp
		id, _ uint64
		errno int32
		flags uint32
	}
	send := func(r response) unix.Errno { return l.ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r)) }
	if goesOn && send(response{id: c.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}) == 0 {
		return
	}
	refusal := unix.EACCES // SQLite then opens its file for reading only
	if c.isConnect() {
		refusal = unix.ECONNREFUSED
	}
	send(response{id: c.id, errno: -int32(refusal)}) // the process may be dead
}

func (c *stoppedCall) descriptor() int { return int(int32(c.args[0])) }

func (c *stoppedCall) isConnect() bool { return c.number == unix.SYS_CONNECT }

// read fills b from the memory of the process.
func (c *stoppedCall) read(address uint64, b []byte) error {
	if len(b) == 0 {
		return nil
	}
	local := []unix.Iovec{{Base: &b[0]}}
	local[0].SetLen(len(b))
	_, err := unix.ProcessVMReadv(int(c.thread), local, []unix.RemoteIovec{{Base: uintptr(address), Len: len(b)}}, 0)
	return err
}

func whyUnreadable(err error) string {
	return fmt.Sprintf("the memory of the process cannot be read (%v), as with a process that is not dumpable", err)
}

// socketPathAt is the position of the path in struct sockaddr_un.
const socketPathAt = 2

// readAddress returns the struct sockaddr of a connect or a bind, with zeros after it.
func (c *stoppedCall) readAddress() ([]byte, error) {
	b := make([]byte, unix.SizeofSockaddrAny)
	return b, c.read(c.args[1], b[:min(uint32(c.args[2]), unix.SizeofSockaddrUnix)])
}

// server returns the address of a connect. isChecked is false for UDP, netlink and the like.
func (c *stoppedCall) server() (to Destination, isChecked bool) {
	b, err := c.readAddress()
	if err != nil {
		return Destination{Unreadable: whyUnreadable(err)}, true
	}
	const portAt, ip4At, ip6At = 2, 4, 8 // in the structs sockaddr_*
	var ip netip.Addr
	switch binary.NativeEndian.Uint16(b) {
	case unix.AF_UNIX:
		return Destination{Socket: c.socketPath(b[socketPathAt:])}, true
	case unix.AF_INET:
		ip = netip.AddrFrom4([4]byte(b[ip4At:]))
	case unix.AF_INET6:
		ip = netip.AddrFrom16([16]byte(b[ip6At:])).Unmap()
	default:
		return to, false
	}
	to.Address = netip.AddrPortFrom(ip, binary.BigEndian.Uint16(b[portAt:]))
	return to, mayBeTCP(procPath(int(c.thread), "fd/"+strconv.Itoa(c.descriptor())))
}

// socketPath returns an absolute path, or an abstract name after an @.
func (c *stoppedCall) socketPath(b []byte) string {
	switch b[0] {
	case 0:
		return "@" + unix.ByteSliceToString(b[1:])
	case '/':
		return unix.ByteSliceToString(b)
	}
	dir, _ := os.Readlink(procPath(int(c.thread), "cwd"))
	return filepath.Join(dir, unix.ByteSliceToString(b))
}
