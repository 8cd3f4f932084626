package wire

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestWindowsErrors(t *testing.T) {
	socketError := func(n syscall.Errno) error { return &net.OpError{Op: "read", Err: os.NewSyscallError("wsarecv", n)} }
	for n, want := range map[syscall.Errno]syscall.Errno{
		10048: syscall.EADDRINUSE, 10054: syscall.ECONNRESET, 10061: syscall.ECONNREFUSED, syscall.ECONNRESET: syscall.ECONNRESET,
	} {
		for errno := range windowsErrnos {
			if got := IsErrno(socketError(n), errno); got != (errno == want) {
				t.Errorf("error %d is %v: %t", n, errno, got)
			}
		}
	}
	if IsErrno(io.EOF, syscall.ECONNRESET) || IsErrno(nil, syscall.ECONNRESET) {
		t.Error("an error without a number is a reset")
	}
	if f := writeFailure(socketError(10053)); f.reason != ReasonClientClosed {
		t.Errorf("a write to a closed connection ends it with %v", f.reason)
	}
}
