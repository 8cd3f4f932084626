package trace

// Each instance has a number, and its own ports at the broker and at the proxies.
const (
	ReaderInstance = 1 // the first process, which reads the input
	SecondInstance = 2 // the second instance of the process that faults hit
)

// InstanceOf returns the number of the first instance of the process with an index.
func InstanceOf(index int) int {
	if index == 0 {
		return ReaderInstance
	}
	return SecondInstance + index
}
