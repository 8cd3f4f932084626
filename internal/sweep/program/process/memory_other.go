//go:build !linux

package process

import "math"

// AddressSpace has no limit, because only Linux enforces ulimit -v.
func AddressSpace() uint64 { return math.MaxUint64 }
