package project

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the settings of the ports at which the program listens, so that each run can get its own.

var listenAddress = text.Regexp(`^((?:0\.0\.0\.0|\[::\])?:)\d{2,5}$`)

// findPorts gives each run its own port where a setting has a port without a host, or with one that only a server can have.
func (p *Project) findPorts() {
	for _, s := range p.unused() {
		prefix, isPort := strings.CutSuffix(s.name, "PORT")
		port, err := strconv.ParseUint(s.value, 10, 16)
		host := p.partsOf(prefix).host.value
		switch m := listenAddress().FindStringSubmatch(s.value); {
		case s.source == inEnvironment && s.name != "PORT", s.service != "":
		case m != nil:
			p.setPort(s, m[1])
		case isPort && err == nil && port > 0 && (host == "" || host == "0.0.0.0") && realdata.SchemeOf(prefix, s.value) == "" && !brokerName().MatchString(s.name):
			p.setPort(s, "")
		}
	}
	if i := slices.IndexFunc(p.settings.all, func(s setting) bool { return s.isProperty }); i >= 0 && !p.isUsed["SERVER_PORT"] {
		p.setPort(setting{name: "SERVER_PORT"}, "") // Spring's default is 8080
	}
}

func (p *Project) setPort(s setting, before string) {
	p.ports++
	name := "web"
	if p.ports > 1 {
		name += strconv.Itoa(p.ports)
	}
	p.setVariable(s.name, before+"{port:"+name+"}", "a free port, because runs are parallel")
}

// cutPort splits a value such as 8080 or localhost:8080 before its port. The port is "" for a URL.
func cutPort(value string) (before, port string) {
	if strings.Contains(value, "/") {
		return "", ""
	}
	at := strings.LastIndexByte(value, ':') + 1
	return value[:at], value[at:]
}

func newPortsOf(start *sweep.Start) (ports []string) {
	for _, port := range start.NewPorts {
		ports = append(ports, strconv.Itoa(int(port)))
	}
	return ports
}

func (all settings) withPort(port string) settings {
	return lists.Filter(all, func(s setting) bool {
		_, own := cutPort(s.value)
		return own == port
	})
}

func isOfProject(s setting) bool { return s.source != inEnvironment }

// learnPorts finds the project's settings of the ports at which the program has listened.
func (p *Project) learnPorts(start *sweep.Start) {
	for _, port := range newPortsOf(start) {
		for _, s := range lists.Filter(p.unused().withPort(port), isOfProject) {
			before, _ := cutPort(s.value)
			p.setPort(s, before)
		}
	}
	p.opensPort = start.Listens > 0
	if start.Listens > p.ports && p.Program.Listen+p.Program.Signal == "" { // with listen, nothing runs at the same time
		p.choose("parallel", "1", "the program listens at a port that no setting names; give it one with env: PORT={port:web}, and remove this")
		p.choose("instances", "1", "a second instance would need that port, too")
	}
}

// dropWrongPorts removes the guesses of guessPorts that a start has not confirmed, and reports whether there were any. s may be nil.
func (p *Project) dropWrongPorts(s *sweep.Start, next *learned) bool {
	isConfirmed := func(g guess) bool { return s != nil && p.Obstacles == nil && !slices.Contains(newPortsOf(s), g.port) }
	next.ownPorts = lists.Filter(next.ownPorts, isConfirmed)
	return len(next.ownPorts) < len(p.learned.ownPorts)
}

// guessPorts chooses a variable for each port that the program has opened, and that no setting of the project has. It reports whether
// there is any. The next start shows whether the port follows the variable: TIMEOUT_MS may be 5000, too.
func (p *Project) guessPorts(s *sweep.Start, files textFiles, next *learned) (isNew bool) {
	if s == nil || p.Obstacles != nil {
		return false
	}
	if s.Listens <= p.ports {
		return false
	}
	for _, port := range newPortsOf(s) {
		candidates := p.unused().withPort(port)
		if slices.ContainsFunc(candidates, isOfProject) {
			continue // learnPorts takes it
		}
		for f := range files {
			candidates = append(candidates, f.variablesFor(port)...)
		}
		for _, variable := range candidates {
			g := guess{port: port, settings: settings{variable}}
			if !p.isUsed[variable.name] && !slices.Contains(next.tried, g.id()) {
				next.ownPorts, next.tried, isNew = append(next.ownPorts, g), append(next.tried, g.id()), true
				break
			}
		}
	}
	return isNew
}

// variableName matches PORT, and a name such as HTTP_ADDR.
var variableName = text.Regexp(`\b(?:PORT|[A-Z][A-Z\d]*(?:_[A-Z\d]+)+)\b`)

// maxDistance is the number of bytes that may be between the name of a variable and its default.
const maxDistance = 200

// variablesFor returns the variables whose default may be a port, the likely ones first.
func (f textFile) variablesFor(port string) settings {
	if !strings.Contains(f.content, port) {
		return nil // the patterns are slow
	}
	all := f.variablesWithDefaults().withPort(port)
	// A default may also follow in a later line, as in Go: addr := os.Getenv("HTTP_ADDR"); if addr == "" { addr = ":8080" }.
	quoted := regexp.MustCompile(`["']((?:[\w.\[\]:]*:)?` + port + `)["']`)
	for _, at := range quoted.FindAllStringSubmatchIndex(f.content, maxGuesses) {
		if names := variableName().FindAllString(f.content[max(0, at[0]-maxDistance):at[0]], -1); names != nil {
			name := names[len(names)-1]
			all = append(all, setting{name: name, key: name, value: f.content[at[2]:at[3]], source: f.path})
		}
	}
	return all
}
