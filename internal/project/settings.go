// Package project makes a scenario from the settings in a project's folder, for fencepost init.
package project

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A setting is a variable, an argument, or a property of Spring. Its name is that of a variable: DB_URL for --db-url and for db.url.
type setting struct {
	name, value string
	untrimmed   string // the value as the source of a variable has it
	key         string // the name as its source has it
	source      string // a file, inEnvironment or inCommand
	isProperty  bool
	argument    int    // the index in the command
	service     string // of the compose file, whose published port the value now has; or ""
	written     string // the value before that
	template    string // the content of the source, if that has to be copied to change the value
}

const (
	inEnvironment = "the environment"
	inCommand     = "the command"

	anArgument = "an argument" // the key of one without a name
)

func (s setting) String() string { return s.key + " in " + s.source }

// exact returns the value with the spaces around it, as in PREFIX="Bearer ", unless init has replaced the value.
func (s setting) exact() string {
	if strings.TrimSpace(s.untrimmed) == s.value {
		return s.untrimmed
	}
	return s.value
}

// settings has those that win first.
type settings []setting

// A table has settings, and finds them by their names. The zero value is empty.
type table struct {
	all    settings
	byName map[string][]int // indexes of all, by the name in upper case
}

func tableOf(all settings) (t table) {
	t.append(all...)
	return t
}

// append adds settings that lose against the earlier ones.
func (t *table) append(more ...setting) {
	if t.byName == nil {
		t.byName = map[string][]int{}
	}
	for _, s := range more {
		name := strings.ToUpper(s.name)
		t.byName[name] = append(t.byName[name], len(t.all))
		t.all = append(t.all, s)
	}
}

// get returns the setting that wins among some names, or the zero value. Another case counts last, because Pydantic and .NET ignore it.
func (t *table) get(names ...string) setting {
	for _, name := range names {
		var otherCase setting
		for _, i := range t.byName[strings.ToUpper(name)] {
			s := t.all[i]
			if s.value == "" {
				continue
			}
			if s.name == name {
				return s
			}
			otherCase = cmp.Or(otherCase, s)
		}
		if otherCase.value != "" {
			return otherCase
		}
	}
	return setting{}
}

// winners leaves out the settings that another hides.
func (all settings) winners() (visible settings) {
	isTaken := map[string]bool{}
	for _, s := range all {
		if !isTaken[s.name] && s.value != "" {
			visible, isTaken[s.name] = append(visible, s), true
		}
	}
	return visible
}

func (t *table) add(values map[string]string, source string, isProperty bool) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s := setting{name: key, key: key, value: strings.TrimSpace(values[key]), source: source, isProperty: isProperty}
		if isProperty {
			s.name = variableOf(key)
		} else {
			s.untrimmed = values[key]
		}
		t.append(s)
	}
}

// option matches --name, --name=VALUE, Java's -Dname=VALUE, and NAME=VALUE.
var option = text.Regexp(`^((?:-D|--?)([A-Za-z][\w.-]*)|([A-Za-z_]\w*)=)(?:=?(.+))?$`)

// addArguments adds the words of a command, also those in the line of a shell.
func (t *table) addArguments(command []string) {
	var flag []string // that awaits its value
	for i, arg := range command {
		words := strings.Fields(arg)
		if _, isAddress := realdata.Locate(arg); isAddress {
			words = []string{arg}
		}
		for _, word := range words {
			s := setting{name: fmt.Sprint("ARGUMENT_", len(t.all)), key: anArgument, value: word, source: inCommand, argument: i}
			if m := option().FindStringSubmatch(word); m != nil && !strings.Contains(word, " ") {
				flag, s.value = m, m[4]
			}
			s.value = strings.Trim(s.value, `"'`)
			if s.value == "" {
				continue
			}
			if flag != nil {
				s.name, s.key, flag = variableOf(flag[2]+flag[3]), strings.TrimSuffix(flag[1], "="), nil
			}
			t.append(s)
		}
	}
}

// settingsOfShell returns those of the command and of the environment.
func settingsOfShell(command []string) (all table) {
	all.addArguments(command)
	environment := map[string]string{}
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	all.add(environment, inEnvironment, false)
	return all
}

// readSettings reads the command, the environment, the program's service, the dotenv files and Spring's files.
func (p *Project) readSettings() error {
	p.settings = settingsOfShell(p.options.Command)
	var err error
	if p.options.EnvFile != "" {
		err = p.readFile(p.envFile, false, dotenv.Read)
	}
	if p.service != nil {
		p.settings.add(p.service.Variables, p.serviceSource(), false)
		p.Files = slices.Concat(p.Files, []string{p.serviceSource()}, p.compose.Paths[1:])
	} else {
		p.Files = append(p.Files, p.compose.Paths...)
	}
	if p.options.EnvFile != dotEnv { // the program may read .env itself
		err = cmp.Or(err, p.readFile(dotEnv, false, dotenv.Read))
	}
	return cmp.Or(err, p.readSpring())
}

// readFile adds the settings of a file, if that exists.
func (p *Project) readFile(path string, isProperty bool, parse func(string) (map[string]string, error)) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() { // a virtual environment of Python may be named .env
		return nil
	}
	values, err := parse(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	p.settings.add(values, path, isProperty)
	p.Files = text.AppendNew(p.Files, path)
	return err
}
