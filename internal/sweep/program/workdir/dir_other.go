//go:build !unix

package workdir

import "os"

// Without flock, the directory of a killed sweep stays.

func createLock(string) *os.File { return nil }

func isAbandoned(string) bool { return false }
