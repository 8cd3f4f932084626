package scenario

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml/ast"
)

// A Sweep has the flags of the command sweep by name, and the key command: a line for a shell, or a list of words. A value is
// a string, a []string, a bool or a number. Only that command reads it, so a scenario that arrives over HTTP runs no command.
type Sweep map[string]any

// Texts returns the values of a key as a command line has them.
func (s Sweep) Texts(key string) []string {
	switch value := s[key].(type) {
	case nil:
		return nil
	case []string:
		return append([]string(nil), value...)
	default:
		return []string{fmt.Sprint(value)}
	}
}

func (d *decoder) sweep(n ast.Node) Sweep {
	s := Sweep{}
	fields := []field{{"command", func(n ast.Node) {
		if _, isLine := scalar(n); isLine {
			s.set("command", d.words(n))
		} else {
			d.list(n, func(n ast.Node) { s.add("command", d.words(n)) })
		}
	}}}
	for _, flag := range new(flagtable.Values).Flags() {
		fields = append(fields, field{flag.Name, func(n ast.Node) { d.flag(n, &flag, s) }})
	}
	d.mapping(n, "sweep.", fields...)
	d.keepRequiredCopies(n, s)
	return s
}

// flag decodes the value of a flag into s.
func (d *decoder) flag(n ast.Node, f *flagtable.Flag, s Sweep) {
	switch f.Field.(type) {
	case *string:
		s.set(f.Name, d.words(n))
	case *[]string:
		d.oneOrList(n, func(n ast.Node) { s.add(f.Name, d.words(n)) })
	case *bool:
		if value := d.boolean(n); value || f.IsOn {
			s[f.Name] = value
		}
	case *int:
		s.set(f.Name, d.integer(n, 1, uint64(f.Max)))
	case *time.Duration:
		s.set(f.Name, d.duration(n).String())
	}
}

// set stores a value, unless it is empty.
func (s Sweep) set(key string, value any) {
	if value != "" {
		s[key] = value
	}
}

// add appends a value to a list.
func (s Sweep) add(key, value string) {
	list, _ := s[key].([]string)
	s[key] = append(list, value)
}

func (d *decoder) duration(n ast.Node) time.Duration {
	text, _ := scalar(n)
	value, err := time.ParseDuration(text)
	if err != nil || value <= 0 {
		d.unexpected(n, "a number with its unit, such as 90s or 5m", "")
	}
	return value
}

// words decodes a text.
func (d *decoder) words(n ast.Node) string {
	text, ok := scalar(n)
	if !ok {
		d.unexpected(n, "a text, as for the flag of this name; in quotes if it begins with { or contains a colon", "")
	}
	return text
}

// redactor hides the secrets that a report of the sweep would hide.
func (s Sweep) redactor() *text.Redactor {
	var v flagtable.Values
	v.Command = s.Texts("command")
	for _, flag := range v.Flags() {
		switch field := flag.Field.(type) {
		case *string:
			*field, _ = s[flag.Name].(string)
		case *[]string:
			*field = s.Texts(flag.Name)
		}
	}
	return v.Redactor()
}

// describe returns a line for each value, without secrets.
func (s Sweep) describe() (lines []string) {
	secrets := s.redactor()
	if command := s.Texts("command"); command != nil {
		lines = append(lines, "command "+strconv.Quote(strings.Join(secrets.RedactCommand(command), " ")))
	}
	for _, flag := range new(flagtable.Values).Flags() {
		for _, value := range secrets.RedactCommand(s.Texts(flag.Name)) {
			lines = append(lines, flag.Name+" "+strconv.Quote(value))
		}
	}
	return lines
}
