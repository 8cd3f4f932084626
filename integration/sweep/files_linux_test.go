package sweep_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func writeIn(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// shipper is a correct producer that deletes each file of inbox once Kafka has it.
func shipper(t *testing.T) string {
	return `for f in inbox/*; do ` + commandtest.Kcat(t) + ` -P -X enable.idempotence=true -t orders -b "$KAFKA_BOOTSTRAP_SERVERS" <"$f" && rm "$f" && echo shipped || exit; done`
}

func TestRunsWorkInCopies(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for line, keepsFiles := range map[string]bool{
		"./fencepost sweep --list": true, "./fencepost init": true, "./fencepost records orders --save new.jsonl": true, "./fencepost --dependency API=stub": true,
		"FENCEPOST_CONFINE=false ./fencepost sweep --list": true, "./fencepost records orders --save new.jsonl --confine=false": true,

		"./fencepost": false, "./fencepost --env A=1": false, "./fencepost --confine --may-write inbox": false,
		"./fencepost init --may-write inbox": false, "./fencepost records orders --save new.jsonl --may-write .": false,
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			dir := confinedFolder(t)
			file := writeIn(t, dir, "inbox/1", "o-1\n")
			writeIn(t, dir, "ship", shipper(t))
			code, stdout, stderr := runToEnd(t, slices.Concat([]string{"env", "-C", dir}, strings.Fields(line), []string{"--", "sh", "ship"})...)
			if _, err := os.Stat(file); code != 0 || (err == nil) != keepsFiles || strings.Contains(stdout+stderr, "refused") {
				t.Errorf("exit code %d, %v:\n%s%s", code, err, stderr, stdout)
			}
		})
	}
}

// A single run works in the folder itself.
func TestRepeatKeepsFiles(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	dir := confinedFolder(t)
	writeIn(t, dir, "inbox/1", "o-1\n")
	writeIn(t, dir, "ship", strings.Replace(shipper(t), "idempotence=true", "idempotence=false", 1))
	_, r := sweepInFolder(t, dir, "--only", "produce/after/disconnect", "--", "sh", "ship")
	if len(r.Findings) == 0 || !strings.HasPrefix(r.Findings[0].Repeat, "fencepost sweep ") {
		t.Errorf("want a finding that a sweep repeats, got %+v", r.Findings)
	}
}

func TestCommandsShareTheCopy(t *testing.T) {
	t.Parallel()
	// The second start has to find the line of the first.
	const script = `echo start >>log; [ "$FENCEPOST_CELL" = none ] || [ "$(grep -c start log)" = 1 ] || touch restarted; exec ./service relay {dir}`
	r, _ := sweepScript(t, script, "--setup", "[ ! -e log ] && echo setup >log", "--effects", "grep setup log", "--teardown", `[ "$FENCEPOST_CELL" = none ] || rm restarted`)
	if wantFinding(t, r, problem{outcome: cell.Duplicated}); len(r.Notes) > 0 {
		t.Errorf("got the notes %v", r.Notes)
	}
}

