// Package dotenv reads a file such as .env. No error quotes the file, because it has passwords.
package dotenv

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Limits of a file.
const (
	MaxSize  = 1 << 20 // of the file, and of all that its references add, in bytes
	maxDepth = 10      // of references to references
	maxLines = 10_000
)

var reference = text.Regexp(`\$\{(\w+)(?::-([^}]*))?\}`)

// Read returns the variables of a file. It replaces ${NAME} and ${NAME:-DEFAULT} from the environment, or else from the file.
func Read(path string) (map[string]string, error) {
	content, err := text.ReadNormalized(path, MaxSize)
	if err != nil {
		return nil, err
	}
	values, literals, err := parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	expanded, room := make(map[string]string, len(values)), MaxSize
	for name := range values {
		expanded[name] = values.expand(name, maxDepth, &room)
	}
	if room < 0 {
		return nil, fmt.Errorf("%s: its references add more than %d bytes", path, MaxSize)
	}
	maps.Copy(expanded, literals)
	return expanded, nil
}

// expand returns the last value of a name, with its references replaced. It hides that value meanwhile, so that V=${V}b finds the V before it.
func (values assignments) expand(name string, depth int, room *int) string {
	all := values[name]
	if len(all) == 0 || depth < 0 || *room < 0 {
		return ""
	}
	values[name] = all[:len(all)-1]
	defer func() { values[name] = all }()
	return reference().ReplaceAllStringFunc(all[len(all)-1], func(found string) string {
		m := reference().FindStringSubmatch(found)
		replacement := os.Getenv(m[1])
		switch {
		case replacement != "":
		case m[1] == name: // a list of options may grow in more than maxDepth lines
			replacement = values.expand(name, depth, room)
		default:
			replacement = values.expand(m[1], depth-1, room)
		}
		*room -= 1 + len(replacement)
		return cmp.Or(replacement, m[2])
	})
}

var (
	plainName = text.Regexp(`^\w+$`)
	inQuotes  = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
)

// Line returns a line from which Read gets exactly this variable, also for the name Kafka:GroupId or the value dlq.${topic}.
func Line(name, value string) string {
	if !plainName().MatchString(name) || reference().MatchString(value) {
		name = `"` + inQuotes.Replace(name) + `"`
	}
	return name + `="` + inQuotes.Replace(value) + "\"\n"
}
