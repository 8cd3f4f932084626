package trial

// The faults in which two requests overlap.
const (
	SlowCommit = "slow-commit"
	LostUpdate = "lost-update"
)

// A Pair is a request, and a later one that is sent along with it, ahead of those between them. The zero value is no pair.
type Pair struct {
	First, Second int
	Order         Order
}

// An Order says how the requests of a pair are sent.
type Order uint8

// The orders.
const (
	InTurn  Order = iota // the second after the work of the first
	Swapped              // the first after the work of the second
	AtOnce               // the second while a write of the first is held
)

// Begins reports whether a request is the first of the pair.
func (p Pair) Begins(request int) bool { return p.Second > 0 && p.First == request }

// Ends reports whether a request is the second of the pair.
func (p Pair) Ends(request int) bool { return p.Second > 0 && p.Second == request }

// IsAdjacent reports whether the file has no request between the two.
func (p Pair) IsAdjacent() bool { return p.Second == p.First+1 }

// An Overlap is a place at which a request can wait for another.
type Overlap struct {
	Pair
	Fault    string
	Label    string // of the first request
	Point    Point  // its write that is held
	Instance int    // that makes the write
}
