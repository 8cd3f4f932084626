package wire

import "unsafe"

// AttachedRecords returns the records that follow first in the coming Fetch response, see AttachRecords.
func (c *Conn) AttachedRecords(first []byte) [][]byte {
	if len(first) == 0 {
		return nil
	}
	return c.out.attached[unsafe.SliceData(first)]
}
