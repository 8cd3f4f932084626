package stage

import (
	"archive/zip"
	"cmp"
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file extracts the executable jar of Spring Boot. A class archive gains next to nothing for the jars that are nested in it.

// useExtractedJar changes the command of a process that runs such a jar. given is that command with its placeholders.
// It reports whether this start keeps a jar that other starts replace, so that an archive of it would be of no use.
func (c *Commands) useExtractedJar(start *process.Command, given []string) (keepsNestedJars bool) {
	java, isPlain := parseJarCommand(start.Args)
	if !isPlain {
		return false
	}
	file := c.files.Original(java.file())
	switch {
	case !strings.Contains(strings.Join(given, " "), file): // with {dir}, each run has its own jar
		return false
	case c.config.Signal != "": // it may find the process by the path of its jar
		return false
	}
	extracted := c.config.Tuning.extractOnce(file, func(dir string) string { return java.extract(c.status.Context(), *start, dir) })
	if extracted == "" {
		return false
	}
	if c.config.KeepsCommand {
		return true
	}
	start.Args = java.withFile(extracted)
	return false
}

// extractOnce returns the jar that replaces one of the user, or "".
func (t *Tuning) extractOnce(file string, extract func(dir string) string) string {
	if t == nil || text.NeedsShellQuotes(t.dir) {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, isTried := t.jars[file]; !isTried && t.extracts {
		t.jars[file] = extract(t.dir)
	}
	return t.jars[file]
}

// HasExtractedJar reports whether starts use one.
func (t *Tuning) HasExtractedJar() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hasExtractedJarLocked()
}

func (t *Tuning) hasExtractedJarLocked() bool {
	return cmp.Or(slices.Collect(maps.Values(t.jars))...) != ""
}

// DropExtractedJars lets all later starts use the user's command, as if there had been no start yet.
func (t *Tuning) DropExtractedJars() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.extracts, t.isRejected, t.hasFailed = false, false, false
	clear(t.jars)
	clear(t.claimed)
	clear(t.archives)
	clear(t.untried)
}

// A jarCommand is a plain "java [OPTIONS] -jar FILE ...", as a list of arguments or as a shell line.
type jarCommand struct {
	shell     []string // such as sh -c; nil unless the command is a shell line
	words     []string
	java, jar int // indexes of words
}

var (
	javaProgram = text.Regexp(`(^|[/\\])java(\.exe)?$`)
	beforeJava  = text.Regexp(`^(\w+=.*|exec|env)$`)
)

// parseJarCommand reports false for any other command.
func parseJarCommand(args []string) (jarCommand, bool) {
	c := jarCommand{words: args}
	if last := len(args) - 1; last > 0 && slices.Equal(args, process.Shell(args[last])) {
		c.shell, c.words = args[:last], strings.Split(args[last], " ")
	}
	c.java = slices.IndexFunc(c.words, func(word string) bool { return !beforeJava().MatchString(word) })
	c.jar = slices.Index(c.words, "-jar") + 1
	if c.jar == 0 || c.jar == len(c.words) || !javaProgram().MatchString(c.words[c.java]) {
		return c, false
	}
	if c.shell != nil && slices.ContainsFunc(c.words[:c.jar+1], text.NeedsShellQuotes) {
		return c, false // only the shell knows these words
	}
	return c, areJavaOptions(c.words[c.java+1 : c.jar])
}

// areJavaOptions reports false for a main class, after which -jar would be an argument of the program.
func areJavaOptions(words []string) bool {
	takesValue := false
	for _, word := range words {
		if !strings.HasPrefix(word, "-") && !takesValue {
			return false
		}
		takesValue = strings.HasPrefix(word, "--") && !strings.Contains(word, "=") // as --add-opens does
	}
	return true
}

func (c jarCommand) file() string { return c.words[c.jar] }

func (c jarCommand) argsOf(words []string) []string {
	if c.shell == nil {
		return words
	}
	return append(slices.Clone(c.shell), strings.Join(words, " "))
}

// withFile returns the command for another jar, whose path needs no quotes in a line.
func (c jarCommand) withFile(path string) []string {
	return c.argsOf(slices.Replace(slices.Clone(c.words), c.jar, c.jar+1, path))
}

// extract runs Boot's own tool in place of a start, and returns the new jar, or "". It leaves out the user's options, which may open ports.
func (c jarCommand) extract(ctx context.Context, start process.Command, parent string) string {
	path := c.file()
	if !filepath.IsAbs(path) {
		path = filepath.Join(start.Dir, path)
	}
	if !hasBootLauncher(path) {
		return ""
	}
	dir, err := os.MkdirTemp(parent, "jar-")
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	tool := []string{"-Djarmode=tools", "-jar", c.file(), "extract", "--destination", dir, "--libraries", "fencepost-lib"}
	start.Args = c.argsOf(slices.Concat(c.words[:c.java+1], tool))
	start.Env, start.Stdout, start.Stderr = append(slices.Clone(start.Env), javaVariable+"="+quickCompiler), io.Discard, io.Discard
	if code, err := start.Run(ctx); err != nil || code != 0 {
		return ""
	}
	jars, _ := filepath.Glob(filepath.Join(dir, "*.jar")) // for a symbolic link, it has the name of the target
	if len(jars) != 1 {
		return ""
	}
	if c.shell != nil && text.NeedsShellQuotes(jars[0]) {
		return ""
	}
	if linkNeighbours(path, dir) != nil {
		return ""
	}
	return jars[0]
}

// linkNeighbours links the files beside a jar into dir, because a program may look for its settings there.
func linkNeighbours(jar, dir string) error {
	jar, err := filepath.Abs(jar)
	if err != nil {
		return err
	}
	if jar, err = filepath.EvalSymlinks(jar); err != nil {
		return err
	}
	entries, err := os.ReadDir(filepath.Dir(jar))
	for _, entry := range entries {
		if name := entry.Name(); err == nil && name != filepath.Base(jar) {
			err = os.Symlink(filepath.Join(filepath.Dir(jar), name), filepath.Join(dir, name))
		}
	}
	return err
}

// bootLauncher is the usual one from Boot 3.2 on. An older launcher may ignore jarmode, and start the program.
var bootLauncher = text.Regexp(`(?m)^Main-Class: org\.springframework\.boot\.loader\.launch\.JarLauncher\r?$`)

// maxManifest is how many bytes of a manifest are read.
const maxManifest = 1 << 20

func hasBootLauncher(path string) bool {
	jar, err := zip.OpenReader(path)
	if err != nil {
		return false
	}
	defer jar.Close()
	file, err := jar.Open("META-INF/MANIFEST.MF")
	if err != nil {
		return false
	}
	defer file.Close()
	manifest, err := io.ReadAll(io.LimitReader(file, maxManifest))
	return err == nil && bootLauncher().Match(manifest)
}
