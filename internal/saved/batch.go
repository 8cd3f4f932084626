package saved

import "encoding/binary"

// The entry of a batch has the letter B, the topic id, the number of the partition, and the batch as a Fetch returns it.
const (
	batchTag      = 'B'
	batchHeadSize = 1 + len(TopicID{}) + 4
)

// AppendBatchHead appends what precedes a batch in its entry.
func AppendBatchHead(to []byte, p Partition) []byte {
	to = append(to, batchTag)
	to = append(to, p.TopicID[:]...)
	return binary.BigEndian.AppendUint32(to, uint32(p.Number))
}

// CutBatch returns the parts of a batch's entry. ok is false for the entry of a Change.
func CutBatch(entry []byte) (p Partition, batch []byte, ok bool) {
	if len(entry) < batchHeadSize || entry[0] != batchTag {
		return p, nil, false
	}
	p.TopicID = TopicID(entry[1:])
	p.Number = int32(binary.BigEndian.Uint32(entry[1+len(p.TopicID):]))
	return p, entry[batchHeadSize:], true
}