// The test holds a lock on a file of the project, and the program takes the same lock. That works only if each run has its own copy.
func TestLargeProjectIsCopied(t *testing.T) {
	t.Parallel()
	dir := confinedFolder(t)
	for i := range 600 {
		writeIn(t, dir, fmt.Sprint("src/", i), "")
	}
	locked, err := os.Open(filepath.Join(dir, "src/0"))
	if err != nil {
		t.Fatal(err)
	}
	defer locked.Close()
	if err := syscall.Flock(int(locked.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	code, r := sweepInFolder(t, dir, "--input", "orders=orders.jsonl", "--only", "offset_commit/before/kill/first", "--expect", "at-least-once",
		"--", "sh", "-c", `flock --nonblock 3 3<src/0 && { [ "$FENCEPOST_CELL" = none ] || echo 1 >>spool; } && exec ./service relay {dir}`)
	if _, err := os.Stat(filepath.Join(dir, "spool")); err == nil || code != 0 || hasNote(r, note.Refused) {
		t.Errorf("exit code %d, %v, with the notes %v", code, err, r.Notes)
	}
}

// The project is not in /tmp, where the test's own directories are.
func TestSharedTempDirectoryIsKept(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	dir, err := os.MkdirTemp("/var/tmp", "project")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	shared := confinedFolder(t)
	file := writeIn(t, shared, "inbox/1", "o-1\n")
	code, r := sweepInFolder(t, dir, "--list", "--", "sh", "-c", "cd "+shared+"; "+shipper(t))
	if _, err := os.Stat(file); err != nil || code != 2 || !strings.Contains(r.Error, "--may-write "+filepath.Dir(file)) {
		t.Errorf("exit code %d, %v: %s", code, err, r.Error)
	}
	code, r = sweepInFolder(t, dir, "--only", "produce/*/retriable/first", "--", "sh", "-c", `cd "$TMPDIR" && mkdir inbox && echo o-1 >inbox/1 && `+shipper(t))
	if code != 0 || len(r.Cells) == 0 {
		t.Errorf("with a spool in TMPDIR: exit code %d after %d cells: %s", code, len(r.Cells), r.Error)
	}
}

func TestMayWriteNewDirectoryWithDot(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for name, flags := range map[string][]string{"a flag": {"--may-write", ".nyc_output/"}, "a scenario file": {"--scenario", "coverage.yaml"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := confinedFolder(t)
			writeIn(t, dir, "inbox/1", "o-1\n")
			writeIn(t, dir, "coverage.yaml", "sweep: {may-write: .nyc_output/}")
			code, r := sweepInFolder(t, dir, append(flags, "--list", "--", "sh", "-c", "mkdir -p .nyc_output && touch .nyc_output/out.json && "+shipper(t))...)
			if _, err := os.Stat(filepath.Join(dir, ".nyc_output/out.json")); err != nil || code != 0 {
				t.Errorf("exit code %d, %v: %s", code, err, r.Error)
			}
		})
	}
}

func TestRefusedWrites(t *testing.T) {
	t.Parallel()
	const thenServe = "; exec ./service relay {dir}" // it writes a record again after the kill
	outside := func(t *testing.T) (dir, file string) {
		dir = confinedFolder(t)
		file = writeIn(t, dir, "state", "old")
		if err := os.Chmod(file, 0o666); err != nil {
			t.Fatal(err)
		}
		return dir, file
	}
	t.Run("in every run", func(t *testing.T) {
		t.Parallel()
		dir, file := outside(t)
		r, _ := sweepScript(t, "echo new >"+file+"; touch "+dir+"/$FENCEPOST_RUN"+thenServe)
		wantNote(t, r, note.Refused, "--may-write "+dir)
		if wantFinding(t, r, problem{outcome: cell.Duplicated}); len(r.Notes) != 1 || readFile(t, file) != "old" {
			t.Errorf("the file has %q, and the notes are %v", readFile(t, file), r.Notes)
		}
	})
	t.Run("only after a fault", func(t *testing.T) {
		t.Parallel()
		dir, file := outside(t)
		script := `[ "$FENCEPOST_CELL" = none ] || printf new >` + file + thenServe
		r, code := sweepScript(t, script)
		if code != 3 || r.Cells[0].Outcome != cell.Undecided || !(data{"--may-write " + dir}).in(r.Findings[0].Advice) {
			t.Errorf("exit code %d: %+v", code, r.Findings)
		}
		r, _ = sweepScript(t, script, "--may-write", dir)
		if wantFinding(t, r, problem{outcome: cell.Duplicated}); readFile(t, file) != "new" {
			t.Error("--may-write has not opened the file")
		}
	})
	t.Run("housekeeping", func(t *testing.T) {
		t.Parallel()
		dir, _ := outside(t)
		r, _ := sweepScript(t, `[ "$FENCEPOST_CELL" = none ] || mkdir `+dir+"/__pycache__"+thenServe)
		_, err := os.Stat(filepath.Join(dir, "__pycache__"))
		if wantFinding(t, r, problem{outcome: cell.Duplicated}); len(r.Notes) > 0 || err == nil {
			t.Errorf("got the notes %v, and %v", r.Notes, err)
		}
	})
}

// The lines of another run would hide that the program loses a record.
func TestEffectsOfOtherRuns(t *testing.T) {
	t.Parallel()
	sweepIn := func(t *testing.T, dir string, flags ...string) string {
		output, _ := inProject(t, dir, slices.Concat([]string{"sweep", "--input", "orders=orders.jsonl", "--only", "offset_commit/after/kill/first",
			"--effects", "cat out/ledger-*"}, flags, []string{"--", "./service", "ledger", "out", "commits-first"})...)
		return output
	}
	newFolder := func(t *testing.T) string {
		dir := confinedFolder(t)
		writeIn(t, dir, "out/ledger-old", "o-old\n")
		return dir
	}
	t.Run("from an earlier start", func(t *testing.T) {
		t.Parallel()
		dir := newFolder(t)
		for _, id := range regexp.MustCompile(`o-\d+`).FindAllString(readFile(t, filepath.Join(dir, "orders.jsonl")), -1) {
			writeIn(t, dir, "out/ledger-"+id, id+"\n")
		}
		wantMatches(t, sweepIn(t, dir), "--effects prints all its lines before the program has got the input.*--setup")
	})
	t.Run("in a shared folder", func(t *testing.T) {
		t.Parallel()
		wantMatches(t, sweepIn(t, newFolder(t), "--may-write", "out"), "--effects prints .*--may-write.* below {dir}")
	})
	t.Run("beside a shared folder", func(t *testing.T) {
		t.Parallel()
		wantMatches(t, sweepIn(t, newFolder(t), "--may-write", "coverage"), "FAILED")
	})
}

func TestRefusedWriteIsNamedEarly(t *testing.T) {
	t.Parallel()
	file := filepath.Join(confinedFolder(t), "state")
	output, _ := inProject(t, confinedFolder(t), "sweep", "--input", "orders=orders.jsonl", "--timeout", "12s", "--",
		"sh", "-c", "until touch "+file+"; do sleep 1; done")
	wantMatches(t, output, `/state.*--may-write.*\nfencepost: the program has not connected`) // a note, and then the error
}

func TestConfineDisturb(t *testing.T) {
	t.Parallel()
	address, call, calls := startStub(t)
	r, _ := sweepScript(t, "exec ./service relay {dir}", "--only", "input/before/disturb", "--disturb", "bash -c \""+call+"; true\"")
	if wantNote(t, r, note.Refused, address); calls.Load() != 0 {
		t.Errorf("the server got %d calls", calls.Load())
	}
}
