package realdata

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/joho/godotenv"
)

// A variable is one that the program may read a URL from.
type variable struct {
	name, value string
	isInFile    bool // it is in .env
}

// variablesOf returns the variables of the program's environment and of .env, without those that the sweep replaces.
func variablesOf(p *Program) (all []variable) {
	replaced := map[string]bool{}
	for _, server := range p.Servers {
		replaced[server.Spec().Name] = true
	}
	environment := map[string]string{}
	for _, entry := range slices.Concat(os.Environ(), p.Env) {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		isCopied := func(s Server) bool { return s.Kind().IsDatabase() && s.Spec().URL == environment[name] } // then it gets the proxy's URL
		if !replaced[name] && !slices.ContainsFunc(p.Servers, isCopied) {
			all = append(all, variable{name: name, value: environment[name]})
		}
	}
	for _, entry := range p.Env {
		name, _, _ := strings.Cut(entry, "=")
		replaced[name] = true
	}
	inFile := readDotEnv(filepath.Join(p.Dir, ".env"))
	for _, name := range slices.Sorted(maps.Keys(inFile)) {
		if !replaced[name] {
			all = append(all, variable{name: name, value: inFile[name], isInFile: true})
		}
	}
	return all
}

// maxDotEnv is the size of the largest .env that is read, in bytes.
const maxDotEnv = 1 << 20

// readDotEnv reads each line on its own, because the libraries differ in what they accept, and one odd line must not hide the others.
func readDotEnv(path string) map[string]string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a password manager may put a pipe there
		return nil
	}
	data, _ := text.ReadFile(path, maxDotEnv)
	content, err := text.Normalize(data)
	if err != nil {
		content = string(data)
	}
	values := map[string]string{}
	for line := range strings.Lines(content) {
		if len(line) > maxURL {
			continue
		}
		parsed, _ := godotenv.Unmarshal(strings.ReplaceAll(line, "$", `\$`)) // it would replace the variables of earlier lines with nothing
		for name, value := range parsed {
			values[name] = expand(value, values)
		}
	}
	return values
}

// expand replaces $NAME, ${NAME} and ${NAME:-DEFAULT}. It cuts a text that grows too long for a URL.
func expand(value string, earlier map[string]string) string {
	room := maxURL
	return os.Expand(value, func(reference string) string {
		name, fallback, _ := strings.Cut(reference, ":-")
		replacement := cmp.Or(earlier[name], os.Getenv(name), fallback)
		replacement = replacement[:min(room, len(replacement))]
		room -= len(replacement)
		return replacement
	})
}
