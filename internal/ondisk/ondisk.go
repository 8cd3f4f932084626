// Package ondisk has what the packages that write to the folder of --data need to know about a file.
package ondisk

import (
	"errors"
	"io/fs"
	"os"
)

// Exists reports whether a path is taken. It also counts a link without a target, and a file that cannot be examined.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
