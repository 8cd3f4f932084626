package project

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/magiconair/properties"
	"go.yaml.in/yaml/v3"
)

// This file reads application.properties and application.yml.

// springFolders are those in which Spring Boot finds its files, the strongest first.
var springFolders = []string{"config", ".", "src/main/resources/config", "src/main/resources"}

func (p *Project) readSpring() error {
	variables := len(p.settings.all)
	if err := p.readProfiles(nil); err != nil { // these files may name the profiles
		return err
	}
	active := cmp.Or(p.settings.expand(p.settings.get("SPRING_PROFILES_ACTIVE", "SPRING_PROFILES_DEFAULT", "QUARKUS_PROFILE")), defaultProfile)
	profiles := profileName().FindAllString(p.settings.get("SPRING_PROFILES_INCLUDE").value+","+active, maxProfiles)
	p.settings = tableOf(p.settings.all[:variables])
	err := p.readProfiles(profiles)
	for i, s := range p.settings.all {
		if s.isProperty {
			p.settings.all[i].value = p.settings.expand(s)
		}
		group, isGroup := strings.CutPrefix(s.key, "spring.profiles.group.")
		if s.name == "SPRING_CONFIG_IMPORT" || isGroup && slices.Contains(profiles, group) {
			p.Unread = append(p.Unread, "the files that "+s.String()+" adds. If they name a server, give init its settings with --env-file")
		}
	}
	return err
}

const defaultProfile = "default"

func (p *Project) readProfiles(profiles []string) (err error) {
	parse := func(path string) (map[string]string, error) { return readProperties(path, profiles) }
	for _, suffix := range slices.Backward(slices.Concat([]string{""}, profiles)) {
		for _, folder := range springFolders {
			for _, extension := range []string{".properties", ".yml", ".yaml"} {
				name := strings.TrimSuffix("application-"+suffix, "-") + extension
				err = cmp.Or(err, p.readFile(filepath.Join(folder, name), true, parse))
			}
		}
	}
	return err
}

// Limits of Spring's files.
const (
	maxDepth      = 4    // of references to references
	maxValue      = 4096 // of a key, and of a value after its references are replaced, in bytes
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
func (t *table) expand(s setting) string {
	value := s.value
	for depth := maxDepth; depth > 0 && len(value) <= maxValue; depth-- {
		value = reference().ReplaceAllStringFunc(value, func(found string) string {
			m := reference().FindStringSubmatch(found)
			other := t.get(m[1], variableOf(m[1]))
			if other.isProperty && strings.Contains(other.value, found) { // db.url=${DB_URL:DEFAULT} means the variable, and not itself
				return m[2]
			}
			replacement := cmp.Or(other.value, m[2])
			return replacement[:min(len(replacement), maxValue)]
		})
	}
	return value
}

// readProperties reads a file of Spring, without the documents that are for other profiles.
func readProperties(path string, profiles []string) (map[string]string, error) {
	content, err := text.ReadNormalized(path, dotenv.MaxSize)
	if err != nil {
		return nil, err
	}
	values, room := map[string]string{}, maxProperties
	for _, document := range separator().Split(content, -1) {
		own, err := parseDocument(document, filepath.Ext(path), &room)
		if err != nil { // its text would quote the file
			return nil, fmt.Errorf("%s has a syntax error", path)
		}
		if room < 0 {
			return nil, fmt.Errorf("%s: want at most %d properties, with keys of %d bytes", path, maxProperties, maxValue)
		}
		if isActive(cmp.Or(own["spring.config.activate.on-profile"], own["spring.profiles"]), profiles) {
			maps.Copy(values, own)
		}
	}
	applyQuarkusProfiles(values, profiles)
	return values, nil
}

// applyQuarkusProfiles replaces %prod.KEY with KEY, and removes the keys of other profiles. A built program has prod by default.
func applyQuarkusProfiles(values map[string]string, profiles []string) {
	if slices.Contains(profiles, defaultProfile) {
		profiles = []string{"prod"}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if condition, name, _ := strings.Cut(key, "."); strings.HasPrefix(condition, "%") {
			if isActive(condition, profiles) {
				values[name] = values[key]
			}
			delete(values, key)
		}
	}
}

var separator = text.Regexp(`(?m)^[#!]?---(?:[ \t]+#.*|[ \t\r]*)$`)

// isActive reports whether a condition such as "dev | test" or "!prod" holds. It takes & for |.
func isActive(condition string, profiles []string) bool {
	isNamed := slices.ContainsFunc(profileName().FindAllString(condition, -1), func(name string) bool { return slices.Contains(profiles, name) })
	return condition == "" || isNamed != strings.HasPrefix(condition, "!")
}

// parseDocument takes its properties from room. Its parser for YAML needs only linear time, unlike that of scenarios.
func parseDocument(document, extension string, room *int) (map[string]string, error) {
	if extension != ".properties" {
		var tree yaml.Node
		values := map[string]string{}
		err := yaml.Unmarshal([]byte(mavenValue().ReplaceAllString(document, "x")), &tree)
		flatten("", &tree, values, room)
		return values, err
	}
	p, err := (&properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}).LoadBytes([]byte(document))
	if err != nil {
		return nil, err
	}
	*room -= 1 + p.Len()
	return p.Map(), nil
}

// mavenValue matches @project.version@, which Maven replaces before Spring reads it.
var mavenValue = text.Regexp(`\B@[\w.-]+@`)

func flatten(path string, node *yaml.Node, values map[string]string, room *int) {
	*room--
	if *room < 0 || len(path) > maxValue {
		*room = -1
		return
	}
	name := strings.TrimPrefix(path, ".")
	switch node.Kind {
	case yaml.AliasNode:
		flatten(path, node.Alias, values, room)
	case yaml.MappingNode:
		for pair := range slices.Chunk(node.Content, 2) {
			flatten(path+pathOf(pair[0]), pair[1], values, room)
		}
	case yaml.DocumentNode, yaml.SequenceNode:
		delete(values, name) // a list replaces one that << has merged
		for _, item := range node.Content {
			earlier := values[name]
			flatten(path, item, values, room)
			if earlier != "" && values[name] != earlier && len(earlier) <= maxValue {
				values[name] = earlier + "," + values[name]
			}
		}
	case yaml.ScalarNode:
		if node.Tag != "!!null" {
			values[name] = node.Value
		}
	}
}

// pathOf returns what a key adds to the name of a property.
func pathOf(key *yaml.Node) string {
	switch {
	case key.Tag == "!!merge":
		return ""
	case len(key.Content) > 0: // Spring's [a.b] is a list in YAML
		return "." + key.Content[0].Value
	}
	return "." + key.Value
}
