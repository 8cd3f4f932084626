package project

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// FileName is the scenario that init writes, and that a sweep without a program reads.
const FileName = "fencepost.yaml"

// sweepKeys are the keys under sweep, in the order of the file.
var sweepKeys = []string{"command", "input", "input-key", "service", "env-file", "dependency", "env", "template", "signal", "confine", "may-connect", "may-write", "listen", "setup", "effects", "parallel", "instances"}

// Write creates the scenario and the files that it names.
func (p *Project) Write() error {
	if err := errors.Join(p.writeTemplates("."), p.WriteVariables(".")); err != nil {
		return err
	}
	return createFile(FileName, p.Scenario())
}

// WriteVariables writes OwnEnvFile in a folder, if the project needs it.
func (p *Project) WriteVariables(dir string) error {
	if p.variables == nil {
		return nil
	}
	path := filepath.Join(dir, OwnEnvFile)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := createFile(filepath.Join(filepath.Dir(path), ".gitignore"), "*\n"); err != nil {
		return err
	}
	os.Remove(path) // an old file would keep its mode
	return os.WriteFile(path, []byte(p.envText()), 0o600)
}

func (p *Project) writeTemplates(dir string) (err error) {
	for name, content := range p.templates {
		err = errors.Join(err, createFile(filepath.Join(dir, name), content))
	}
	return err
}

// createFile returns an error if the file exists with another content.
func createFile(path, content string) error {
	if old, err := text.ReadFile(path, int64(len(content))); err == nil && string(old) == content {
		return nil
	}
	err := text.CreateFile(path, []byte(content))
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s exists already: remove it to begin again", path)
	}
	return err
}

// Scenario returns the content of the file.
func (p *Project) Scenario() string {
	var out strings.Builder
	out.WriteString("# Run this with: fencepost sweep. Each key under sweep is one of its flags; see fencepost docs program\n")
	p.writeKey(&out, "", "topics")
	out.WriteString("sweep:\n")
	for _, key := range sweepKeys {
		p.writeKey(&out, "  ", key)
	}
	return out.String()
}

func (p *Project) writeKey(out *strings.Builder, indent, key string) {
	all := lists.Filter(p.Choices, func(c Choice) bool { return c.Key == key })
	isList := slices.Contains([]string{"topics", "input", "dependency", "env", "template", "may-connect", "may-write"}, key)
	line := func(isExample bool, content string) {
		out.WriteString(indent + map[bool]string{true: "# "}[isExample] + content + "\n")
	}
	if isList && len(all) > 0 {
		line(lists.Every(all, func(c Choice) bool { return c.IsExample }), key+":")
	}
	for _, c := range all {
		head := key + ": "
		if isList {
			head = "  - "
		}
		value := scalar(c.Value)
		if key == "confine" || key == "service" { // the keys that are no text
			value = c.Value
		}
		if key == "command" && p.commandList != nil {
			value = flowList(p.commandList)
		}
		line(c.IsExample, head+value+"  # "+text.Printable(c.Why))
	}
}

var (
	plain = text.Regexp(`^[\w./](?:[\w./={}?&@%+:, -]*[\w./}])?$`)
	// notText matches what YAML may take for another type, or for a mapping.
	notText = text.Regexp(`^(?i:true|false|null|\.inf|\.nan|0[xo].*|[\d._e+-]{2,})$|: `)
)

// scalar quotes a value if YAML needs that. The escapes of Go are those of YAML.
func scalar(value string) string {
	if plain().MatchString(value) && !notText().MatchString(value) {
		return value
	}
	return strconv.Quote(value)
}

// flowList returns a list of YAML in one line.
func flowList(values []string) string {
	var quoted []string
	for _, value := range values {
		quoted = append(quoted, strconv.Quote(value))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
