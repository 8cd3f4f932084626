package recordfile

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
)

const gzipMagic = "\x1f\x8b\x08"

// unpack returns the content of gzip data, which may have at most limit bytes. It returns other data as it is.
func unpack(data []byte, limit int64, memory *Memory) ([]byte, error) {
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
	if err := memory.reserve(size-int64(len(data)), 0); err != nil { // the packed bytes are counted already
		return nil, err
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
