//go:build unix

package sweep_test

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestDirectoryOfKilledSweep(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	temp := t.TempDir()
	sweep := func(script string) *commandtest.Process {
		return commandtest.Start(t, []string{"TMPDIR=" + temp}, "", commandtest.Path(t), "sweep", "--parallel", "1", "--env", "DIR={dir}", "--", "sh", "-c", script)
	}
	glob := func(pattern string) []string {
		paths, _ := filepath.Glob(filepath.Join(temp, pattern))
		return paths
	}
	// running returns a sweep whose program has created a file.
	running := func(file string) *commandtest.Process {
		p := sweep(`touch "$DIR/` + file + `"; exec sleep 600`)
		commandtest.WaitUntil(t, "the program has created "+file, func() bool { return glob("*/"+file) != nil })
		return p
	}
	stranger := filepath.Join(temp, "fencepost-mine")
	if os.Mkdir(stranger, 0o700) != nil || os.WriteFile(stranger+".lock", []byte("123\n"), 0o600) != nil {
		t.Fatal("cannot create the user's own files")
	}

	alive := running("alive")
	running("killed").Signal(t, syscall.SIGKILL)
	if glob("*/killed") == nil {
		t.Fatal("the killed sweep has left no directory")
	}
	sweep("exit 3").Wait(t)
	if glob("*/killed") != nil || glob("*/alive") == nil {
		t.Errorf("the next sweep leaves %q, want only the file of the sweep that runs", glob("*/*"))
	}
	alive.Signal(t, syscall.SIGINT)
	if left := glob("*"); !slices.Equal(left, []string{stranger, stranger + ".lock"}) {
		t.Errorf("%q are left, want only the user's own files", left)
	}
}
