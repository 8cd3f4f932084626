package datadir

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"
)

// A file begins with firstLine. Each entry then has a header of three big-endian numbers of 32 bits: its length, its CRC-32C, and
// the CRC-32C of these two numbers. Without the third, a damaged length would look like an unfinished write, and the rest of the
// file would be dropped. An empty entry ends a snapshot, and a log that has a successor.
//
// The number of the format also covers the entries, see package saved. Every later release has to read format 1.
const (
	formatPrefix = "fencepost data, format "
	firstLine    = formatPrefix + "1\n"
	headerSize   = 12

	// bufferSize is small, so that most bytes of a large entry bypass the buffer.
	bufferSize = 16 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func header(head, body []byte) (h [headerSize]byte) {
	binary.BigEndian.PutUint32(h[:], uint32(len(head)+len(body)))
	binary.BigEndian.PutUint32(h[4:], crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, body))
	binary.BigEndian.PutUint32(h[8:], crc32.Checksum(h[:8], castagnoli))
	return h
}

// A damage says what is wrong with the bytes of a file.
type damage string

func (d damage) Error() string { return string(d) }

const (
	errChecksum    = damage("wrong checksum")
	errNoFirstLine = damage("its content is missing")
	errForeign     = damage("it does not begin as a file of fencepost")
)

// errUnfinished means that a file ends within an entry.
var errUnfinished = errors.New("unfinished write")

// A reader reads one file.
type reader struct {
	in    *bufio.Reader
	size  int64
	valid int64 // the bytes before the next entry
	entry []byte
}

func newReader(f *os.File) (*reader, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return &reader{in: bufio.NewReaderSize(f, bufferSize), size: info.Size()}, nil
}

func (r *reader) readFirstLine() error {
	start, err := r.in.Peek(int(min(r.size, int64(len(firstLine)))))
	if err != nil {
		return err
	}
	version, isOurs := strings.CutPrefix(string(start), formatPrefix)
	switch {
	case string(start) == firstLine:
		r.valid = int64(len(firstLine))
		_, err = r.in.Discard(len(firstLine))
		return err
	case strings.HasPrefix(firstLine, string(start)):
		return errNoFirstLine
	case isOurs:
		return fmt.Errorf("the format is %q, and this release knows only 1: use the release that wrote the folder", strings.TrimSpace(version))
	}
	return errForeign
}

// next returns an entry, which is valid until the next call.
func (r *reader) next() ([]byte, error) {
	rest := r.size - r.valid
	if rest < headerSize {
		return nil, errUnfinished
	}
	h, err := r.in.Peek(headerSize)
	if err != nil {
		return nil, err
	}
	if crc32.Checksum(h[:8], castagnoli) != binary.BigEndian.Uint32(h[8:]) {
		return nil, errChecksum
	}
	length, checksum := int64(binary.BigEndian.Uint32(h)), binary.BigEndian.Uint32(h[4:])
	if length > rest-headerSize {
		return nil, errUnfinished
	}
	if int64(cap(r.entry)) < headerSize+length {
		r.entry = make([]byte, headerSize+length)
	}
	if _, err := io.ReadFull(r.in, r.entry[:headerSize+length]); err != nil {
		return nil, err
	}
	entry := r.entry[headerSize : headerSize+length]
	if crc32.Checksum(entry, castagnoli) != checksum {
		return nil, errChecksum
	}
	return entry, nil
}

// each calls apply for the entries of the file. ended reports whether the file has the empty entry.
func (r *reader) each(apply func(entry []byte) error) (ended bool, err error) {
	if err := r.readFirstLine(); err != nil {
		return false, err
	}
	for r.valid < r.size {
		if ended {
			return false, damage("more follows its end")
		}
		entry, err := r.next()
		if err != nil {
			return false, err
		}
		ended = len(entry) == 0
		if !ended {
			if err := apply(entry); err != nil {
				return false, err
			}
		}
		r.valid += headerSize + int64(len(entry))
	}
	return ended, nil
}
