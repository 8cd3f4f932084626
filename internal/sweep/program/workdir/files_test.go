//go:build unix

package workdir

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// shell returns what a script prints in a folder, with the words on one line.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, output)
	}
	return strings.Join(strings.Fields(string(output)), " ")
}

// newProject returns a project whose folder a script has filled, and that folder. mayWrite is relative to it.
func newProject(t *testing.T, script string, mayWrite ...string) (*Project, string) {
	t.Helper()
	dir := filepath.Join(realPath(t.TempDir()), "app")
	shell(t, filepath.Dir(dir), "mkdir app; cd app; "+script)
	t.Chdir(dir)
	p := NewProject(Options{MayWrite: mayWrite, IsConfined: true, Warn: func(warning string) { t.Error(warning) }})
	t.Cleanup(p.Close)
	return p, dir
}

func open(t *testing.T, p *Project) *Files {
	t.Helper()
	f, err := p.Open(AnyCopy)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// inRun returns what a script prints in one run.
func inRun(t *testing.T, p *Project, script string) string {
	t.Helper()
	f := open(t, p)
	defer f.Close()
	return shell(t, f.Apply(process.Command{}).Dir, script)
}

func want(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachRunHasTheSameFiles(t *testing.T) {
	const layout = `mkdir -p inbox empty ../shared; echo 1 >inbox/a; echo 2 >b; echo 3 >../shared/c; echo 'echo 4' >run; chmod +x run; touch -t 200101010000 b; ln -s "$PWD/b" link`
	const describe = `find . | sort; cat inbox/a b link ../shared/c; ./run; find . -type f -mtime +1000`
	for _, change := range []string{
		"rm inbox/a", "echo 9 >>b", "echo 9 >link", "touch -r b t; echo 9 >b; touch -r t b; rm t", "chmod -x run", "mv inbox moved", "mkdir -p logs/old; echo 9 >logs/log",
		"rm -r inbox; ln -s ../shared inbox", "rmdir empty; echo 9 >empty", "chmod 0 inbox", "mkdir new; touch new/a; chmod 500 new", "rm ../shared; touch ../new", `rm -r "$PWD"`,
	} {
		t.Run(change, func(t *testing.T) {
			p, dir := newProject(t, layout)
			original := shell(t, dir, describe)
			want(t, inRun(t, p, describe), original)
			if p.WasChanged() {
				t.Error("a run that only reads has changed its copy")
			}
			inRun(t, p, change)
			want(t, shell(t, dir, describe), original)
			shell(t, dir, "echo edited >b")
			want(t, inRun(t, p, describe), original)
			if !p.WasChanged() {
				t.Error("the change is not noticed")
			}
		})
	}
}

func TestCopiesAreReused(t *testing.T) {
	p, _ := newProject(t, "touch a")
	first := inRun(t, p, "pwd -P")
	want(t, inRun(t, p, "pwd -P"), first)
	f, err := p.Open(NewCopy)
	if err != nil {
		t.Fatal(err)
	}
	if f.Apply(process.Command{}).Dir == first {
		t.Error("a run that needs a new path has got an old one")
	}
	f.Close()
	p.Close()
	if _, err := os.Stat(first); err == nil {
		t.Errorf("%s is left", first)
	}
}

func TestWhatIsLinked(t *testing.T) {
	p, _ := newProject(t, `
		large() { printf "$2" >"$1"; dd if=/dev/null of="$1" bs=1048576 seek="${3:-2}" 2>/dev/null; }
		mkdir -p node_modules .git env/bin target/classes .small .large cargo data/target
		touch env/pyvenv.cfg pom.xml target/classes/A.class .small/a cargo/CACHEDIR.TAG small.jar
		large program '\177ELF'; large app.jar PK; large target/app.zip PK; large data/target/a.zip PK; large .large/a x 51; large cargo/a x 51
		large app.db SQLite; chmod +x app.db; mkfifo pipe`)
	want(t, inRun(t, p, "find . -type l | LC_ALL=C sort"), "./.git ./.large ./app.jar ./cargo ./env ./node_modules ./pipe ./program ./target/app.zip")
	want(t, inRun(t, p, "find . -type f -links +1"), "")
}

func TestLargeHiddenFolderWithoutConfinement(t *testing.T) {
	t.Run("is copied unless it is a cache", func(t *testing.T) {
		p, dir := newProject(t, `mkdir -p .outbox .gradle .tagged .git; touch .tagged/CACHEDIR.TAG; for d in .outbox .gradle .tagged; do (cd $d; seq 1003 | xargs touch); done`)
		p.options.IsConfined = false
		want(t, inRun(t, p, "rm .outbox/*; find . -type l | LC_ALL=C sort"), "./.git ./.gradle ./.tagged")
		want(t, shell(t, dir, "ls .outbox | wc -l"), "1003")
	})
	const tooLarge = "mkdir .outbox; for f in a b; do dd if=/dev/null of=.outbox/$f bs=1048576 seek=51 2>/dev/null; done"
	t.Run("stops the command above the limits", func(t *testing.T) {
		p, dir := newProject(t, tooLarge)
		p.options.IsConfined = false
		if _, err := p.Open(AnyCopy); err == nil || !strings.HasSuffix(err.Error(), "--may-write "+dir+"/.outbox") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("is shared with --may-write", func(t *testing.T) {
		p, _ := newProject(t, tooLarge, ".outbox")
		p.options.IsConfined = false
		want(t, inRun(t, p, "find . -type l"), "./.outbox")
	})
}

func TestVirtualEnvironment(t *testing.T) {
	p, _ := newProject(t, `site=.venv/lib/python3.12/site-packages; mkdir -p src $site; touch .venv/pyvenv.cfg; printf 'import os\n/usr/lib\n%s' "$PWD/src" >$site/app.pth`)
	f := open(t, p)
	defer f.Close()
	cmd := f.Apply(process.Command{Env: []string{"PYTHONPATH=/opt/lib"}})
	want(t, valueOf("UV_NO_SYNC", cmd.Env), "1")
	want(t, valueOf("PYTHONPATH", cmd.Env), "/opt/lib:"+cmd.Dir+"/src")
}

func TestNoCopy(t *testing.T) {
	for name, c := range map[string]struct{ script, variable, why string }{
		"too many bytes":  {script: "dd if=/dev/null of=data bs=1048576 seek=101 2>/dev/null", why: "/app/data"},
		"too many files":  {script: "seq 20001 | xargs touch", why: "more than 20000 files or 100 MiB"},
		"in a subfolder":  {script: "mkdir -p a assets/img z; touch a/1 z/1; cd assets/img; seq 20001 | xargs touch", why: "/app/assets"},
		"the home folder": {variable: "HOME", why: "your home folder"},
		"the temp folder": {variable: "TMPDIR", why: "the temp folder"},
	} {
		t.Run(name, func(t *testing.T) {
			p, dir := newProject(t, c.script)
			if c.variable != "" {
				t.Setenv(c.variable, dir)
			}
			f := open(t, p)
			defer f.Close()
			file := filepath.Join(dir, "app.db")
			if f.Apply(process.Command{}).Dir != "" || f.MayChange(file) || !strings.Contains(p.ExplainRefusal(file), c.why) {
				t.Errorf("may change: %v; %s", f.MayChange(file), p.ExplainRefusal(file))
			}
			var warnings []string
			unconfined := NewProject(Options{Warn: func(warning string) { warnings = append(warnings, warning) }})
			defer unconfined.Close()
			free, err := unconfined.Open(AnyCopy)
			free.Close()
			if isTooLarge := c.script != ""; (err != nil) != isTooLarge || !strings.Contains(fmt.Sprint(err, warnings), c.why) {
				t.Errorf("without confinement, got %v, and the warnings %q", err, warnings)
			}
		})
	}
}

func TestMayWrite(t *testing.T) {
	for _, c := range []struct{ path, script, check, want string }{
		{"old.csv", "echo 1 >>old.csv", "cat old.csv", "0 1 1"},
		{"new.csv", "echo 1 >>new.csv", "cat new.csv", "1 1"},
		{"logs/new.log", "mkdir -p logs; echo 1 >>logs/new.log", "cat logs/new.log", "1 1"},
		{"coverage", "mkdir -p coverage; echo 1 >>coverage/a", "cat coverage/a", "1 1"},
		{".nyc_output/", "mkdir -p .nyc_output; echo 1 >>.nyc_output/a", "cat .nyc_output/a", "1 1"},
		{"../beside.csv", "echo 1 >>../beside.csv", "cat ../beside.csv", "1 1"},
		{"old.csv", "cat old.csv old.csv >new; mv new old.csv", "cat old.csv", "0 0 0 0"},
		{"coverage", "rm -r coverage; mkdir -p coverage/html; echo 1 >coverage/html/a", "cat coverage/html/a", "1"},
		{"node_modules/state", "echo 1 >>node_modules/state/a", "cat node_modules/state/a", "1 1"},
	} {
		t.Run(c.script, func(t *testing.T) {
			p, dir := newProject(t, "echo 0 >old.csv; mkdir node_modules", c.path)
			for range 2 {
				inRun(t, p, c.script+"; touch other")
			}
			want(t, shell(t, dir, c.check+"; test ! -e other"), c.want)
		})
	}
}

func TestMayChange(t *testing.T) {
	cache := realPath(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", cache)
	t.Run("the run's own files", func(t *testing.T) {
		p, dir := newProject(t, "", "coverage", "..")
		f, other := open(t, p), open(t, p)
		defer f.Close()
		defer other.Close()
		cmd := f.Apply(process.Command{})
		for path, isOpen := range map[string]bool{
			cmd.Dir + "/a": true, realPath(tempOf(f)) + "/a": true, cache + "/a": true, "/dev/null": true, "/dev/shm/a": true, dir + "/coverage/a": true, dir + "-2/a": true,
			dir + "/a": false, dir + "/coverage2": false, realPath(tempOf(other)) + "/a": false, "/etc/hosts": false,
		} {
			if f.MayChange(path) != isOpen {
				t.Errorf("%s: want %v", path, isOpen)
			}
		}
	})
	t.Run("shared directories", func(t *testing.T) {
		t.Setenv("TMPDIR", cache+"/tmp")
		f := &Files{places: placesAround("/srv/app", nil, true)}
		for path, isOpen := range map[string]bool{
			realPath("/tmp/a"): false, realPath("/var/tmp/a"): false, cache + "/tmp/a": false, "/srv/a": false,
			"/tmp/.java_pid41": true, "/tmp/.java_pid41.tmp": true, "/tmp/.attach_pid41": true, "/tmp/.java_pid41/a": false,
			"/repo/.locks": true, "/repo/.locks/artifact~g~a~jar~1.lock": true, "/repo/.locks/a": false, "/repo/g/a/1/a-1.jar": false,
		} {
			if f.MayChange(path) != isOpen {
				t.Errorf("%s: want %v", path, isOpen)
			}
		}
	})
	t.Run("the whole project", func(t *testing.T) {
		p, dir := newProject(t, "", ".")
		f := open(t, p)
		defer f.Close()
		if f.Apply(process.Command{}).Dir != "" || !f.MayChange(dir+"/a") {
			t.Error("the run does not work in the folder itself")
		}
	})
}

func tempOf(f *Files) string { return valueOf("TMPDIR", f.Apply(process.Command{}).Env) }

func TestEachRunHasItsOwnTempDirectory(t *testing.T) {
	for name, o := range map[string]Options{"confined": {IsConfined: true}, "not confined": {}, "without a copy": {MayWrite: []string{"."}}} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("TMPDIR", t.TempDir())
			p := NewProject(o)
			defer p.Close()
			f, other := open(t, p), open(t, p)
			defer other.Close()
			temp := tempOf(f)
			if filepath.Dir(temp) != "/tmp" || temp == tempOf(other) {
				t.Errorf("two runs have %s and %s", temp, tempOf(other))
			}
			cmd := f.Apply(process.Command{Env: []string{"JAVA_TOOL_OPTIONS=-Xmx1g", "TMPDIR=/chosen"}})
			want(t, valueOf("JAVA_TOOL_OPTIONS", cmd.Env), "-Djava.io.tmpdir="+temp+" -Xmx1g")
			want(t, valueOf("TMPDIR", cmd.Env), "/chosen")
			if info, err := os.Stat(temp); err != nil || (info.Mode().Perm() == 0o777) != (os.Geteuid() == 0) {
				t.Errorf("other users may use it only if root sweeps; got %v, %v", info, err)
			}
			t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.io.tmpdir=/shell")
			want(t, valueOf("JAVA_TOOL_OPTIONS", f.Apply(process.Command{}).Env), "-Djava.io.tmpdir=/shell -Djava.io.tmpdir="+temp)
			shell(t, temp, "touch spool")
			f.Close()
			if _, err := os.Stat(temp); err == nil {
				t.Errorf("%s is left", temp)
			}
		})
	}
}

func TestRefusalOpensNoMoreThanNeeded(t *testing.T) {
	p, _ := newProject(t, "")
	open(t, p).Close()
	temp := realPath("/var/tmp")
	for file, opened := range map[string]string{temp + "/app.log": temp + "/app.log", temp + "/inbox/1": temp + "/inbox", "/srv/logs/a": "/srv/logs"} {
		if got := p.ExplainRefusal(file); !strings.HasSuffix(got, "--may-write "+opened) {
			t.Errorf("want %s: %s", opened, got)
		}
	}
}

func TestAbsolutePaths(t *testing.T) {
	p, dir := newProject(t, "", "coverage")
	t.Setenv("INHERITED", dir+"/a")
	f := open(t, p)
	defer f.Close()
	inCopy := f.Apply(process.Command{}).Dir
	paths := strings.NewReplacer("MOVED", dir, "KEPT", dir)
	wanted := strings.NewReplacer("MOVED", inCopy, "KEPT", dir)
	for _, s := range []string{
		"MOVED", "--db=MOVED/a", "MOVED:MOVED/lib:/usr/lib", "-IMOVED", `cd "MOVED" && cat <MOVED/a`, "sqlite:///MOVED/a", "file://MOVED/a", "jdbc:sqlite:MOVED/a",
		"KEPT2/a", "/otherKEPT", "http://hostKEPT/a", "postgres://KEPT", "KEPT/coverage/a",
	} {
		cmd := f.Apply(process.Command{Args: []string{paths.Replace(s)}, Env: []string{"A=" + paths.Replace(s)}})
		want(t, cmd.Args[0], wanted.Replace(s))
		want(t, valueOf("A", cmd.Env), wanted.Replace(s))
		want(t, valueOf("INHERITED", cmd.Env), inCopy+"/a")
		want(t, f.Original(cmd.Args[0]), paths.Replace(s))
	}
}
