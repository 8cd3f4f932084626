package project

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file makes settings of the lines that have a refused port. A wrong guess does no harm, because the next start is confined, too.

// A guess has the settings by which the program may get another address than one at a port.
type guess struct {
	port     string
	settings settings // the first has the port
}

func (g guess) id() string { return g.settings[0].name + "=" + g.settings[0].value }

// withDefault matches the name of a variable and its default.
var withDefault = text.Regexp(`(?:` +
	`\b([A-Z][A-Z\d_]+)["'\])]*\s*(?:,|\|\||\?\?|\bor\b|[\w-]*[dD]efault:)` + // getenv("DB_PORT", 5432), env.DB_PORT || 5432, env:"DB_PORT" default:"5432"
	`|\b(\w+): *[\w\[\]| ]+=[\s(]*(?:Field\()?` + // db_port: int = 5432
	`)\s*(?:default *= *)?(?:"([^"\n]*)"|'([^'\n]*)'|(\d+))`)

// maxGuesses is the number of defaults, and of addresses, that are taken from one file.
const maxGuesses = 500

// defaults returns a guess for each variable in the file whose default has a port.
func (f textFile) defaults() (all []guess) {
	variables := f.variablesWithDefaults()
	inFile := Project{settings: tableOf(variables)}
	for _, variable := range variables.winners() {
		// A whole address, as in getenv("BROKERS", "localhost:9092,localhost:9093").
		firstAddress, _, _ := strings.Cut(variable.value, ",")
		if at, ok := realdata.Locate(firstAddress); ok {
			all = append(all, guess{port: at.Port, settings: settings{variable}})
			continue
		}
		// Only a port, as in getenv("DB_PORT", 5432). A copy of that database also needs DB_HOST, DB_NAME and the login.
		if prefix, isPort := strings.CutSuffix(variable.name, "PORT"); isPort {
			server := inFile.partsOf(prefix)
			if server.isDatabase() {
				server = inFile.withOnlyName(server, inFile.namesOn(server))
			}
			related := settings{variable, server.host, server.name, server.user, server.password}
			isInFile := func(s setting) bool { return s.name != "" }
			all = append(all, guess{port: variable.value, settings: lists.Filter(related, isInFile)})
		}
	}
	return all
}

// variablesWithDefaults returns the matches of withDefault, each with its default as the value.
func (f textFile) variablesWithDefaults() (all settings) {
	for _, m := range withDefault().FindAllStringSubmatch(f.content, maxGuesses) {
		variable, field := m[1], m[2]
		doubleQuoted, singleQuoted, number := m[3], m[4], m[5]
		name := cmp.Or(variable, strings.ToUpper(field)) // Pydantic reads the field db_port from DB_PORT
		all = append(all, setting{name: name, key: name, value: cmp.Or(doubleQuoted, singleQuoted, number), source: f.path})
	}
	return all
}

var (
	// withPort matches HOST:PORT, also in a URL.
	withPort = text.Regexp(`(?:\w[\w+:]*://(?:[\w.-]+@)?)?[\w.-]+:\d{2,5}\b(?:[/?][^\s"'<,;\]}\x60]*)?`)
	// login matches a password before a host, a URL that may be a webhook, and the words for a login.
	login = text.Regexp(`:[^\s/][^\s]*@|://[^\s:]*:/\S*@|(?:redis|valkey|http)s?://\S*@|https://\S+/\w|(?i:pw|pass|login|auth|cred|secret)`)
	// placeholder matches text of the program that a template would replace.
	placeholder = text.Regexp(`\{(?:dir|run|port|brokers)\b`)
	plainWord   = text.Regexp(`[\w-]+`)
)

// mayHaveSecret errs on the side of yes, because a template is committed.
func (f textFile) mayHaveSecret() bool {
	if login().MatchString(f.content) || text.KeysIn(f.content) != nil {
		return true
	}
	return slices.ContainsFunc(plainWord().FindAllString(f.content, -1), func(word string) bool {
		return text.IsSecretName(strings.ToUpper(word)) || text.IsSecretField(word, "") || text.IsToken(word)
	})
}

// findNamers finds the option or the variable that names each config file, by the file's path.
func (p *Project) findNamers() {
	p.namers = map[string]setting{}
	for _, s := range p.settings.all.winners() {
		path := filepath.Clean(s.value)
		// A copy of the script itself would not follow a fix.
		isScript := s.key == anArgument && !configExtension().MatchString(path)
		if !isScript {
			p.namers[path] = cmp.Or(p.namers[path], s)
		}
	}
}

var configExtension = text.Regexp(`\.(?:ya?ml|toml|json|ini|conf|cfg|properties|xml|env)$`)

// guessesIn returns all that a file offers. brokerPort is one at which a broker was refused, or "".
func (p *Project) guessesIn(f textFile, brokerPort string) []guess {
	all := f.defaults()
	if p.namers[f.path].name == "" || f.mayHaveSecret() || placeholder().MatchString(f.content) {
		return all
	}
	for _, value := range withPort().FindAllString(f.content, maxGuesses) {
		at, _ := realdata.Locate(value)
		name := strings.ToUpper(realdata.SchemeOf(at.Product, "")) + "_" + at.Port
		if at.Port == brokerPort {
			name = "KAFKA_" + at.Port
		}
		if !strings.Contains(value, "://") {
			name += "_ADDR"
		}
		all = append(all, guess{at.Port, settings{{name: name, key: "an address", value: value, source: f.path, template: f.content}}})
	}
	return all
}

// mayNameService is a quick test before guessesIn, whose patterns are slow.
// A default in code has its host between quotes.
func (p *Project) mayNameService(f textFile) bool {
	if p.namers[f.path].name != "" {
		return true // a config file needs no quotes
	}
	endsHost := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_.-", r)
	}
	for line := range strings.Lines(f.content) {
		first, last := strings.IndexAny(line, `"'`), strings.LastIndexAny(line, `"'`)
		if first == last {
			continue
		}
		for word := range strings.FieldsFuncSeq(line[first:last], endsHost) {
			if p.compose.At(word) != nil {
				return true
			}
		}
	}
	return false
}

// namesService reports whether a guess has a database or a broker at a host of the compose file.
func (p *Project) namesService(g guess) bool {
	alone := Project{settings: tableOf(g.settings)}
	return slices.ContainsFunc(g.settings, func(s setting) bool {
		hosts, isData := alone.hostsIn(s)
		return isData && p.compose.At(hosts[0]) != nil
	})
}

// templatePrefix is before the name of a config file with placeholders.
const templatePrefix = "fencepost."

// setInTemplate gives the program a copy of a config file, with another value for a setting.
func (p *Project) setInTemplate(s setting, value string) {
	name := templatePrefix + filepath.Base(s.source)
	if p.templates[name] == "" {
		p.templates[name] = s.template
		p.choose("template", name, "a copy of "+s.source+" with placeholders for its addresses; look for secrets in it before you commit it")
		p.setVariable(p.namers[s.source].name, "{dir}/"+name, "that template, with the addresses of each run")
	}
	p.templates[name] = strings.ReplaceAll(p.templates[name], cmp.Or(s.written, s.value), value)
}

func portOf(r confine.Refusal) string { return fmt.Sprint(r.To.Address.Port()) }
