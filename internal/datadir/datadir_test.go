package datadir

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

const (
	log1      = "00000001.log"
	log2      = "00000002.log"
	log3      = "00000003.log"
	snapshot2 = "00000002.snapshot"
)

var emptyLog = string(fileHead(0))

// start opens a folder as the broker does.
func start(t *testing.T, path string) (d *Dir, entries []string, warning string, err error) {
	t.Helper()
	if d, err = Open(path, func(err error) { t.Fatal(err) }); err != nil {
		return nil, nil, "", err
	}
	t.Cleanup(d.Close)
	err = d.Replay(func(entry []byte) error {
		entries = append(entries, string(entry))
		return nil
	})
	if err == nil {
		warning, err = d.Continue()
	}
	return d, entries, warning, err
}

// mustStart checks the entries of a folder.
func mustStart(t *testing.T, path string, want ...string) *Dir {
	t.Helper()
	d, entries, _, err := start(t, path)
	if err != nil || !slices.Equal(entries, want) {
		t.Fatalf("got %.40q and the error %v, want %.40q", entries, err, want)
	}
	return d
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func add(d *Dir, entries ...string) {
	for _, e := range entries {
		d.Append([]byte(e[:1]), []byte(e[1:]))
	}
}

func replace(t *testing.T, d *Dir, entry string) {
	t.Helper()
	_, err := d.Replace(func(write func(head, body []byte)) error { write([]byte(entry), nil); return nil })
	must(t, err)
}

// files is the content of a folder.
type files map[string]string

func read(t *testing.T, path string) files {
	t.Helper()
	all := files{}
	names, err := os.ReadDir(path)
	must(t, err)
	for _, f := range names {
		data, err := os.ReadFile(filepath.Join(path, f.Name()))
		must(t, err)
		all[f.Name()] = string(data)
	}
	return all
}

// with writes the files to a new folder, with some names and contents in place of theirs. The content "-" leaves a file out.
func (all files) with(t *testing.T, changes ...string) (path string) {
	t.Helper()
	path, changed := t.TempDir(), maps.Clone(all)
	for change := range slices.Chunk(changes, 2) {
		changed[change[0]] = change[1]
	}
	for name, content := range changed {
		if content != "-" {
			must(t, os.WriteFile(filepath.Join(path, name), []byte(content), 0o600))
		}
	}
	return path
}

// stages returns a folder before a cut, between the cut and its snapshot, after that, and after the next cut.
func stages(t *testing.T) (before, cut, after, cutAgain files) {
	path := t.TempDir()
	d := mustStart(t, path)
	add(d, "one", "two")
	before = read(t, path)
	must(t, d.Cut())
	add(d, "three")
	cut = read(t, path)
	replace(t, d, "one and two")
	after = read(t, path)
	must(t, d.Cut())
	add(d, "four")
	return before, cut, after, read(t, path)
}

func TestAppend(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "folder")
	entries := []string{"a", strings.Repeat("b", maxCopied+1), strings.Repeat("c", maxCopied+2), strings.Repeat("d", 3<<20), "e"}
	d := mustStart(t, path)
	add(d, entries...)
	d.Close()
	add(d, "after Close")
	d = mustStart(t, path, entries...)
	if size := len(read(t, path)[log1]); d.Size() != int64(size) {
		t.Errorf("Size is %d, and the log has %d bytes", d.Size(), size)
	}
}

func TestKillDuringAppend(t *testing.T) {
	before, _, _, _ := stages(t)
	log := before[log1]
	first := headSize
	second := first + headerSize + len("one")
	for size := range len(log) {
		want, whole := []string{"one"}, second
		if size < second {
			want, whole = nil, first
		}
		path := before.with(t, log1, log[:size])
		if size < first { // the first start had not marked the folder yet
			whole, path = 0, before.with(t, log1, log[:size], "lock", "")
		}
		d, entries, warning, err := start(t, path)
		wantWarning := fmt.Sprintf("%s ended with an unfinished write of %d bytes", log1, size-whole)
		if err != nil || !slices.Equal(entries, want) || strings.Contains(warning, wantWarning) != (size > whole) {
			t.Fatalf("%d bytes: got %q, the warning %q and the error %v", size, entries, warning, err)
		}
		add(d, "next")
		d.Close()
		mustStart(t, path, append(want, "next")...).Close()
	}
}

