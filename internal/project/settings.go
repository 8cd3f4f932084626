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
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml"
	"github.com/magiconair/properties"
)

// A setting is a variable, or a property of Spring under the name of the variable that overrides it.
type setting struct {
	name, value string
	source      string // a file, or inEnvironment
	isProperty  bool
}

const inEnvironment = "the environment"

func (s setting) String() string { return s.name + " in " + s.source }

// settings has those that win first.
type settings []setting

// get returns the setting that wins among some names, or the zero value.
func (all settings) get(names ...string) setting {
	for _, name := range names {
		if i := slices.IndexFunc(all, func(s setting) bool { return s.name == name && s.value != "" }); i >= 0 {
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
	for _, name := range slices.Sorted(maps.Keys(values)) {
		*all = append(*all, setting{name, strings.TrimSpace(values[name]), source, isProperty})
	}
}

// springFolders are those in which Spring Boot finds its files, the strongest first.
var springFolders = []string{"config", ".", "src/main/resources/config", "src/main/resources"}

// readSettings reads the environment, the dotenv files and Spring's files. It returns the files that exist.
func readSettings(envFiles []string) (all settings, files []string, err error) {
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
			files = append(files, path)
		} else if !errors.Is(errFile, fs.ErrNotExist) {
			err = cmp.Or(err, errFile)
		}
	}
	for _, path := range envFiles {
		if info, errStat := os.Stat(path); errStat != nil || !info.IsDir() { // a virtual environment of Python may be named .env
			read(path, false, dotenv.Read)
		}
	}
	for _, folder := range springFolders {
		for _, name := range []string{"application.properties", "application.yml", "application.yaml"} {
			read(filepath.Join(folder, name), true, readProperties)
		}
	}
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
)

var (
	asVariable = strings.NewReplacer(".", "_", "-", "_", "[", "_", "]", "")
	reference  = text.Regexp(`\$\{([\w.-]+)(?::([^{}]*))?\}`)
)

// expand replaces Spring's ${NAME} and ${NAME:DEFAULT}, the innermost first.
func (all settings) expand(value string, depth int) string {
	for ; depth > 0 && len(value) <= maxValue; depth-- {
		value = reference().ReplaceAllStringFunc(value, func(found string) string {
			m := reference().FindStringSubmatch(found)
			replacement := cmp.Or(all.get(m[1], strings.ToUpper(asVariable.Replace(m[1]))).value, m[2])
			return replacement[:min(len(replacement), maxValue)]
		})
	}
	return value
}

// readProperties reads a file of Spring. Of a YAML file it reads the first document, because the others are for profiles.
func readProperties(path string) (map[string]string, error) {
	data, err := text.ReadFile(path, dotenv.MaxSize)
	if err != nil {
		return nil, err
	}
	var tree any
	if filepath.Ext(path) == ".properties" {
		var p *properties.Properties
		if p, err = (&properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}).LoadBytes(data); err == nil {
			tree = p.Map()
		}
	} else { // Maven replaces @project.version@ before Spring reads it
		err = yaml.UnmarshalWithOptions(mavenValue().ReplaceAll(data, []byte("x")), &tree, yaml.AllowDuplicateMapKey())
	}
	if err != nil { // its text would quote the file
		return nil, fmt.Errorf("%s has a syntax error", path)
	}
	values, room := map[string]string{}, maxProperties
	if flatten("", tree, values, &room); room < 0 {
		return nil, fmt.Errorf("%s: want at most %d properties", path, maxProperties)
	}
	return values, nil
}

var mavenValue = text.Regexp(`\B@[\w.-]+@`)

func flatten(path string, node any, values map[string]string, room *int) {
	if *room--; *room < 0 {
		return
	}
	name := strings.ToUpper(asVariable.Replace(strings.TrimPrefix(path, ".")))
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
