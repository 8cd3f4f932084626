package stage

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file makes the starts of a JVM and of Node cheaper, through their environment.

// Every JVM reads javaVariable before its other options, so those of the user win. It then prints pickedUp.
const (
	javaVariable = "JAVA_TOOL_OPTIONS"
	pickedUp     = "Picked up " + javaVariable
	nodeVariable = "NODE_COMPILE_CACHE"

	quickCompiler = "-XX:TieredStopAtLevel=1" // no collector is set, because two of them stop a JVM
	quietArchive  = "-Xlog:cds=off -Xlog:cds+dynamic=off"

	directoryError = "non-empty directory in paths" // a JVM then writes no archive, and exits with 1
)

// savingTime returns how long a JVM may take to write its archive. It grows with the time that the JVM has run, because on a busy machine both are slow.
func savingTime(life time.Duration) time.Duration {
	return min(max(30*time.Second, 3*life), 10*time.Minute)
}

// A Tuning has the settings that the runs of a sweep share. A nil one sets nothing. It is safe for concurrent use.
type Tuning struct {
	dir           string
	hasManyStarts bool

	mu           sync.Mutex
	isOff        bool
	extracts     bool              // starts may extract a jar
	jars         map[string]string // from the path of a user's jar to its extracted jar; "" if it cannot be extracted
	asked        int               // the number of archives that starts were asked to write
	hasDirectory bool              // a JVM has printed directoryError
	records      bool              // starts may write an archive
	claimed      map[string]bool   // the processes of which a start has been asked for an archive
	archives     map[string]string // the complete ones, by process
	untried      map[string]bool   // the processes that have not started with their archive yet
	hasJVM       bool
	hasFailed    bool // a JVM has ended by itself with an error
	isRejected   bool // the same, without the archive that it was asked for
}

// NewTuning returns a Tuning, which the caller has to close. Only for many starts does it pay to extract a jar, and to let the first start
// of each process write an archive.
func NewTuning(hasManyStarts bool) (*Tuning, error) {
	dir, err := workdir.Make()
	if err != nil {
		return nil, err
	}
	return &Tuning{
		dir: dir, hasManyStarts: hasManyStarts, extracts: hasManyStarts, records: true,
		jars: map[string]string{}, claimed: map[string]bool{}, archives: map[string]string{}, untried: map[string]bool{},
	}, nil
}

// Close removes the archives and the extracted jars.
func (t *Tuning) Close() {
	if t != nil {
		workdir.Remove(t.dir)
	}
}

// directory returns where starts write their archives and caches, or "".
func (t *Tuning) directory() string {
	if t == nil {
		return ""
	}
	return t.dir
}

// Retreat gives up the settings with which a JVM may have failed. It returns them, or "" if no JVM has failed.
func (t *Tuning) Retreat() (dropped string) {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.isRejected && t.hasDirectory:
		t.records, dropped = false, "a class archive, which allows no directory in the class path"
	case t.isRejected:
		t.records, dropped = false, "a class archive"
	case t.hasFailed:
		t.isOff, dropped = true, "its own options in "+javaVariable
		t.extracts = false
		clear(t.jars)
	}
	t.isRejected, t.hasFailed = false, false
	return dropped
}

// HasArchive reports whether a process starts with one.
func (t *Tuning) HasArchive() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.isOff && len(t.archives) > 0
}

// HasUntriedArchive reports whether a process has written an archive, and has not started with it yet. It may be unable to: a script can
// run two JVMs, and an archive conflicts with the option AOTCache.
func (t *Tuning) HasUntriedArchive() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.isOff && len(t.untried) > 0
}

// DropArchives lets all later starts go without an archive.
func (t *Tuning) DropArchives() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.records = false
	clear(t.archives)
}

// Settings names what has had an effect so far, each in a phrase.
func (t *Tuning) Settings() (all []string) {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.isOff:
		return nil
	case len(t.archives) > 0:
		all = append(all, javaVariable+" has "+quickCompiler+" and a class archive")
	case t.hasDirectory:
		all = append(all, javaVariable+" has "+quickCompiler+", but no class archive, because the class path has a directory")
	case t.hasJVM:
		all = append(all, javaVariable+" has "+quickCompiler)
	}
	if t.hasExtractedJarLocked() {
		all = append(all, "the Spring Boot jar is extracted")
	}
	if cached, _ := os.ReadDir(t.nodeCache()); len(cached) > 0 {
		all = append(all, nodeVariable+" is set")
	}
	return all
}

func (t *Tuning) nodeCache() string { return filepath.Join(t.dir, "node") }

