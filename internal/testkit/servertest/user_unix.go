//go:build unix

package servertest

import (
	"os"
	"os/user"
	"strconv"
	"syscall"
	"testing"
)

// otherUser gives files to the user who runs the server, if we are root, which PostgreSQL rejects.
func otherUser(t testing.TB, paths []string) *syscall.SysProcAttr {
	if os.Geteuid() != 0 {
		return nil
	}
	nobody := must(user.Lookup("nobody"))(t)
	uid, gid := must(strconv.Atoi(nobody.Uid))(t), must(strconv.Atoi(nobody.Gid))(t)
	for _, path := range paths {
		must(0, os.Chown(path, uid, gid))(t)
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
}
