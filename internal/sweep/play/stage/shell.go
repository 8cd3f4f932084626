package stage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file keeps the value of a placeholder one word in a shell line.

// shellCall is a shell with its options, after which a line follows, as in "bash -eo pipefail -c ".
const (
	shellOptions = `(\s+([-+][A-Za-z]*[oO]\s+\w+|[-+][-A-Za-z]*))*`
	shellCall    = `(sh|ash|bash|dash|ksh|zsh)` + shellOptions + `\s+-[A-Za-z]*c[A-Za-z]*` + shellOptions + `\s+$`
)

var (
	isShellCall     = text.Regexp(`^(\S*/)?` + shellCall)
	endsInShellCall = text.Regexp("(^|[\\s/;&|(`])" + shellCall)
)

// expandCommand replaces the placeholders of a command, and returns the variables that the result needs.
//
// A shell that is the command itself gets a value in a variable, so that it never reads the value as code. A shell behind another
// program gets it in quotes, because docker, sudo and ssh do not pass variables on.
func expandCommand(args []string, value func(name string) (string, bool)) (expanded, env []string) {
	for i, arg := range args {
		call := strings.Join(args[:i], " ") + " "
		isLine := endsInShellCall().MatchString(call)
		expanded = append(expanded, expand(arg, value, func(before, v string) string {
			if !isLine || !text.NeedsShellQuotes(v) {
				return v
			}
			quote, v := inLine(before, v)
			if hasHereDocument := strings.Contains(before, "<<"); hasHereDocument || !isShellCall().MatchString(call) {
				return quoteFor(quote, v)
			}
			name := fmt.Sprint("FENCEPOST_VALUE_", len(env)+1)
			env = append(env, name+"="+v)
			word := fmt.Sprintf(`${%s+"$%[1]s"}`, name) // is one word in double quotes and without them
			if quote == '\'' {
				return "'" + word + "'"
			}
			return word
		}))
	}
	return expanded, env
}

var fromDoubleQuotes = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\$`, "$", "\\`", "`")

// inLine returns the quote that is open after the beginning of a shell line, and what the shell has to make of a value there.
// That is the value, unless the quote holds the line of another shell.
func inLine(before, value string) (quote byte, word string) {
	quote, at := openQuote(before)
	if quote == 0 || !endsInShellCall().MatchString(before[:at]) {
		return quote, value
	}
	inner := before[at+1:]
	if quote == '"' {
		inner = fromDoubleQuotes.Replace(inner)
	}
	return quote, quoteFor(inLine(inner, value))
}

// openQuote returns the quote that is open at the end of the beginning of a shell line, or 0, and its index. Quotes begin again
// inside a command substitution, and do not count in a comment.
func openQuote(line string) (quote byte, at int) {
	var open []int // the indexes of quotes, parentheses and comments
	innermost := func() byte {
		if len(open) == 0 {
			return 0
		}
		return line[open[len(open)-1]]
	}
	closers := map[byte]byte{'\'': '\'', '"': '"', '`': '`', '(': ')', '#': '\n'}
	for i := 0; i < len(line); i++ {
		c, in := line[i], innermost()
		beginsSubstitution := c == '`' || c == '(' && i > 0 && line[i-1] == '$' && !strings.HasSuffix(line[:i], `\$`)
		beginsComment := c == '#' && (i == 0 || strings.IndexByte(" \t\n;", line[i-1]) >= 0)
		switch {
		case in != 0 && c == closers[in]:
			open = open[:len(open)-1]
		case in == '\'' || in == '#':
		case c == '\\':
			i++
		case beginsSubstitution, in != '"' && (beginsComment || slices.Contains([]byte(`'"(`), c)):
			open = append(open, i)
		}
	}
	if in := innermost(); in == '\'' || in == '"' {
		return in, open[len(open)-1]
	}
	return 0, 0
}

var inDoubleQuotes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`")

func quoteFor(open byte, value string) string {
	switch open {
	case '"':
		return inDoubleQuotes.Replace(value)
	case '\'':
		return strings.ReplaceAll(value, "'", `'\''`)
	}
	return text.ShellWord(value)
}
