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
		field{"timeout", func(n ast.Node) {
			text, _ := scalar(n)
			timeout, err := time.ParseDuration(text)
			if s.Timeout = Duration(timeout); err != nil || timeout <= 0 {
				d.unexpected(n, "a number with its unit, such as 90s or 5m", "")
			}
		}},
		field{"parallel", func(n ast.Node) { s.Parallel = int(d.integer(n, 1, maxParallel)) }},
		several("only", &s.Only), several("allow", &s.Allow),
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
	return lines
}
