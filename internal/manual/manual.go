// Package manual finds a page of docs, or one of its sections, and returns it as text for a terminal.
// The text is still Markdown, but has no comments, and each link is a command or a URL.
package manual

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// contents is the name of the page that lists the others.
const contents = "README"

// A Manual has its pages in the directory docs of Files.
type Manual struct{ Files fs.FS }

var embedded Manual

// Register sets the files of Embedded. The root package calls it when it is initialized.
func Register(files fs.FS) { embedded = Manual{files} }

// Embedded returns the manual in the binary.
func Embedded() Manual { return embedded }

// Read returns a page such as clients, clients.md or docs/clients.md, or a section such as clients#java.
// Without a name it returns the list of pages.
func (m Manual) Read(reference string) (string, error) {
	name, anchor, _ := strings.Cut(reference, "#")
	name, err := m.find(name)
	if err != nil {
		return "", err
	}
	source, err := fs.ReadFile(m.Files, "docs/"+name+".md")
	if err != nil {
		return "", err
	}
	lines := parse(string(source))
	if anchor == "" {
		return render(name, lines), nil
	}
	part, err := section(lines, strings.ToLower(anchor))
	if err != nil {
		return "", fmt.Errorf("page %s: %w", name, err)
	}
	return render(name, part), nil
}

// find returns the name of a page's file, without the directory and the extension.
func (m Manual) find(name string) (string, error) {
	if name == "" {
		return contents, nil
	}
	files, err := fs.Glob(m.Files, "docs/*.md")
	if err != nil {
		return "", err
	}
	want := typedName(name)
	var names []string
	for _, file := range files {
		if strings.EqualFold(pageName(file), want) {
			return pageName(file), nil
		}
		names = append(names, pageName(file))
	}
	if found := m.sectionsAbout(want, names); found != nil {
		return "", fmt.Errorf("unknown page %q; did you mean %s?", name, text.JoinOr(found))
	}
	if found := text.Suggest(want, names); found != "" {
		return "", fmt.Errorf("unknown page %q; did you mean %q?", name, found)
	}
	return "", fmt.Errorf("unknown page %q: want %s", name, text.JoinOr(names))
}

// sectionsAbout returns the sections of the pages that have a word in their heading, as PAGE#SECTION.
func (m Manual) sectionsAbout(word string, pages []string) (found []string) {
	for _, page := range pages {
		source, _ := fs.ReadFile(m.Files, "docs/"+page+".md") // a page that cannot be read has none
		for _, l := range parse(string(source)) {
			if l.level > 0 && strings.Contains("-"+l.anchor+"-", "-"+word+"-") {
				found = append(found, page+"#"+l.anchor)
			}
		}
	}
	return found
}

// typedName returns the name of a page that a user has typed, perhaps as a path.
func typedName(s string) string { return pageName(strings.ToLower(strings.ReplaceAll(s, `\`, "/"))) }

func pageName(file string) string { return strings.TrimSuffix(path.Base(file), ".md") }

// section returns the lines from a heading up to the next one of the same or a higher level.
func section(lines []line, anchor string) ([]line, error) {
	start := slices.IndexFunc(lines, func(l line) bool { return l.anchor == anchor })
	if start < 0 {
		return nil, unknownSection(lines, anchor)
	}
	end := start + 1
	for end < len(lines) && (lines[end].level == 0 || lines[end].level > lines[start].level) {
		end++
	}
	return lines[start:end], nil
}

func unknownSection(lines []line, anchor string) error {
	var anchors []string
	for _, l := range lines {
		if l.level > 0 {
			anchors = append(anchors, l.anchor)
		}
	}
	problem := fmt.Sprintf("unknown section %q", anchor)
	if found := text.Suggest(anchor, anchors); found != "" {
		return fmt.Errorf("%s; did you mean %q?", problem, found)
	}
	return errors.New(problem + ": want " + text.JoinOr(anchors))
}