// A tunedStart is one life of a process. It reads the output of that, to see whether it has a JVM.
type tunedStart struct {
	tuning       *Tuning
	process      string
	archive      string      // that it is asked to write, or ""
	isSeen       atomic.Bool // a JVM, in its output
	hasDirectory atomic.Bool // directoryError, in its output
	hasJava      bool        // by its command, or because the process has written an archive
}

// javaCommand matches a command or a shell line that starts a JVM.
var javaCommand = text.Regexp(`(?:^|[\s/\\;&|(])java(?:\.exe)?\s`)

// isJVM also recognizes a JVM whose output goes to a file. From Java 9 on, it creates its log before it rejects a later option.
func (s *tunedStart) isJVM() bool {
	if s.isSeen.Load() || s.archive == "" {
		return s.isSeen.Load()
	}
	_, err := os.Stat(s.log())
	return err == nil
}

func (s *tunedStart) log() string { return s.archive + ".log" }

// begin returns an environment with the settings for one start. The start is nil if there are none.
func (t *Tuning) begin(process string, args, env []string, skipsArchive bool) (*tunedStart, []string) {
	if t == nil {
		return nil, env
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isOff {
		return nil, env
	}
	s, options, own := &tunedStart{tuning: t, process: process}, []string{quickCompiler}, valuesOf(env)
	switch archive := t.archives[process]; {
	case skipsArchive:
		s.hasJava = true
	case archive != "":
		delete(t.untried, process)
		s.hasJava = true
		options = append(options, quietArchive, "-XX:SharedArchiveFile="+archive)
	case t.records && !t.claimed[process] && !text.NeedsShellQuotes(t.dir):
		t.claimed[process] = true
		t.asked++
		s.archive = filepath.Join(t.dir, fmt.Sprint(t.asked, ".jsa"))
		s.hasJava = javaCommand().MatchString(strings.Join(args, " "))
		options = append(options, "-Xlog:all=off:file="+s.log())
		if t.hasManyStarts {
			options = append(options, quietArchive, "-XX:ArchiveClassesAtExit="+s.archive)
		}
	}
	env = append(env, javaVariable+"="+strings.TrimSpace(strings.Join(append(options, own[javaVariable]), " ")))
	if _, isSet := own[nodeVariable]; !isSet {
		env = append(env, nodeVariable+"="+t.nodeCache())
	}
	return s, env
}

func (s *tunedStart) Write(p []byte) (int, error) {
	if !s.isSeen.Load() && bytes.Contains(p, []byte(pickedUp)) {
		s.isSeen.Store(true)
	}
	if s.archive != "" && bytes.Contains(p, []byte(directoryError)) {
		s.hasDirectory.Store(true)
	}
	return len(p), nil
}

// isSaving reports whether the process writes an archive if it gets the time to end.
func (s *tunedStart) isSaving() bool { return s.tuning.hasManyStarts && s.archive != "" && s.isJVM() }

// end records how a process has ended. A killed process may have written half an archive.
func (s *tunedStart) end(wasKilled, hasFailed bool) {
	t := s.tuning
	_, err := os.Stat(s.archive)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasJVM = t.hasJVM || s.isJVM()
	t.hasDirectory = t.hasDirectory || s.hasDirectory.Load()
	switch {
	case hasFailed && (s.isJVM() || s.hasJava):
		t.hasFailed, t.isRejected = true, t.isRejected || s.archive != "" && err != nil
	case !wasKilled && err == nil:
		t.archives[s.process], t.untried[s.process] = s.archive, true
	}
}

// IsSaving reports whether a JVM of the run will write an archive for later runs.
func (s *Stage) IsSaving() bool {
	return slices.ContainsFunc(s.Processes(), (*Instance).isSaving)
}

// SaveArchives lets the JVMs end that write an archive. Close would kill them.
func (s *Stage) SaveArchives() {
	var wg sync.WaitGroup
	for _, in := range s.Processes() {
		if in.isSaving() && s.Err() == nil {
			wg.Go(in.save)
		}
	}
	wg.Wait()
}

func (in *Instance) isSaving() bool {
	return in.IsAlive() && slices.ContainsFunc(in.tuned, (*tunedStart).isSaving)
}

func (in *Instance) save() {
	ctx, cancel := context.WithTimeout(in.status.Context(), savingTime(time.Since(in.started)))
	defer cancel()
	hasEnded := in.group.Terminate(ctx)
	in.endTuning(!hasEnded, false)
}

// endTuning may be called several times for one life. The first call counts.
func (in *Instance) endTuning(wasKilled, hasFailed bool) {
	for _, s := range in.tuned {
		s.end(wasKilled, hasFailed)
	}
	in.tuned = nil
}
