package report

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// maxName is the length of the longest command that is its own name, in characters.
const maxName = 50

var (
	// script matches a file that an interpreter runs, and the main class of a JVM.
	script = text.Regexp(`^[^-=\s][^=\s]*\.(py|[cm]?[jt]s|jar|rb|php|dll|sh|java|go|exs)$|^([a-z]\w*\.)+[A-Z][\w$]*$`)
	// subcommand matches a word such as serve, or the name of a module.
	subcommand = text.Regexp(`^[A-Za-z][\w.:-]*$`)
)

// libraryFlags are the options whose value looks like a script, and is none.
var libraryFlags = []string{"-cp", "-classpath", "--class-path", "-p", "--module-path", "-r", "--require", "--import"}

// shortName returns a command if it is short. Otherwise it returns the executable and what that runs, such as: java shop.jar.
func shortName(command []string) string {
	if whole := text.Printable(text.ShellLine(command...)); utf8.RuneCountInString(whole) <= maxName {
		return whole
	}
	for len(command) > 1 && (baseName(command[0]) == "env" && !strings.HasPrefix(command[1], "-") || strings.Contains(command[0], "=")) {
		command = command[1:]
	}
	return cutName(strings.Join(append([]string{baseName(command[0])}, namingArguments(command)...), " "))
}

func cutName(whole string) string {
	name := []rune(text.Printable(whole))
	if len(name) > maxName {
		return string(name[:maxName]) + "..."
	}
	return string(name)
}

// namingArguments returns the script of a command, or else its first subcommands.
func namingArguments(command []string) (words []string) {
	for i, arg := range command[1:] {
		if before := command[i]; before == "-m" && subcommand().MatchString(arg) || script().MatchString(arg) && !slices.Contains(libraryFlags, before) {
			return []string{baseName(arg)}
		}
	}
	for _, arg := range command[1:min(3, len(command))] {
		if !subcommand().MatchString(arg) {
			break
		}
		words = append(words, arg)
	}
	return words
}

// baseName works for the paths of every system, because a report may come from another.
func baseName(path string) string { return path[strings.LastIndexAny(path, `/\`)+1:] }

// distinctName is program, but with the whole command. CI servers tell cases apart by their names, and follow them from one build to the next.
func distinctName(r *result.Result) string {
	if len(r.Processes) > 0 || len(r.Command) == 0 {
		return program(r)
	}
	return shorten(text.Printable(text.ShellLine(r.Command...)))
}

// program returns the name of the program in a report.
func program(r *result.Result) string {
	if len(r.Processes) == 1 {
		return r.Processes[0]
	} else if len(r.Processes) > 1 {
		return "the application (" + shorten(strings.Join(r.Processes, ", ")) + ")"
	}
	return cmp.Or(shortName(r.Command), "the program")
}

// typedName is program, without the shell that runs the command of a scenario file.
func typedName(r *result.Result) string {
	if len(r.Command) != 3 || !slices.Equal(r.Command[:2], []string{"sh", "-c"}) {
		return program(r)
	}
	line := strings.TrimSpace(r.Command[2])
	if utf8.RuneCountInString(line) <= maxName {
		return text.Printable(line)
	}
	if strings.ContainsAny(line, "|;") || strings.Contains(line, "&&") {
		return cutName(line) // the first program need not be the one under test, as in: seq 3 | kcat
	}
	return shortName(strings.Fields(line))
}
