//go:build !portable

package process

import (
	"runtime"
	"slices"

	"golang.org/x/sys/unix"
)

// This file lists the system calls that change a file. Landlock could refuse them, too, but it tells nobody.
// So a program that has failed for lack of a file would look like one with a bug.

// A fileCall is a system call that may change files.
type fileCall struct {
	amd64, arm64 int // its number, or none. Package unix has only the names of the architecture that it is built for
	operands     []operand
}

// An operand has the positions of the arguments that name one file.
type operand struct {
	effect effect
	dir    int // the descriptor of the folder to which the path is relative, or of the file itself
	path   int
	flags  int // those of open if the effect is opens, otherwise AT_SYMLINK_NOFOLLOW and the like
}

// none is the position of an argument that a call lacks, and the number of a call that an architecture lacks.
const none = -1

// An effect is what a call does to a file.
type effect int

const (
	opens      effect = iota // for writing, and may create it
	alters                   // its length, mode, owner, times or attributes
	altersName               // the same without following a symbolic link, or removes it
	linksTo                  // gives it another name, by which it could then be written
	creates                  // and fails if it exists
	binds                    // creates it, and its path is in the address of a socket
	replaces                 // or creates it
)

var fileCalls = []fileCall{
	{257, 56, []operand{{opens, 0, 1, 2}}},                                        // openat
	{2, none, []operand{{opens, none, 0, 1}}},                                     // open
	{85, none, []operand{{opens, none, 0, none}}},                                 // creat
	{76, 45, []operand{{alters, none, 0, none}}},                                  // truncate
	{87, none, []operand{{altersName, none, 0, none}}},                            // unlink
	{84, none, []operand{{altersName, none, 0, none}}},                            // rmdir
	{263, 35, []operand{{altersName, 0, 1, none}}},                                // unlinkat
	{82, none, []operand{{altersName, none, 0, none}, {replaces, none, 1, none}}}, // rename
	{264, 38, []operand{{altersName, 0, 1, none}, {replaces, 2, 3, none}}},        // renameat
	{316, 276, []operand{{altersName, 0, 1, none}, {replaces, 2, 3, none}}},       // renameat2
	{83, none, []operand{{creates, none, 0, none}}},                               // mkdir
	{258, 34, []operand{{creates, 0, 1, none}}},                                   // mkdirat
	{133, none, []operand{{creates, none, 0, none}}},                              // mknod
	{259, 33, []operand{{creates, 0, 1, none}}},                                   // mknodat
	{49, 200, []operand{{binds, none, 1, none}}},                                  // bind
	{88, none, []operand{{creates, none, 1, none}}},                               // symlink
	{266, 36, []operand{{creates, 1, 2, none}}},                                   // symlinkat
	{86, none, []operand{{linksTo, none, 0, none}, {creates, none, 1, none}}},     // link
	{265, 37, []operand{{linksTo, 0, 1, 4}, {creates, 2, 3, none}}},               // linkat
	{90, none, []operand{{alters, none, 0, none}}},                                // chmod
	{91, 52, []operand{{alters, 0, none, none}}},                                  // fchmod
	{268, 53, []operand{{alters, 0, 1, none}}},                                    // fchmodat
	{452, 452, []operand{{alters, 0, 1, 3}}},                                      // fchmodat2
	{92, none, []operand{{alters, none, 0, none}}},                                // chown
	{93, 55, []operand{{alters, 0, none, none}}},                                  // fchown
	{94, none, []operand{{altersName, none, 0, none}}},                            // lchown
	{260, 54, []operand{{alters, 0, 1, 4}}},                                       // fchownat
	{132, none, []operand{{alters, none, 0, none}}},                               // utime
	{235, none, []operand{{alters, none, 0, none}}},                               // utimes
	{261, none, []operand{{alters, 0, 1, none}}},                                  // futimesat
	{280, 88, []operand{{alters, 0, 1, 3}}},                                       // utimensat
	{188, 5, []operand{{alters, none, 0, none}}},                                  // setxattr
	{189, 6, []operand{{altersName, none, 0, none}}},                              // lsetxattr
	{190, 7, []operand{{alters, 0, none, none}}},                                  // fsetxattr
	{463, 463, []operand{{alters, 0, 1, 2}}},                                      // setxattrat
	{197, 14, []operand{{alters, none, 0, none}}},                                 // removexattr
	{198, 15, []operand{{altersName, none, 0, none}}},                             // lremovexattr
	{199, 16, []operand{{alters, 0, none, none}}},                                 // fremovexattr
	{466, 466, []operand{{alters, 0, 1, 2}}},                                      // removexattrat
	{469, 469, []operand{{alters, 0, 1, 4}}},                                      // file_setattr
	{16, 29, []operand{{alters, 0, none, none}}},                                  // ioctl, with one of alteringRequests
}

// alteringRequests are those with which chattr changes a file that is only open for reading:
// FS_IOC_SETFLAGS, FS_IOC_FSSETXATTR, FS_IOC_SETVERSION and EXT4_IOC_SETVERSION.
var alteringRequests = []uint32{0x40086602, 0x401c5820, 0x40087602, 0x40086604}

// argumentSize is that of each argument in struct seccomp_data. Both architectures have the low half first.
const argumentSize = 8

func (f fileCall) number() int {
	if runtime.GOARCH == "arm64" {
		return f.arm64
	}
	return f.amd64
}

func (c *stoppedCall) operands() []operand {
	return fileCalls[slices.IndexFunc(fileCalls, func(f fileCall) bool { return f.number() == int(c.number) })].operands
}

// filter returns the instructions that stop the call, and lets the next ones see the number of any other call.
// To open a file for reading stays as fast as without a gate.
func (f fileCall) filter() []unix.SockFilter {
	if f.number() == none {
		return nil
	}
	if f.number() == unix.SYS_IOCTL {
		return ioctlFilter()
	}
	first := f.operands[0]
	if first.effect != opens || first.flags == none {
		return []unix.SockFilter{{Code: jumpIfEqual, K: uint32(f.number()), Jf: 1}, stopCall}
	}
	return []unix.SockFilter{
		{Code: jumpIfEqual, K: uint32(f.number()), Jf: 4},
		{Code: load, K: uint32(argumentsAt + first.flags*argumentSize)},
		{Code: jumpIfAny, K: unix.O_WRONLY | unix.O_RDWR | unix.O_TRUNC | unix.O_CREAT, Jf: 1},
		stopCall, allowCall,
	}
}

// ioctlFilter stops only alteringRequests, because terminals and sockets need the others all the time.
func ioctlFilter() []unix.SockFilter {
	body := []unix.SockFilter{{Code: load, K: argumentsAt + argumentSize}}
	for _, request := range alteringRequests {
		body = append(body, unix.SockFilter{Code: jumpIfEqual, K: request, Jf: 1}, stopCall)
	}
	body = append(body, allowCall)
	return append([]unix.SockFilter{{Code: jumpIfEqual, K: unix.SYS_IOCTL, Jf: uint8(len(body))}}, body...)
}
