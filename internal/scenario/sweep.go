package scenario

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
)

// A Sweep has the flags of the command sweep. Nothing else reads it, so a scenario that arrives over HTTP runs no command.
type Sweep struct {
	Command           []string `json:"command,omitempty"`
	CommandLine       string   `json:"-"` // for a shell, if the command is not a list
	Service           bool     `json:"service,omitempty"`
	Input             []string `json:"input,omitempty"` // TOPIC=FILE
	InputKey          string   `json:"input-key,omitempty"`
	Setup             string   `json:"setup,omitempty"`
	Effects           string   `json:"effects,omitempty"`
	Disturb           string   `json:"disturb,omitempty"`
	Last              []string `json:"last,omitempty"`
	AbortTransactions bool     `json:"abort-transactions,omitempty"`
	Timeout           Duration `json:"timeout,omitempty"`
	Parallel          int      `json:"parallel,omitempty"`
	Only              []string `json:"only,omitempty"`
	Allow             []string `json:"allow,omitempty"`

	InputFormat string   `json:"input-format,omitempty"`
	Schema      []string `json:"schema,omitempty"`
	KeySchema   []string `json:"key-schema,omitempty"`
	Dependency  []string `json:"dependency,omitempty"`
	Calls       []string `json:"calls,omitempty"`
	CallsKey    string   `json:"calls-key,omitempty"`
	Teardown    string   `json:"teardown,omitempty"`
	Signal      string   `json:"signal,omitempty"`
	Env         []string `json:"env,omitempty"`
	Template    []string `json:"template,omitempty"`
	Listen      string   `json:"listen,omitempty"`
	Instances   int      `json:"instances,omitempty"`
	Wait        Duration `json:"wait,omitempty"`
	Ordered     bool     `json:"ordered,omitempty"`
	Expect      []string `json:"expect,omitempty"`
	Forbid      []string `json:"forbid,omitempty"`
	FailFast    bool     `json:"fail-fast,omitempty"`

	Baseline string `json:"baseline,omitempty"`
	Repeat   int    `json:"repeat,omitempty"`
	List     bool   `json:"list,omitempty"`
}

// MarshalJSON writes the command as the file has it.
func (s Sweep) MarshalJSON() ([]byte, error) {
	type plain Sweep
	if s.CommandLine == "" {
		return json.Marshal(plain(s))
	}
	return json.Marshal(struct {
		Command string `json:"command"`
		plain
	}{s.CommandLine, plain(s)})
}

// A Duration is written as 1m30s in JSON.
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// maxParallel is far more runs at a time than a sweep has cells.
const maxParallel = 1000

// maxRepeat is the limit of the flag --repeat.
const maxRepeat = 1000

func (d *decoder) sweep(n ast.Node) *Sweep {
	s := new(Sweep)
	one := func(key string, to *string) field {
		return field{key, func(n ast.Node) { *to = d.words(n) }}
	}
	several := func(key string, to *[]string) field {
		return field{key, func(n ast.Node) { d.oneOrList(n, func(n ast.Node) { *to = append(*to, d.words(n)) }) }}
	}
	flag := func(key string, to *bool) field {
		return field{key, func(n ast.Node) { *to = strings.EqualFold(d.oneOf(n, "true", "false"), "true") }}
	}
	duration := func(key string, to *Duration) field {
		return field{key, func(n ast.Node) {
			text, _ := scalar(n)
			value, err := time.ParseDuration(text)
			if *to = Duration(value); err != nil || value <= 0 {
				d.unexpected(n, "a number with its unit, such as 90s or 5m", "")
			}
		}}
	}
	d.mapping(n,
		field{"command", func(n ast.Node) {
			if _, isLine := scalar(n); isLine {
				s.CommandLine = d.words(n)
			} else {
				d.list(n, func(n ast.Node) { s.Command = append(s.Command, d.words(n)) })
			}
		}},
		flag("service", &s.Service), several("input", &s.Input), one("input-key", &s.InputKey),
		one("setup", &s.Setup), one("effects", &s.Effects), one("disturb", &s.Disturb), several("last", &s.Last),
		flag("abort-transactions", &s.AbortTransactions),
		duration("timeout", &s.Timeout),
		field{"parallel", func(n ast.Node) { s.Parallel = int(d.integer(n, 1, maxParallel)) }},
		several("only", &s.Only), several("allow", &s.Allow),
		one("input-format", &s.InputFormat), several("schema", &s.Schema), several("key-schema", &s.KeySchema), several("dependency", &s.Dependency),
		several("calls", &s.Calls), one("calls-key", &s.CallsKey), one("teardown", &s.Teardown), one("signal", &s.Signal),
		several("env", &s.Env), several("template", &s.Template), one("listen", &s.Listen), duration("wait", &s.Wait),
		flag("ordered", &s.Ordered), several("expect", &s.Expect), several("forbid", &s.Forbid), flag("fail-fast", &s.FailFast),
		field{"instances", func(n ast.Node) { s.Instances = int(d.integer(n, 1, 2)) }},
		one("baseline", &s.Baseline), flag("list", &s.List), field{"repeat", func(n ast.Node) { s.Repeat = int(d.integer(n, 1, maxRepeat)) }},
	)
	return s
}

// words decodes a text.
func (d *decoder) words(n ast.Node) string {
	text, ok := scalar(n)
	if !ok {
		d.unexpected(n, "a text, as for the flag of this name; in quotes if it begins with { or contains a colon", "")
	}
	return text
}

// describe returns a line for each key that is set.
func (s *Sweep) describe() (lines []string) {
	add := func(flag string, values ...string) {
		for _, v := range values {
			if v != "" && v != "false" && v != "0" && v != "0s" {
				lines = append(lines, flag+" "+strconv.Quote(v))
			}
		}
	}
	add("command", s.CommandLine, strings.Join(s.Command, " "))
	add("service", strconv.FormatBool(s.Service))
	add("input", s.Input...)
	add("input-key", s.InputKey)
	add("setup", s.Setup)
	add("effects", s.Effects)
	add("disturb", s.Disturb)
	add("last", s.Last...)
	add("abort-transactions", strconv.FormatBool(s.AbortTransactions))
	add("timeout", time.Duration(s.Timeout).String())
	add("parallel", strconv.Itoa(s.Parallel))
	add("only", s.Only...)
	add("allow", s.Allow...)
	add("input-format", s.InputFormat)
	add("schema", s.Schema...)
	add("key-schema", s.KeySchema...)
	add("dependency", s.Dependency...)
	add("calls", s.Calls...)
	add("calls-key", s.CallsKey)
	add("teardown", s.Teardown)
	add("signal", s.Signal)
	add("env", s.Env...)
	add("template", s.Template...)
	add("listen", s.Listen)
	add("instances", strconv.Itoa(s.Instances))
	add("wait", time.Duration(s.Wait).String())
	add("ordered", strconv.FormatBool(s.Ordered))
	add("expect", s.Expect...)
	add("forbid", s.Forbid...)
	add("fail-fast", strconv.FormatBool(s.FailFast))
	add("baseline", s.Baseline)
	add("repeat", strconv.Itoa(s.Repeat))
	add("list", strconv.FormatBool(s.List))
	return lines
}
