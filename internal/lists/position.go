package lists

// A Position is an optional index of a list, such as the input record that a fault is aimed at.
// A Position counts from 1, and 0 means that there is no index. Do not change this, because saved recordings store positions.
type Position int

// At returns the position of an index. The index -1 gives none.
func At(index int) Position { return Position(index + 1) }

// Index returns the index, or -1 for none.
func (p Position) Index() int { return int(p) - 1 }

// IsSet reports whether there is an index.
func (p Position) IsSet() bool { return p > 0 }
