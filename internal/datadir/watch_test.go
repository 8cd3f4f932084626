//go:build unix

package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Windows lets nobody delete an open file.
func TestFileIsGone(t *testing.T) {
	_, _, _, all := stages(t)
	for _, name := range []string{".", "lock", snapshot2, log2, log3} {
		for how, remove := range map[string]func(string) error{"deleted": os.RemoveAll, "moved": func(s string) error { return os.Rename(s, s+"-moved") }} {
			t.Run(name+" "+how, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					path := all.with(t)
					d := mustStart(t, path, "one and two", "three", "four")
					failures := make(chan error, 10)
					d.mu.Lock()
					d.fail = func(err error) { failures <- err }
					d.mu.Unlock()
					<-time.After(time.Minute)
					if len(failures) > 0 {
						t.Fatal(<-failures)
					}
					must(t, remove(filepath.Join(path, name)))
					select {
					case err := <-failures:
						if !strings.Contains(err.Error(), "was deleted, moved or cut") {
							t.Error(err)
						}
					case <-time.After(time.Second):
						t.Error("nothing has failed")
					}
				})
			})
		}
	}
}

func TestLogIsCut(t *testing.T) {
	for _, size := range []int64{0, int64(headSize)} {
		path := t.TempDir()
		d := mustStart(t, path)
		add(d, "one")
		var got error
		d.mu.Lock()
		d.fail = func(err error) { got = err }
		d.mu.Unlock()
		must(t, os.Truncate(filepath.Join(path, log1), size))
		if size == 0 {
			add(d, "two")
		}
		d.Close()
		if got == nil {
			t.Errorf("a cut to %d bytes is not noticed", size)
		}
	}
}
