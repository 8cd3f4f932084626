package producer

// A Tag is the high digits that all producer ids of one broker share. It keeps them apart from the ids of an earlier broker
// at the same address, which clients may still have. Zero is no tag.
//
// Requests, responses, logs of partitions and facts have the whole id. Only fault rules and texts for users have the short id.
type Tag int64

const (
	// tagStep divides every tag, so a whole id ends in its short id.
	tagStep = 100_000_000
	// Tags is the number of tags. It keeps ids below 2^53, because JavaScript rounds larger numbers.
	Tags = 90_000_000
)

// NthTag returns a tag for n from 0 to Tags-1. It is never zero.
func NthTag(n int64) Tag { return Tag((n + 1) * tagStep) }

// TagOf returns the tag of a whole id.
func TagOf(id int64) Tag { return Tag(id - id%tagStep) }

// Short returns an id without the tag. An id with another tag stays whole.
func (t Tag) Short(id int64) int64 {
	if TagOf(id) != t {
		return id
	}
	return id - int64(t)
}
