package datadir

import (
	"strings"
	"testing"
)

func TestLostEnd(t *testing.T) {
	path := t.TempDir()
	d := mustStart(t, path)
	add(d, "one", "two")
	d.Close()
	stopped := read(t, path)
	log := stopped[log1]
	for size := headSize; size < len(log); size++ {
		wantRejected(t, stopped.with(t, log1, log[:size]), log1+" has lost its end")
		wantRejected(t, stopped.with(t, log1, log[:size], "lock", ""), "create the empty file ")
	}
	t.Run("the advice holds for one start", func(t *testing.T) {
		path := stopped.with(t, log1, log[:len(log)-1], acceptLoss, "")
		_, entries, warning, err := start(t, path)
		if err != nil || len(entries) != 1 || !strings.Contains(warning, "without the 15 bytes that it has lost") {
			t.Fatalf("got %q, the warning %q and the error %v", entries, warning, err)
		}
		killed := read(t, path)
		mustStart(t, killed.with(t), "one")
		wantRejected(t, killed.with(t, log1, killed[log1][:headSize]), "has lost its end")
	})
	t.Run("the advice for damage names both steps", func(t *testing.T) {
		wantRejected(t, stopped.with(t, log1, log[:len(log)-1]+"x"), "bytes, and create the empty file ")
	})
	t.Run("a kill after the next start", func(t *testing.T) {
		path := stopped.with(t)
		add(mustStart(t, path, "one", "two"), "three")
		killed := read(t, path)
		mustStart(t, killed.with(t, log1, killed[log1][:len(log)+5]), "one", "two")
	})
}

func TestLogOfFormat1(t *testing.T) {
	before, _, _, _ := stages(t)
	old := firstLine1 + before[log1][headSize:]
	for name, next := range map[string]string{"alone": "-", "after a kill during a cut": firstLine1} {
		t.Run(name, func(t *testing.T) {
			path := before.with(t, log1, old, log2, next)
			d := mustStart(t, path, "one", "two")
			add(d, "three")
			d.Close()
			stopped := read(t, path)
			mustStart(t, path, "one", "two", "three")
			wantRejected(t, stopped.with(t, log2, stopped[log2][:headSize]), "has lost its end")
		})
	}
}

func TestFilesOfUser(t *testing.T) {
	theirs := files{"20270105.log": strings.Repeat("started\n", 20), "20270106.log": "", "20270105.snapshot": "x", "00000001.snapshot": "x", log3: "x", acceptLoss: "notes"}
	path := theirs.with(t)
	d := mustStart(t, path)
	add(d, "one")
	must(t, d.Cut())
	replace(t, d, "all")
	if err := d.Cut(); err == nil || !strings.Contains(err.Error(), log3+" is not a file of fencepost") {
		t.Errorf("got the error %v", err)
	}
	add(d, "two")
	d.Close()
	mustStart(t, path, "all", "two")
	now := read(t, path)
	for name, content := range theirs {
		if got, ok := now[name]; !ok || got != content {
			t.Errorf("%s is gone or has changed: %q", name, got)
		}
	}
}

func TestCopiesOfUser(t *testing.T) {
	before, _, after, _ := stages(t)
	wantRejected(t, after.with(t, "20270105.snapshot", after[snapshot2], "20270105.log", after[log2]), "20270105.log does not follow")
	wantRejected(t, after.with(t, "20270105.snapshot", after[snapshot2]), "20270105.snapshot does not follow")
	wantRejected(t, before.with(t, "20270105.log", before[log1]), "20270105.log does not follow")
}

func TestAbandon(t *testing.T) {
	path := t.TempDir()
	for _, isAbandoned := range []bool{true, false} {
		d := mustStart(t, path)
		add(d, "one")
		if isAbandoned {
			d.Abandon()
		}
		d.Close()
	}
	d := mustStart(t, path, "one")
	d.Abandon()
	d.Close()
	mustStart(t, path, "one")
}
