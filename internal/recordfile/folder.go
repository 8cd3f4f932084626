package recordfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
)

// MaxFiles is the highest number of files in a folder, with the hidden ones. Together they may have MaxFileSize, also when they are unpacked.
const MaxFiles = 100_000

// readFolder reads one record from each file of a folder.
func readFolder(dir string, o Options) (*File, error) {
	names, err := listFolder(dir, MaxFiles)
	if err != nil {
		return nil, err
	}
	names, skipped := skipOthers(names)
	if err := checkFiles(dir, names, MaxFileSize); err != nil {
		return nil, err
	}
	all := &File{Names: names}
	o.inFolder = true
	for i, name := range names {
		path := filepath.Join(dir, name)
		f, err := readFile(path, o, MaxFileSize-all.size)
		if err != nil {
			return nil, err
		}
		all.size += f.size
		if all.size > MaxFileSize {
			return nil, fmt.Errorf("%s: the files have more than %d bytes together when they are unpacked", dir, MaxFileSize)
		}
		if len(f.Records) != 1 {
			return nil, fmt.Errorf("%s has %d records: want one in each file of a folder, as JSON or as one line", text.Printable(path), len(f.Records))
		}
		all.Records = append(all.Records, f.Records[0])
		all.Plain = append(all.Plain, f.Plain[0])
		all.Lines = append(all.Lines, i+1)
		all.Note = cmp.Or(all.Note, f.Note)
	}
	all.Note = cmp.Or(all.Note, all.noteOnStrayFile(dir))
	if len(skipped) > 0 {
		all.Note = strings.TrimSuffix(noteOnSkipped(dir, skipped)+"\n"+all.Note, "\n")
	}
	return all, nil
}

// noRecord matches the name of a README, of an editor's backup, and of the files that Windows leaves in a folder.
var noRecord = text.Regexp(`(?i)^(readme(\.(md|markdown|txt|rst|adoc))?|.*(~|\.bak|\.orig|\.swp)|#.*#|thumbs\.db|desktop\.ini)$`)

// skipOthers separates the names of records from the others. If a folder has only others, they are meant as its records.
func skipOthers(names []string) (records, skipped []string) {
	for _, name := range names {
		if noRecord().MatchString(name) {
			skipped = append(skipped, name)
		} else {
			records = append(records, name)
		}
	}
	if len(records) == 0 {
		return names, nil
	}
	return records, skipped
}

// maxNamed is the number of skipped files that a note names.
const maxNamed = 5

func noteOnSkipped(dir string, names []string) string {
	return fmt.Sprintf("%s: skipped %s, because a README, a backup or a system file is no record", dir, text.Printable(text.JoinAnd(text.FirstFew(names, maxNamed))))
}

// listFolder returns the names in a folder in their natural order, without hidden ones such as .gitkeep.
func listFolder(dir string, limit int) ([]string, error) {
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	names, err := folder.Readdirnames(limit + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if len(names) > limit {
		return nil, fmt.Errorf("%s: the folder has more than %d files", dir, limit)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, ".") })
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no files: want one file for each record", dir)
	}
	sortNaturally(names)
	return names, nil
}

// checkFiles returns an error unless all names are of regular files, which together have at most limit bytes.
func checkFiles(dir string, names []string, limit int64) error {
	var size int64
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		size += info.Size()
		switch {
		case info.IsDir():
			return fmt.Errorf("%s is a folder in a folder: want only files; give each folder its own --input", text.Printable(path))
		case !info.Mode().IsRegular(): // a pipe without a writer would block forever
			return fmt.Errorf("%s is not a regular file", text.Printable(path))
		case size > limit:
			return fmt.Errorf("%s: the files have more than %d bytes together", dir, limit)
		}
	}
	return nil
}

var number = text.Regexp(`[0-9]+`)

// sortNaturally sorts names as a file manager does: order.json, order-2.json, Order-10.json.
func sortNaturally(names []string) {
	keys := make(map[string]string, len(names))
	for _, name := range names {
		key := strings.ReplaceAll(strings.ToLower(name), ".", "\x00") // a dot comes before all else
		keys[name] = number().ReplaceAllStringFunc(key, func(digits string) string {
			digits = strings.TrimLeft(digits, "0")
			return fmt.Sprintf("%03d%s", len(digits), digits) // the longer number is the larger one
		})
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(keys[a], keys[b]), cmp.Compare(a, b)) })
}

// noteOnStrayFile returns a note if only some values of a folder are JSON. Another file may be there by mistake, or be broken on purpose.
func (f *File) noteOnStrayFile(dir string) string {
	isJSON := func(r readback.Record) bool { return json.Valid(r.Value) }
	if !slices.ContainsFunc(f.Plain, isJSON) {
		return ""
	}
	for i, r := range f.Plain {
		if r.Value != nil && !isJSON(r) {
			return text.Printable(filepath.Join(dir, f.Names[i])) + ": the value is not JSON; each file is sent as a record, also this one"
		}
	}
	return ""
}
