package spec

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Sources are the files and folders that a command reads, so that its report replaces none of them.
type Sources []source

type source struct {
	of, path string
	isWhole  bool // if path is a folder, each file in it is read
}

// Add adds some files. of is the flag that names them.
func (s *Sources) Add(of string, paths ...string) {
	for _, path := range paths {
		*s = append(*s, source{of: of, path: path})
	}
}

// AddWithImports adds a file, and those that read opens with it. It does not call read for a pipe, which has its content only once.
func (s *Sources) AddWithImports(of, path string, read func()) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		s.Add(of, append(text.FilesReadBy(read), path)...)
	}
}

// Sources returns the files of a program. It ignores errors, because New reports them.
func (p *Program) Sources() (s Sources) {
	for _, entry := range p.Inputs {
		s = append(s, source{of: "--input", path: valueOf(entry), isWhole: true})
	}
	s.Add("--env-file", p.EnvFile)
	s.Add("--template", p.Templates...)
	for _, entry := range p.Responses {
		s.Add("--response", valueOf(entry))
	}
	s.AddWithImports("--requests", p.Requests, func() { p.readRequests() }) // see above
	for _, entry := range slices.Concat(p.Schemas.Values, p.Schemas.Keys) {
		for _, path := range pathsIn("", valueOf(entry)) { // it may have bare: before it, and a message after it
			s.AddWithImports("a schema", path, func() { schema.Load(schema.Flags{Values: []string{entry}}, "") }) // see above
		}
	}
	for _, entry := range p.Dependencies { // the file of a stub, or a certificate in a URL
		s.Add("--dependency", slices.Concat(pathsIn("", valueOf(entry)), pathsIn(p.Dir, valueOf(entry)))...)
	}
	for _, entry := range p.Env {
		s.Add("--env", pathsIn(p.Dir, valueOf(entry))...)
	}
	for _, line := range slices.Concat(p.Command, p.Processes, []string{p.Setup, p.Teardown, p.Effects, p.Disturb, p.Signal}) {
		s.Add("a command", pathsIn(p.Dir, line)...)
	}
	return s
}

func valueOf(entry string) string {
	_, value, _ := strings.Cut(entry, "=")
	return value
}

var (
	// bareWord matches a word of a shell line, the value of a flag or of a URL's parameter, and an element of a class path.
	bareWord = text.Regexp(`(?:\b[A-Za-z]:[\\/])?[^\s'"=:,;&|<>()@?]+`)
	// quotedWord matches a path that may have spaces.
	quotedWord = text.Regexp(`'[^']*'|"[^"]*"`)
)

// pathsIn returns the paths that a command line may name, as in: python app.py --config=app.json.
func pathsIn(dir, line string) (paths []string) {
	whole := strings.TrimPrefix(strings.TrimPrefix(line, "stub:"), "bare:")
	for _, word := range slices.Concat([]string{whole, valueOf(line)}, bareWord().FindAllString(line, -1), quotedWord().FindAllString(line, -1)) {
		word = strings.Trim(word, `'"`)
		if strings.HasPrefix(word, "/dev/") {
			continue // /dev/stderr may lead to a regular file, which nobody reads
		}
		if program, err := exec.LookPath(word); err == nil && word == filepath.Base(word) {
			paths = append(paths, program)
		}
		if dir != "" && !filepath.IsAbs(word) {
			word = filepath.Join(dir, word)
		}
		paths = append(paths, word)
	}
	return paths
}

// CheckReport returns an error if a report at a path would replace one of the files, or would become a record of an input folder.
func (s Sources) CheckReport(path string) error {
	if path == "" {
		return nil
	}
	report, err := os.Stat(path)
	if err == nil && !report.Mode().IsRegular() {
		return nil // such as /dev/null
	}
	folder, _ := os.Stat(filepath.Dir(path))
	for _, source := range s {
		if source.isWhole && isAt(folder, source.path) {
			return fmt.Errorf("--report %s is in the folder of %s, in which each file is a record: write the report to another folder", path, source.of)
		}
		for _, file := range source.files() {
			if isAt(report, file) {
				return fmt.Errorf("--report %s would replace %s, a file of %s: write the report to another file", path, file, source.of)
			}
		}
	}
	return nil
}

// files also returns those in a folder, because each may be a link.
func (s source) files() []string {
	files := []string{s.path}
	if info, err := os.Stat(s.path); err == nil && info.IsDir() && s.isWhole {
		entries, _ := os.ReadDir(s.path)
		for _, entry := range entries {
			files = append(files, filepath.Join(s.path, entry.Name()))
		}
	}
	return files
}

// isAt reports whether a path leads to a file, which may be nil.
func isAt(file os.FileInfo, path string) bool {
	other, err := os.Stat(path)
	return err == nil && file != nil && os.SameFile(file, other)
}
