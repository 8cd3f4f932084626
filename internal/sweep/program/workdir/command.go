package workdir

import (
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Apply returns a command that works in the files of the run.
func (f *Files) Apply(c process.Command) process.Command {
	if f == nil {
		return c
	}
	if f.hasCopy() {
		// Git would write the times of the copied files to the user's index.
		c.Env = slices.Concat([]string{"GIT_OPTIONAL_LOCKS=0"}, c.Env, f.project.snapshot.pythonEnv(c.Env))
		c = f.inCopy(c)
	}
	c.Env = f.withTemp(c.Env)
	return c
}

// withTemp points a command at the run's temp directory, unless the user has chosen another one for it.
func (f *Files) withTemp(env []string) []string {
	if runtime.GOOS == "windows" {
		return append([]string{"TMPDIR=" + f.temp, "TMP=" + f.temp, "TEMP=" + f.temp}, env...)
	}
	// A JVM ignores TMPDIR. Of two options the later one wins, so ours beats the shell's, but not one from --env.
	const java = "JAVA_TOOL_OPTIONS"
	own, given := "-Djava.io.tmpdir="+f.temp, valueOf(java, env)
	options := own + " " + given
	if given == os.Getenv(java) {
		options = given + " " + own
	}
	return slices.Concat([]string{"TMPDIR=" + f.temp}, env, []string{java + "=" + strings.TrimSpace(options)})
}

func valueOf(name string, env []string) string {
	for _, entry := range slices.Backward(env) {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return os.Getenv(name)
}

func (f *Files) inCopy(c process.Command) process.Command {
	c.Dir, c.Args = f.workspace.root+f.project.dir, slices.Clone(c.Args)
	for i, arg := range c.Args {
		c.Args[i] = f.move(arg)
	}
	var env []string
	for _, entry := range os.Environ() {
		if moved := f.move(entry); moved != entry {
			env = append(env, moved)
		}
	}
	for _, entry := range c.Env {
		env = append(env, f.move(entry))
	}
	c.Env = append(env, "PWD="+c.Dir)
	return c
}

var (
	// beforePath matches what an absolute path follows: nothing, a separator, a quote, or an option such as -I.
	beforePath = text.Regexp("(?:^|[\\s=:,;'\"`<>|&(\\[@]|(?:^|[\\s=])-[A-Za-z])$")
	// beforeURLPath matches the beginning of file:///app/a.db and of sqlite:////app/a.db.
	beforeURLPath = text.Regexp(`:///?$`)
)

// move lets each absolute path into the project lead to the copy. The root of a workspace needs no quotes in a shell line.
func (f *Files) move(s string) string {
	var out strings.Builder
	for at := 0; at < len(s); {
		spelling := f.project.pathAt(s, at)
		if spelling == "" {
			out.WriteByte(s[at])
			at++
			continue
		}
		out.WriteString(f.workspace.root + f.project.dir)
		at += len(spelling)
	}
	return out.String()
}

// pathAt returns the project's folder as a text spells it at an index, or "" if no path to a copied file begins there.
func (p *Project) pathAt(s string, at int) string {
	const lookBack = 4
	for _, spelling := range p.spellings {
		if !beginsWithPath(s[at:], spelling) {
			continue
		}
		before, after := s[max(0, at-lookBack):at], s[at+len(spelling):]
		if p.isShared(p.dir + after) {
			return ""
		}
		// In a project /app, postgres:///app still names a database.
		isInURL := beforeURLPath().MatchString(before) && strings.HasPrefix(after, "/")
		if isInURL || beforePath().MatchString(before) {
			return spelling
		}
	}
	return ""
}

// beginsWithPath reports whether a text begins with a path, and not only with the first letters of a longer name.
func beginsWithPath(s, path string) bool {
	rest, ok := strings.CutPrefix(s, path)
	return ok && (rest == "" || strings.IndexByte("/ \t\n:,;'\"`<>|&)]?", rest[0]) >= 0)
}
