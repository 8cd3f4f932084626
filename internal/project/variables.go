package project

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the dotenv file from which a sweep takes the program's variables and passwords.

// OwnEnvFile has the variables that no file of the project has in the form that a sweep needs. Git ignores its folder.
const OwnEnvFile = ".fencepost/env"

// isPassedOn reports whether a setting is a variable that the sweep will have.
func (p *Project) isPassedOn(s setting) bool {
	return s.source == inEnvironment && s.service == "" || p.isInEnvFile(s)
}

func (p *Project) isInEnvFile(s setting) bool {
	return s.source == p.envFile || p.service != nil && s.source == p.serviceSource()
}

// chooseEnvFile prefers the project's file, because a copy does not follow its changes. isSafe is false if the file names another host.
func (p *Project) chooseEnvFile(isSafe bool) {
	file, why := p.envFile, "the program gets these variables, so their secrets stay out of this file"
	values, own := map[string]string{}, map[string]string{}
	for _, s := range slices.Backward(p.settings.all) {
		if p.isInEnvFile(s) {
			values[s.name] = s.exact()
		}
		if s.source == p.envFile {
			own[s.name] = s.untrimmed
		}
	}
	maps.Copy(values, p.passwords)
	if !maps.Equal(values, own) {
		p.variables = values
		file, why = OwnEnvFile, "a copy of the program's variables and passwords, which Git ignores; if it is missing, init writes it again"
	} else if !slices.Contains(p.Files, file) {
		return
	}
	if !isSafe && !p.Program.Confine {
		p.suggest("env-file", file, "once it names only test servers")
		return
	}
	p.Program.EnvFile = file
	p.choose("env-file", file, why)
}

// passPassword lets the sweep find the password of a dependency. clientVariable is the one that the database's own client reads.
func (p *Project) passPassword(dependency, clientVariable string, password setting) {
	names := spec.PasswordVariables(dependency)
	known := p.settings.get(append(names, clientVariable)...)
	switch isExact := known.name == clientVariable || slices.Contains(names, known.name); {
	case password.value == "":
	case known.value == password.value && isExact && p.isPassedOn(known):
	case password.source != inEnvironment && cmp.Or(p.settings.get(names[0]).value, password.value) == password.value:
		p.passwords[names[0]] = password.exact()
	default: // a password of the shell is not written to a file, and a variable of the program keeps its value
		p.Missing = append(p.Missing, fmt.Sprintf("set the variable %s to the password of %s, with which the sweep copies the database", clientVariable, password))
	}
}

// envText returns the content of OwnEnvFile.
func (p *Project) envText() string {
	var out strings.Builder
	out.WriteString("# fencepost init overwrites this file. To change a variable, list it under env in " + FileName + ".\n")
	for _, name := range slices.Sorted(maps.Keys(p.variables)) {
		out.WriteString(dotenv.Line(name, p.variables[name]))
	}
	return out.String()
}

var shellName = text.Regexp(`^[A-Za-z_]\w*$`)

// mustAvoidShell reports whether the program gets a variable that sh may drop, as dash drops Kafka:GroupId.
func (p *Project) mustAvoidShell() bool {
	return slices.ContainsFunc(p.settings.all, func(s setting) bool { return p.isInEnvFile(s) && !shellName().MatchString(s.name) })
}

// suggestFiles names the files that may have the settings which the program has lacked.
func (p *Project) suggestFiles() {
	wanted := []string{dotEnv}
	for _, path := range p.compose.Paths {
		wanted = text.AppendNew(wanted, filepath.Join(filepath.Dir(path), dotEnv))
	}
	if p.service != nil {
		wanted = slices.Concat(p.service.Lacks, wanted)
	}
	for _, path := range wanted {
		if example := exampleOf(path); example != "" && p.options.EnvFile == "" {
			p.Unread = text.AppendNew(p.Unread, fmt.Sprintf("%s, which is only an example. If the program needs its variables, copy it, fill it in, and begin again:\n%s\n%s",
				example, text.ShellLine("cp", example, path), p.options.again()))
		}
	}
	here, _ := filepath.Glob("*compose*.y*ml")
	below, _ := filepath.Glob("*/*compose*.y*ml")
	if others := slices.Concat(here, below); others != nil && p.compose.Paths == nil && p.Unread == nil {
		p.Unread = append(p.Unread, fmt.Sprintf("%s, which Compose does not find by itself. To use such a file:\n%s",
			text.JoinSome(others, maxListed, "other file"), p.options.again("--compose-file", others[0])))
	}
}

// exampleOf returns the example of a file that does not exist, or "".
func exampleOf(path string) string {
	if _, err := os.Lstat(path); err == nil {
		return ""
	}
	for _, word := range []string{"example", "sample", "template", "dist"} {
		dir, name := filepath.Split(path)
		for _, example := range []string{path + "." + word, path + "-" + word, dir + word + name, dir + "." + word + name} {
			if _, err := os.Stat(example); err == nil {
				return example
			}
		}
	}
	return ""
}
