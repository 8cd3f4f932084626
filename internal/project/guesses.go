package project

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file makes settings of the lines that have a refused port. A wrong guess does no harm, because the next start is confined, too.

// A guess has the settings by which the program may get another address than one at a port.
type guess struct {
	port     string
	settings settings // the first has the port
}

// withDefault matches the name of a variable and its default.
var withDefault = text.Regexp(`(?:` +
	`\b([A-Z][A-Z\d_]+)["'\])]*\s*(?:,|\|\||\?\?|\bor\b|[\w-]*[dD]efault:)` + // getenv("DB_PORT", 5432), env.DB_PORT || 5432, env:"DB_PORT" default:"5432"
	`|\b(\w+): *[\w\[\]| ]+=[\s(]*(?:Field\()?` + // db_port: int = 5432
	`)\s*(?:default *= *)?(?:"([^"\n]*)"|'([^'\n]*)'|(\d+))`)

// maxGuesses is the number of defaults, and of addresses, that are taken from one file.
const maxGuesses = 500

// defaults returns what seem to be variables whose default has a port. DB_PORT comes with DB_HOST, DB_NAME and its login.
func (f textFile) defaults() (all []guess) {
	var found Project
	for _, m := range withDefault().FindAllStringSubmatch(f.content, maxGuesses) {
		name := strings.ToUpper(m[1] + m[2])
		found.settings = append(found.settings, setting{name: name, key: name, value: m[3] + m[4] + m[5], source: f.path})
	}
	for _, s := range found.settings.winners() {
		first, _, _ := strings.Cut(s.value, ",")
		if at, ok := realdata.Locate(first); ok {
			all = append(all, guess{at.Port, settings{s}})
		} else if prefix, isPort := strings.CutSuffix(s.name, "PORT"); isPort {
			parts := found.partsOf(prefix)
			all = append(all, guess{s.value, settings{s, parts.host, parts.name, parts.user, parts.password}.winners()})
		}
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
	return login().MatchString(f.content) || slices.ContainsFunc(plainWord().FindAllString(f.content, -1), func(word string) bool {
		return text.IsSecretName(strings.ToUpper(word)) || text.IsSecretField(word, "") || text.IsToken(word)
	})
}

// namerOf returns the option or the variable that has the path of a config file, or the zero value.
func (p *Project) namerOf(path string) setting {
	for _, s := range p.settings.winners() {
		// A copy of the script itself would not follow a fix.
		isScript := s.key == anArgument && !configExtension().MatchString(path)
		if filepath.Clean(s.value) == path && !isScript {
			return s
		}
	}
	return setting{}
}

var configExtension = text.Regexp(`\.(?:ya?ml|toml|json|ini|conf|cfg|properties|xml|env)$`)

// guessesIn returns all that a file offers. brokerPort is one at which a broker was refused, or "".
func (p *Project) guessesIn(f textFile, brokerPort string) []guess {
	all := f.defaults()
	if p.namerOf(f.path).name == "" || f.mayHaveSecret() || placeholder().MatchString(f.content) {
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

// namesService reports whether a guess has a database or a broker at a host of the compose file.
func (p *Project) namesService(g guess) bool {
	alone := Project{settings: g.settings}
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
		p.setVariable(p.namerOf(s.source).name, "{dir}/"+name, "that template, with the addresses of each run")
	}
	p.templates[name] = strings.ReplaceAll(p.templates[name], cmp.Or(s.written, s.value), value)
}

func portOf(r confine.Refusal) string { return fmt.Sprint(r.To.Address.Port()) }
