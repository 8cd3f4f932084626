package project

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// FileName is the scenario that init writes, and that a sweep without a program reads.
const FileName = "fencepost.yaml"

// sweepKeys are the keys under sweep, in the order of the file.
var sweepKeys = []string{"command", "input", "input-key", "env-file", "dependency", "require-copy", "env", "confine", "may-connect", "listen", "setup", "effects", "parallel", "instances"}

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
	isList := slices.Contains([]string{"topics", "input", "dependency", "require-copy", "env", "may-connect"}, key)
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
		if key == "confine" { // the only key that is no text
			value = c.Value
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
