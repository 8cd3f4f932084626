package process

import "github.com/KimMachineGun/automemlimit/memlimit"

// MachineMemory returns the memory of the container or the machine, in bytes, or 0 if the system does not report it.
func MachineMemory() int64 {
	memory, _ := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	return int64(min(memory, 1<<62))
}

// OwnMemory is MachineMemory, or what the limit of this process leaves if that is less.
func OwnMemory() int64 { return int64(min(uint64(MachineMemory()), AddressSpace())) }
