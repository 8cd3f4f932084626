package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// ReadFile returns the bytes of a file or a pipe, or an error if there are more than limit.
func ReadFile(path string, limit int64) ([]byte, error) {
	recordRead(path)
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() <= limit {
		data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
		n, err := data.ReadFrom(io.LimitReader(f, limit+1))
		if err != nil {
			return nil, err
		}
		if n <= limit {
			return data.Bytes(), nil
		}
	}
	return nil, fmt.Errorf("%s: the file has more than %d bytes", path, limit)
}

// CreateFile writes a new file, and leaves no partial one. If the file exists, the error is os.ErrExist.
func CreateFile(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