func TestKillDuringSnapshot(t *testing.T) {
	before, cut, after, _ := stages(t)
	old, replaced := []string{"one", "two", "three"}, []string{"one and two", "three"}
	for name, tt := range map[string]struct {
		path        string
		want, files []string
	}{
		"the next log is empty":            {before.with(t, log2, ""), old[:2], []string{log1}},
		"the next log has its first line":  {before.with(t, log2, emptyLog), old[:2], []string{log1}},
		"the end of the log is unfinished": {before.with(t, log1, cut[log1][:len(cut[log1])-1], log2, emptyLog), old[:2], []string{log1}},
		"the snapshot is unfinished":       {cut.with(t, unfinishedSnapshot, firstLine), old, []string{log1, log2}},
		"the old log is left":              {after.with(t, log1, cut[log1]), replaced, []string{log2, snapshot2}},
		"there are files of the user":      {after.with(t, "1.log", "x", "notes", "x"), replaced, []string{log2, snapshot2, "1.log", "notes"}},
	} {
		t.Run(name, func(t *testing.T) {
			d := mustStart(t, tt.path, tt.want...)
			if diff := cmp.Diff(slices.Sorted(slices.Values(append(tt.files, "lock"))), slices.Sorted(maps.Keys(read(t, tt.path)))); diff != "" {
				t.Errorf("files (-want +got):\n%s", diff)
			}
			must(t, d.Cut())
			add(d, "next")
			d.Close()
			mustStart(t, tt.path, append(slices.Clone(tt.want), "next")...)
		})
	}
}

func TestFailedSnapshot(t *testing.T) {
	path := t.TempDir()
	d := mustStart(t, path)
	add(d, "one")
	must(t, d.Cut())
	stopped := errors.New("stopped")
	if _, err := d.Replace(func(func(head, body []byte)) error { return stopped }); !errors.Is(err, stopped) {
		t.Fatalf("got the error %v", err)
	}
	add(d, "two")
	mustStart(t, read(t, path).with(t), "one", "two")
	must(t, d.Cut())
	replace(t, d, "both")
	d.Close()
	mustStart(t, path, "both")
}

// wantRejected checks that a folder does not start, and stays as it is.
func wantRejected(t *testing.T, path, want string) {
	t.Helper()
	before := read(t, path)
	d, entries, _, err := start(t, path)
	d.Close()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %q and the error %v, want %q", entries, err, want)
	}
	if diff := cmp.Diff(before, read(t, path)); diff != "" {
		t.Fatalf("the files have changed:\n%s", diff)
	}
}

func TestDamage(t *testing.T) {
	before, cut, after, all := stages(t)
	t.Run("any flipped byte", func(t *testing.T) {
		for _, name := range []string{snapshot2, log2, log3} {
			for i := range len(all[name]) {
				content := []byte(all[name])
				content[i] ^= 0x40
				wantRejected(t, all.with(t, name, string(content)), name)
			}
		}
	})
	t.Run("any cut file but the last", func(t *testing.T) {
		for _, name := range []string{snapshot2, log2} {
			for size := range len(all[name]) {
				wantRejected(t, all.with(t, name, all[name][:size]), name+" is damaged at byte ")
			}
		}
	})
	for name, tt := range map[string]struct{ path, want string }{
		"no snapshot":                  {all.with(t, snapshot2, "-"), snapshot2 + " is missing: " + startOver},
		"no log of a snapshot":         {after.with(t, log2, "-"), log2 + " is missing"},
		"no log in the middle":         {all.with(t, log2, "-"), log2 + " is missing"},
		"no last log":                  {all.with(t, log3, "-"), log3 + " is missing"},
		"no first log":                 {cut.with(t, log1, "-"), " is missing"},
		"no log at all":                {before.with(t, log1, "-"), "has lost its files *.log"},
		"bytes after the end":          {all.with(t, snapshot2, all[snapshot2]+"x"), "more follows its end"},
		"a newer format":               {before.with(t, log1, formatPrefix+"3\n"), `the format is "3", and this release knows only 1 and 2`},
		"an overwritten log":           {before.with(t, log1, "started\n"), "it does not begin as a file of fencepost"},
		"an emptied log":               {before.with(t, log1, ""), "its content is missing"},
		"an emptied log of a snapshot": {after.with(t, log2, ""), "its content is missing"},
		"another program's log":        {files{"lock": "", log1: "started\n"}.with(t), log1 + " is not a file of fencepost: move it, or name another folder"},
	} {
		t.Run(name, func(t *testing.T) { wantRejected(t, tt.path, tt.want) })
	}
	t.Run("zeros after a loss of power, and the advice", func(t *testing.T) {
		log := before[log1]
		path := before.with(t, log1, log+strings.Repeat("\x00", 4096))
		wantRejected(t, path, fmt.Sprintf("cut the file to %d bytes", len(log)))
		must(t, os.Truncate(filepath.Join(path, log1), int64(len(log))))
		mustStart(t, path, "one", "two")
	})
}

func TestLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := t.TempDir()
		first := mustStart(t, path)
		add(first, "one")
		if _, _, _, err := start(t, path); err == nil || !strings.Contains(err.Error(), "lock is locked by another broker") {
			t.Errorf("got the error %v", err)
		}
		time.AfterFunc(lockWait/2, first.Close) // as a killed process does
		mustStart(t, path, "one")
	})
}

func TestFailedAppend(t *testing.T) {
	d := mustStart(t, t.TempDir())
	var got error
	d.fail = func(err error) { got = err }
	d.file.Close()
	add(d, "one")
	if got == nil || !strings.Contains(got.Error(), log1) {
		t.Errorf("got the error %v", got)
	}
}
