//go:build !unix

package servertest

import (
	"syscall"
	"testing"
)

func otherUser(t testing.TB, _ []string) *syscall.SysProcAttr {
	t.Skip("the server is stopped with a signal")
	return nil
}
