package process

import (
	"math"
	"syscall"

	"github.com/prometheus/procfs"
)

// AddressSpace returns what is left of the limit of ulimit -v, in bytes. Go's runtime reserves more than 1 GiB at its start.
func AddressSpace() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil {
		return math.MaxUint64
	}
	self, err := procfs.Self()
	if err != nil {
		return limit.Cur
	}
	stat, err := self.Stat()
	if err != nil {
		return limit.Cur
	}
	return limit.Cur - min(limit.Cur, uint64(stat.VirtualMemory()))
}
