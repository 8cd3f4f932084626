package datadir

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"
)

// A file begins with its head: firstLine, and the size that the file had at the last clean stop, as 64 bits with their CRC-32C. That size
// is at the start, because a broken copy may lack the end of the file and all other files. Format 1 has only its first line there.
//
// Each entry then has a header of three big-endian numbers of 32 bits: its length, its CRC-32C, and
// the CRC-32C of these two numbers. Without the third, a damaged length would look like an unfinished write, and the rest of the
// file would be dropped. An empty entry ends a snapshot, and a log that has a successor.
//
// The number of the format also covers the entries, see package saved. Every later release has to read formats 1 and 2.
const (
	formatPrefix = "fencepost data, format "
	firstLine1   = formatPrefix + "1\n"
	firstLine    = formatPrefix + "2\n"
	headSize     = len(firstLine) + 12
	headerSize   = 12

	// bufferSize is small, so that most bytes of a large entry bypass the buffer.
	bufferSize = 16 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// fileHead returns the head of a file. stopSize is 0 before the first clean stop.
func fileHead(stopSize int64) []byte {
	head := binary.BigEndian.AppendUint64([]byte(firstLine), uint64(stopSize))
	return binary.BigEndian.AppendUint32(head, crc32.Checksum(head, castagnoli))
}

// isUnfinishedHead reports whether a kill during the first write can have left a file with this content.
func isUnfinishedHead(content []byte) bool {
	isShorterThan := func(head string) bool { return len(content) < len(head) && strings.HasPrefix(head, string(content)) }
	return isShorterThan(string(fileHead(0))) || isShorterThan(firstLine1)
}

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
	errChecksum = damage("wrong checksum")
	errNoHead   = damage("its content is missing")
	errForeign  = damage("it does not begin as a file of fencepost")
)

// errUnfinished means that a file ends within an entry.
var errUnfinished = errors.New("unfinished write")

// A reader reads one file.
type reader struct {
	in    *bufio.Reader
	size  int64
	valid int64 // the bytes before the next entry
	entry []byte

	isFormat1 bool
	stopSize  int64 // see fileHead
}

func newReader(f *os.File) (*reader, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return &reader{in: bufio.NewReaderSize(f, bufferSize), size: info.Size()}, nil
}

func (r *reader) readHead() error {
	start, err := r.in.Peek(int(min(r.size, int64(headSize))))
	if err != nil {
		return err
	}
	line, _, _ := strings.Cut(string(start), "\n")
	version, isOurs := strings.CutPrefix(line, formatPrefix)
	switch {
	case isUnfinishedHead(start):
		return errNoHead
	case !isOurs:
		return errForeign
	case strings.HasPrefix(string(start), firstLine1):
		r.isFormat1, r.valid = true, int64(len(firstLine1))
	case !strings.HasPrefix(string(start), firstLine):
		return fmt.Errorf("the format is %.8q, and this release knows only 1 and 2: use the release that wrote the folder", version)
	case len(start) < headSize:
		return errNoHead
	default:
		stopSize := int64(binary.BigEndian.Uint64(start[len(firstLine):]))
		if !bytes.Equal(start, fileHead(stopSize)) {
			return errChecksum
		}
		r.stopSize, r.valid = stopSize, int64(headSize)
	}
	_, err = r.in.Discard(int(r.valid))
	return err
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
	if err := r.readHead(); err != nil {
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
