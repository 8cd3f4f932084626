package spec

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A Template is a file that each run has in its directory, with the placeholders replaced.
type Template struct {
	Name, Text string
	Executable bool
}

// Limits of templates.
const (
	maxTemplates    = 100
	maxTemplateSize = 16 << 20
)

// ReadTemplates reads files of text. They become UTF-8 with LF, without a byte order mark.
func ReadTemplates(paths []string) (all []Template, err error) {
	if len(paths) > maxTemplates {
		return nil, fmt.Errorf("%d files of --template: want at most %d", len(paths), maxTemplates)
	}
	for _, path := range paths {
		data, err := text.ReadFile(path, maxTemplateSize)
		if err != nil {
			return nil, fmt.Errorf("--template: %w", err)
		}
		info, err := os.Stat(path)
		t := Template{Name: filepath.Base(path), Executable: err == nil && info.Mode()&0o100 != 0}
		if t.Text, err = text.Normalize(data); err != nil {
			return nil, fmt.Errorf("--template %s: %w", path, err)
		}
		if slices.ContainsFunc(all, func(other Template) bool { return other.Name == t.Name }) {
			return nil, fmt.Errorf("--template: two files are named %s, and both would be copied to {dir}/%[1]s", t.Name)
		}
		all = append(all, t)
	}
	return all, nil
}
