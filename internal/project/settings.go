// Package project makes a scenario from the settings in a project's folder, for fencepost init.
package project

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml"
	"github.com/magiconair/properties"
)

// A setting is a variable, an argument, or a property of Spring. Its name is that of a variable: DB_URL for --db-url and for db.url.
type setting struct {
	name, value string
	key         string // the name as its source has it
	source      string // a file, inEnvironment or inCommand
	isProperty  bool
	argument    int // the index in the command
}

const (
	inEnvironment = "the environment"
	inCommand     = "the command"
)

func (s setting) String() string { return s.key + " in " + s.source }

// settings has those that win first.
type settings []setting

// get returns the setting that wins among some names, or the zero value. Another case counts last, because Pydantic and .NET ignore it.
func (all settings) get(names ...string) setting {
	for _, name := range names {
		if i := slices.IndexFunc(all, func(s setting) bool { return s.name == name && s.value != "" }); i >= 0 {
			return all[i]
		}
		if i := slices.IndexFunc(all, func(s setting) bool { return strings.EqualFold(s.name, name) && s.value != "" }); i >= 0 {
			return all[i]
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

func (all *settings) add(values map[string]string, source string, isProperty bool) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s := setting{name: key, key: key, value: strings.TrimSpace(values[key]), source: source, isProperty: isProperty}
		if isProperty {
			s.name = variableOf(key)
		}
		*all = append(*all, s)
	}
}

// option matches --name, --name=VALUE, Java's -Dname=VALUE, and NAME=VALUE.
var option = text.Regexp(`^((?:-D|--?)([A-Za-z][\w.-]*)|([A-Za-z_]\w*)=)(?:=?(.+))?$`)

// addArguments adds the words of a command, also those in the line of a shell.
func (all *settings) addArguments(command []string) {
	var flag []string // that awaits its value
	for i, arg := range command {
		words := strings.Fields(arg)
		if _, isAddress := realdata.Locate(arg); isAddress {
			words = []string{arg}
		}
		for _, word := range words {
			s := setting{name: fmt.Sprint("ARGUMENT_", len(*all)), key: "an argument", value: word, source: inCommand, argument: i}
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
			*all = append(*all, s)
		}
	}
}

// springFolders are those in which Spring Boot finds its files, the strongest first.
var springFolders = []string{"config", ".", "src/main/resources/config", "src/main/resources"}

// readSettings reads the command, the environment, the dotenv files and Spring's files. It returns the files that exist.
func readSettings(command, envFiles []string) (all settings, files []string, err error) {
	all.addArguments(command)
	environment := map[string]string{}
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	all.add(environment, inEnvironment, false)
	read := func(path string, isProperty bool, parse func(string) (map[string]string, error)) {
		values, errFile := parse(path)
		if errFile == nil {
			all.add(values, path, isProperty)
			files = text.AppendNew(files, path)
		} else if !errors.Is(errFile, fs.ErrNotExist) {
			err = cmp.Or(err, errFile)
		}
	}
	for _, path := range envFiles {
		if info, errStat := os.Stat(path); errStat != nil || !info.IsDir() { // a virtual environment of Python may be named .env
			read(path, false, dotenv.Read)
		}
	}
	readSpring := func(profiles []string) {
		for _, suffix := range slices.Backward(slices.Concat([]string{""}, profiles)) {
			for _, folder := range springFolders {
				for _, extension := range []string{".properties", ".yml", ".yaml"} {
					name := strings.TrimSuffix("application-"+suffix, "-") + extension
					read(filepath.Join(folder, name), true, func(path string) (map[string]string, error) { return readProperties(path, profiles) })
				}
			}
		}
	}
	variables := len(all)
	readSpring(nil) // these files may name the profiles
	active := all.expand(cmp.Or(all.get("SPRING_PROFILES_ACTIVE", "SPRING_PROFILES_DEFAULT").value, "default"), maxDepth)
	profiles := profileName().FindAllString(all.get("SPRING_PROFILES_INCLUDE").value+","+active, maxProfiles)
	all = all[:variables]
	readSpring(profiles)
	for i, s := range all {
		if s.isProperty {
			all[i].value = all.expand(s.value, maxDepth)
		}
	}
	return all, files, err
}

// Limits of Spring's files.
const (
	maxDepth      = 4    // of references to references
	maxValue      = 4096 // in bytes, after its references are replaced
	maxProperties = 10_000
	maxProfiles   = 100
)

var (
	asVariable  = strings.NewReplacer(".", "_", "-", "_", "[", "_", "]", "")
	reference   = text.Regexp(`\$\{([\w.-]+)(?::([^{}]*))?\}`)
	profileName = text.Regexp(`\w[\w.-]*`)
)

func variableOf(key string) string { return strings.ToUpper(asVariable.Replace(key)) }

// expand replaces Spring's ${NAME} and ${NAME:DEFAULT}, the innermost first.
func (all settings) expand(value string, depth int) string {
	for ; depth > 0 && len(value) <= maxValue; depth-- {
		value = reference().ReplaceAllStringFunc(value, func(found string) string {
			m := reference().FindStringSubmatch(found)
			replacement := cmp.Or(all.get(m[1], variableOf(m[1])).value, m[2])
			return replacement[:min(len(replacement), maxValue)]
		})
	}
	return value
}

// readProperties reads a file of Spring, without the documents that are for other profiles.
func readProperties(path string, profiles []string) (map[string]string, error) {
	data, err := text.ReadFile(path, dotenv.MaxSize)
	if err != nil {
		return nil, err
	}
	values, room := map[string]string{}, maxProperties
	for _, document := range separator().Split(string(data), -1) {
		tree, err := parseDocument(document, filepath.Ext(path))
		if err != nil { // its text would quote the file
			return nil, fmt.Errorf("%s has a syntax error", path)
		}
		own := map[string]string{}
		flatten("", tree, own, &room)
		if room < 0 {
			return nil, fmt.Errorf("%s: want at most %d properties", path, maxProperties)
		}
		if isActive(cmp.Or(own["spring.config.activate.on-profile"], own["spring.profiles"]), profiles) {
			maps.Copy(values, own)
		}
	}
	return values, nil
}

var separator = text.Regexp(`(?m)^[#!]?---[ \t\r]*$`)

// isActive reports whether a condition such as "dev | test" or "!prod" holds. It takes & for |.
func isActive(condition string, profiles []string) bool {
	isNamed := slices.ContainsFunc(profileName().FindAllString(condition, -1), func(name string) bool { return slices.Contains(profiles, name) })
	return condition == "" || isNamed != strings.HasPrefix(condition, "!")
}

func parseDocument(document, extension string) (tree any, err error) {
	if extension != ".properties" { // Maven replaces @project.version@ before Spring reads it
		err = yaml.UnmarshalWithOptions([]byte(mavenValue().ReplaceAllString(document, "x")), &tree, yaml.AllowDuplicateMapKey())
		return tree, err
	}
	p, err := (&properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}).LoadBytes([]byte(document))
	if err != nil {
		return nil, err
	}
	return p.Map(), nil
}

var mavenValue = text.Regexp(`\B@[\w.-]+@`)

func flatten(path string, node any, values map[string]string, room *int) {
	*room--
	if *room < 0 {
		return
	}
	name := strings.TrimPrefix(path, ".")
	switch node := node.(type) {
	case nil:
	case map[string]string:
		for key, value := range node {
			flatten(key, value, values, room)
		}
	case map[string]any:
		for key, child := range node {
			flatten(path+"."+key, child, values, room)
		}
	case []any:
		for _, item := range node {
			earlier := values[name]
			flatten(path, item, values, room)
			if earlier != "" && values[name] != earlier {
				values[name] = earlier + "," + values[name]
			}
		}
	default:
		values[name] = fmt.Sprint(node)
	}
}
