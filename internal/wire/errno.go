package wire

import (
	"errors"
	"slices"
	"syscall"
)

// windowsErrnos has the numbers with which sockets fail on Windows. Go's constants such as syscall.ECONNRESET are
// invented values there, which no call returns. No other system has numbers this high.
var windowsErrnos = map[syscall.Errno][]syscall.Errno{
	syscall.EADDRINUSE:   {10048},        // WSAEADDRINUSE
	syscall.ECONNRESET:   {10053, 10054}, // WSAECONNABORTED, which a write after the peer's close gets, and WSAECONNRESET
	syscall.EPIPE:        {10058},        // WSAESHUTDOWN
	syscall.ECONNREFUSED: {10061, 1225},  // WSAECONNREFUSED, ERROR_CONNECTION_REFUSED
}

// IsErrno is errors.Is for the error of a socket, on all systems.
func IsErrno(err error, errno syscall.Errno) bool {
	got, ok := errors.AsType[syscall.Errno](err)
	return ok && (got == errno || slices.Contains(windowsErrnos[errno], got))
}
