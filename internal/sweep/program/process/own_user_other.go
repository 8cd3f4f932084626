//go:build !linux || portable

package process

import "net"

// ForOwnUser returns l, because only Linux confines a program.
func ForOwnUser(l net.Listener) net.Listener { return l }
