//go:build unix

package process

import (
	"context"
	"os"
	"sync"
	"syscall"
)

// tagWatchers has a watcher for each Command.Tag until EndTagged, because a daemon outlives its Group.
var tagWatchers = struct {
	sync.Mutex
	byTag map[string]tagWatcher
}{byTag: make(map[string]tagWatcher)}

type tagWatcher struct {
	*watcher
	older map[processID]bool // than the tag, so they cannot have it
}

func watchTag(tag string) {
	tagWatchers.Lock()
	defer tagWatchers.Unlock()
	if _, isWatched := tagWatchers.byTag[tag]; !isWatched {
		tagWatchers.byTag[tag] = tagWatcher{watch(tag), existing()}
	}
}

func olderThan(tag string) map[processID]bool {
	tagWatchers.Lock()
	defer tagWatchers.Unlock()
	return tagWatchers.byTag[tag].older
}

func releaseTag(tag string) {
	tagWatchers.Lock()
	defer tagWatchers.Unlock()
	tagWatchers.byTag[tag].release()
	delete(tagWatchers.byTag, tag)
}

func tagged(tag string) *family {
	return &family{unrelated: olderThan(tag), selects: func(m member) bool { return m.pid != os.Getpid() && hasEntry(m.pid, tag) }}
}

// LeaveTagged replaces EndTagged if daemons may live as long as this process. It ends the watcher of a tag that no process has.
func LeaveTagged(tag string) {
	if !cheapScan || tagged(tag).empty() {
		releaseTag(tag)
	}
}

// EndTagged sends SIGTERM to all processes that have an entry such as NAME=value in their environment. It returns
// when they and their children have ended, and kills them when ctx ends.
//
// Only Linux finds such processes. It misses one that overwrites its environment to set its title, as Redis does.
func EndTagged(ctx context.Context, tag string) {
	defer releaseTag(tag)
	if tag == "" || !cheapScan {
		return
	}
	f := tagged(tag)
	for _, m := range f.keep() {
		if f.selects(m) {
			m.signal(syscall.SIGTERM)
		}
		m.signal(syscall.SIGCONT)
	}
	if !poll(ctx, pollInterval, f.empty) {
		f.kill()
	}
}
