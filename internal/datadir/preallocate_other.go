//go:build !linux

package datadir

import "os"

func preallocate(*os.File, int64) {}
