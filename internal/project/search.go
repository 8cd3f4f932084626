package project

import (
	"context"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds an address in the project's text files. It knows no format.

// Limits of the search.
const (
	maxSearchedFiles = 20_000 // with folders
	maxSearchedSize  = 256 << 10
	maxSearchedTotal = 64 << 20
)

type textFile struct{ path, content string }

type textFiles = iter.Seq[textFile]

// textFiles reads the files when they are first needed. Each loop over them ends with ctx.
func (p *Project) textFiles(ctx context.Context) textFiles {
	read := sync.OnceValue(func() []textFile { return p.readTextFiles(ctx) })
	return func(yield func(textFile) bool) {
		for _, f := range read() {
			if ctx.Err() != nil || !yield(f) {
				return
			}
		}
	}
}

// readTextFiles returns the files that the program may have its addresses from. Those that a setting names are first, and then their neighbours.
func (p *Project) readTextFiles(ctx context.Context) (all []textFile) {
	var named []string
	hasNamed := map[string]bool{} // by folder
	for _, s := range p.settings.all {
		if s.source == inEnvironment && !filepath.IsLocal(s.value) && !isBelow(s.value) {
			continue // a file of the machine, as in SSL_CERT_FILE
		}
		if info, err := os.Stat(s.value); err == nil && info.Mode().IsRegular() {
			named = append(named, filepath.Clean(s.value))
			hasNamed[filepath.Dir(s.value)] = true
		}
	}
	paths := listFiles()
	neighbours := lists.Filter(paths, func(path string) bool {
		for dir := filepath.Dir(path); dir != "."; dir = filepath.Dir(dir) {
			if hasNamed[dir] {
				return true
			}
		}
		return false
	})
	isSeen, total := map[string]bool{}, 0
	for _, path := range slices.Concat(named, neighbours, paths) {
		if total > maxSearchedTotal || ctx.Err() != nil {
			break
		}
		if isSeen[path] || slices.Contains(p.compose.Paths, path) {
			continue
		}
		isSeen[path] = true
		data, err := text.ReadFile(path, maxSearchedSize)
		if err != nil {
			continue
		}
		total += len(data)
		if content, err := text.Normalize(data); err == nil && !strings.Contains(content, "\x00") {
			all = append(all, textFile{path, content})
		}
	}
	return all
}

// isBelow reports whether an absolute path is in the current directory.
func isBelow(path string) bool {
	dir, _ := os.Getwd()
	return strings.HasPrefix(path, dir+string(filepath.Separator))
}

// listFiles leaves out libraries, hidden folders, Markdown, and Fencepost's own files.
func listFiles() (paths []string) {
	seen := 0
	_ = filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error { // the function returns no error
		seen++
		switch {
		case seen > maxSearchedFiles:
			return filepath.SkipAll
		case err != nil, path == ".":
		case entry.IsDir() && isForeign(path):
			return filepath.SkipDir
		case entry.Type().IsRegular() && filepath.Ext(path) != ".md" && !strings.HasPrefix(path, templatePrefix):
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func isForeign(folder string) bool {
	if _, err := os.Stat(filepath.Join(folder, "pyvenv.cfg")); err == nil {
		return true
	}
	name := filepath.Base(folder)
	return name[0] == '.' || name == "node_modules" || name == "vendor"
}

// placesOf returns FILE:LINE of the lines that match a pattern, or "". It shows no content, which may have a password.
// Each match has some literal text, which is quicker to find.
func placesOf(files textFiles, literal, pattern string) string {
	var places []string
	compiled := regexp.MustCompile(pattern)
	for f := range files {
		if !strings.Contains(f.content, literal) {
			continue
		}
		for i, line := range strings.Split(f.content, "\n") {
			if strings.Contains(line, literal) && compiled.MatchString(line) {
				places = append(places, fmt.Sprint(f.path, ":", i+1))
			}
		}
	}
	return text.JoinSome(places, maxListed, "other line")
}

// placesOfPort finds a port after a host, or in a line that speaks of a port. An amount of 5432 is neither.
func placesOfPort(files textFiles, port string) string {
	return placesOf(files, port, `(?i)(?:[\w\]}]:|port.*\b|localhost.*\b|127\.0\.0\.1.*\b)`+port+`\b`)
}

// pointAt says where the project has the port of a refused server.
func (p *Project) pointAt(r confine.Refusal, files textFiles) {
	if places := placesOfPort(files, portOf(r)); places != "" {
		p.askToReplace(fmt.Sprintf("replace the address %s, whose port is in %s", r.To, places))
	} else {
		p.askToReplace(fmt.Sprintf("replace the address %s. Its port is in no code or config file here, so it may come from a variable or a library", r.To))
	}
}

// pointAtUnseen names the addresses that no refusal can show.
func (p *Project) pointAtUnseen(files textFiles) {
	// The look-up of kafka:9092 fails before any connection.
	for _, service := range p.compose.Services {
		host := regexp.QuoteMeta(service.Name)
		if !regexp.MustCompile(`\b` + host + `\b`).MatchString(strings.Join(p.Obstacles, " ")) {
			continue
		}
		if places := placesOf(files, service.Name, `(?:^|[^\w.-])`+host+`:\d{4}|(?i:host)\W+`+host+`(?:$|[^\w.-])`); places != "" {
			p.askToReplace("if the program has not found the host " + service.Name + ", which only containers know, replace it in " + places)
		}
	}
	if p.Obstacles != nil || p.databases != nil {
		return
	}
	// A pool may connect only for the first record.
	for _, port := range []string{"5432", "3306", "6379"} {
		if places := placesOfPort(files, port); places != "" {
			at, _ := realdata.Locate("localhost:" + port)
			p.askToReplace("if the program uses " + at.Product + " once it gets a record, replace its address, whose port is in " + places)
		}
	}
}

const howToReplace = "to replace an address, give the program {brokers} for Kafka. For another server, add a dependency NAME=URL, " +
	"and give it {NAME}, or {NAME.host}, {NAME.port} and {NAME.database}.\n" +
	"In a config file: put that into a copy, list the copy under template, and give the program its path, {dir}/FILE. Keep a copy with a secret out of Git.\n" +
	"In code, or in a file with a fixed path: that line must become a setting, which env then sets"

// askToReplace adds a sentence about an address. howToReplace follows the last one.
func (p *Project) askToReplace(sentence string) {
	p.Missing = append(slices.DeleteFunc(p.Missing, func(s string) bool { return s == howToReplace }), sentence, howToReplace)
}
