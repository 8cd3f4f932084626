package recordfile

import (
	"fmt"
	"os"

	"github.com/fencepostmq/fencepost/internal/text"
)

// The least memory that a sweep needs for its input. Parallel runs and the outputs need more.
const (
	minCopies    = 6    // of each byte: as bytes, as text and as records, and in the brokers of the runs
	minPerRecord = 1000 // bytes, for its structs and its entries in the index of words
)

// Memory adds up what the files of an input need. A nil Memory has no limit.
type Memory struct {
	Limit int64 // what the process may use, in bytes, or 0 if that is not known

	size, records int64
}

// reserve adds some bytes and records of a file, and returns an error if the input no longer fits.
func (m *Memory) reserve(size int64, records int) error {
	if m == nil || m.Limit == 0 {
		return nil
	}
	m.size += size
	m.records += int64(records)
	if m.size*minCopies > m.Limit {
		return fmt.Errorf("the input has %d MiB when it is unpacked, and needs at least %d times that of memory, but there are only %d MiB: use fewer records",
			m.size>>20, minCopies, m.Limit>>20)
	}
	if need := m.size*minCopies + m.records*minPerRecord; need > m.Limit {
		return fmt.Errorf("the input has %d records, and needs at least %d MiB of memory, but there are only %d MiB: use fewer records", m.records, need>>20, m.Limit>>20)
	}
	return nil
}

// readFile reserves the size of a file before it reads it. The size of a pipe is known only afterwards.
func (m *Memory) readFile(path string) ([]byte, error) {
	var known int64
	if info, err := os.Stat(path); err == nil && info.Size() <= MaxFileSize { // otherwise ReadFile has the error
		known = info.Size()
	}
	if err := m.reserve(known, 0); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	data, err := text.ReadFile(path, MaxFileSize)
	if err != nil {
		return nil, err
	}
	if err := m.reserve(int64(len(data))-known, 0); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}
