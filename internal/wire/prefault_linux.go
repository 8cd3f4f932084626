package wire

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// prefault maps the pages of a new buffer with one system call, which costs less than a page fault for each. It changes no byte. If it
// fails, as before Linux 5.14, the pages are mapped when they are written.
func prefault(buf []byte) {
	if uintptr(unsafe.Pointer(unsafe.SliceData(buf)))%uintptr(os.Getpagesize()) == 0 {
		unix.Madvise(buf[:cap(buf)], unix.MADV_POPULATE_WRITE) // see above
	}
}
