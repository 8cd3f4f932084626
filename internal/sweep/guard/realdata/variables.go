package realdata

import (
	"cmp"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A variable is one that the program may read a URL from.
type variable struct {
	name, value string
	isInFile    bool // it is in .env
	isHidden    bool // in .env, by a variable of the environment. Some programs prefer the file all the same
	isPort      bool // the URL is made of a pair such as REDIS_HOST and REDIS_PORT
}

// isOnlyHint reports whether the variable counts only if the program connects to its server.
func (v variable) isOnlyHint() bool { return v.isHidden || v.isPort }

// variablesOf returns the variables of the program's environment that the sweep does not replace, and those of .env.
func variablesOf(p *Program) (all []variable) {
	environment := map[string]string{}
	inherited := lists.Filter(os.Environ(), func(entry string) bool { return strings.Index(entry, "=") < len(entry)-1 }) // an empty one may count as unset
	for _, entry := range slices.Concat(inherited, p.Env) {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	for name, value := range environment {
		if slices.ContainsFunc(p.Servers, func(s Server) bool { return s.HasCopies() && s.Spec().HasURL(value) }) {
			environment[name] = "" // it gets the proxy's URL
		}
	}
	for _, server := range p.Servers {
		environment[server.Spec().Name] = ""
	}
	all = listVariables(environment)
	for _, v := range listVariables(ReadDotEnv(filepath.Join(p.Dir, ".env"))) {
		v.isInFile = true
		_, v.isHidden = environment[v.name]
		all = append(all, v)
	}
	return all
}

func listVariables(values map[string]string) (all []variable) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		v := variable{name: name, value: values[name]}
		if prefix, isPort := strings.CutSuffix(name, "_PORT"); isPort && byVariable(prefix) != nil && v.value != "" {
			v.value, v.isPort = byVariable(prefix).schemes[0]+"://"+net.JoinHostPort(cmp.Or(values[prefix+"_HOST"], "localhost"), v.value), true
		}
		all = append(all, v)
	}
	return all
}

// ReadDotEnv reads each line on its own, because the libraries differ in what they accept, and one odd line must not hide the others.
func ReadDotEnv(path string) map[string]string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a password manager may put a pipe there
		return nil
	}
	data, _ := text.ReadFile(path, dotenv.MaxSize)
	content, err := text.Normalize(data)
	if err != nil {
		content = string(data)
	}
	values := map[string]string{}
	for line := range strings.Lines(content) {
		if len(line) > maxURL {
			continue
		}
		parsed, _ := dotenv.Parse(line)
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
