package stage

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// writeTemplate replaces the file at once, because another instance may be reading it.
// It escapes no value, because it knows no format. An XML file needs the parts of a URL that has an &.
func (v *Variables) writeTemplate(t spec.Template, instance int) error {
	path, content, mode := filepath.Join(v.dir, t.Name), v.Expand(t.Text, instance), os.FileMode(0o644)
	if t.Executable {
		mode = 0o755
		// A process that another run starts meanwhile would inherit the open file, and the script would be "text file busy".
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	if err := os.WriteFile(path+".new", []byte(content), mode); err != nil {
		return fmt.Errorf("--template: %w", err)
	}
	return os.Rename(path+".new", path)
}
