package recordfile

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
)

const gzipMagic = "\x1f\x8b\x08"

// minCopies is how often a sweep has its input in memory at least: as bytes, as text and as records, and in the brokers of its runs.
const minCopies = 6

// unpack returns the content of gzip data, which may have at most limit bytes. It returns other data as it is.
func unpack(data []byte, limit, memory int64) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte(gzipMagic)) {
		return data, nil
	}
	// The first pass only counts, so that a small file that unpacks to gigabytes takes no memory.
	size, err := gunzip(io.Discard, data, limit+1)
	if err != nil {
		return nil, fmt.Errorf("cannot unpack the gzip file: %w", err)
	}
	if size > limit {
		return nil, fmt.Errorf("the input has more than %d bytes when it is unpacked", MaxFileSize)
	}
	if memory > 0 && size*minCopies > memory {
		return nil, fmt.Errorf("the input has %d MiB when it is unpacked, and needs at least %d times that of memory, but there are only %d MiB: use fewer records",
			size>>20, minCopies, memory>>20)
	}
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err = gunzip(content, data, size)
	return content.Bytes(), err
}

func gunzip(to io.Writer, data []byte, limit int64) (size int64, err error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return 0, err
	}
	return io.Copy(to, io.LimitReader(r, limit))
}
