package project

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/ports"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file decides whether a database of the shell is the program's. A copy runs CREATE DATABASE on its server,
// and a shell may have the tunnel to production, or the database of another project.

// A shellDatabase is a server that only the shell names. It gets no copy until the program tries to reach it.
type shellDatabase struct {
	variable string
	movedTo  func(port string) []string // returns the variables, as NAME=VALUE, with a port of loopback in place of the server
}

// belongsToProgram reports whether more than its presence in the shell ties a setting to the program.
func (p *Project) belongsToProgram(s setting) bool {
	if s.source != inEnvironment {
		return s.name != ""
	}
	if s.service != "" {
		return true // its host is a service of the compose file
	}
	if slices.Contains(p.learned.reached, s.name) {
		return true
	}
	// The shell overrides a setting of the project, or fills in one such as url: ${DB_URL}.
	isOfProject := func(other setting) bool {
		isSameURL := other.value == s.value && strings.Contains(s.value, "://")
		return other.source != inEnvironment && (other.name == s.name || isSameURL)
	}
	if slices.ContainsFunc(p.settings.all, isOfProject) {
		return true
	}
	return slices.Contains(word().FindAllString(strings.Join(p.options.Command, " "), -1), s.name) || p.isReadInCode(s.name)
}

var (
	word = text.Regexp(`\w+`)
	// readsVariable matches getenv("NAME"), ENV['NAME'], process.env.NAME, the tag env:"NAME", and ${NAME} in a string or in YAML.
	readsVariable = text.Regexp(`(?i:env\w*(?:\.get|::var)?(?:\s*[(\[]\s*["']|:"|\.))(\w+)|: *["']?\$\{(\w+)`)
)

// isReadInCode reports whether a file of the project reads a variable. A pool may connect only for the first record, so no start shows that.
// The name alone is not enough: a script for backups, a log or .envrc may have it.
func (p *Project) isReadInCode(name string) bool {
	for f := range p.files {
		if !strings.Contains(f.content, name) {
			continue
		}
		if slices.ContainsFunc(readsVariable().FindAllStringSubmatch(f.content, -1), func(m []string) bool { return cmp.Or(m[1], m[2]) == name }) {
			return true
		}
	}
	return false
}

// leaveAlone gives a database of the shell no copy.
func (p *Project) leaveAlone(s setting, movedTo func(port string) []string) {
	p.shellDatabases = append(p.shellDatabases, shellDatabase{s.name, movedTo})
	sentence := fmt.Sprintf("%s names a database, but nothing shows that the program uses it, so the runs get no copy. If it does, add the line %s= to %s",
		s, s.name, p.envFile)
	if !p.Program.Confine {
		sentence += ". Otherwise unset that variable"
	}
	p.keepOut(sentence + ", and begin again:\n" + p.options.again())
}

// leaveURLAlone is leaveAlone for a variable with a URL.
func (p *Project) leaveURLAlone(s setting) {
	p.leaveAlone(s, func(port string) []string {
		return []string{s.name + "=" + address.Split(address.FromKeywords(s.value)).At(loopback, port).String()}
	})
}

// leavePartsAlone is leaveAlone for variables such as PGHOST and PGPORT.
func (p *Project) leavePartsAlone(all parts) {
	p.leaveAlone(cmp.Or(all.host, all.port), func(port string) []string {
		if _, _, err := net.SplitHostPort(all.host.value); err == nil {
			return []string{all.host.name + "=" + net.JoinHostPort(loopback, port)}
		}
		return []string{cmp.Or(all.host.name, all.prefix+"HOST") + "=" + loopback, cmp.Or(all.port.name, all.prefix+"PORT") + "=" + port}
	})
}

const loopback = "127.0.0.1"

// decoys has the variable of a shellDatabase by the free port to which it points during one start.
// Two databases may be on one server, so a refusal at the real port would not say which variable the program has read.
type decoys map[int]string

// takeDecoys returns a decoy for each database of the shell, and the variables that lead there.
func (p *Project) takeDecoys() (all decoys, env []string, err error) {
	all = decoys{}
	for _, db := range p.shellDatabases {
		port, err := ports.Take()
		if err != nil {
			return all, nil, err
		}
		all[port], env = db.variable, append(env, db.movedTo(strconv.Itoa(port))...)
	}
	return all, env, nil
}

func (all decoys) release() {
	for port := range all {
		ports.Release(port)
	}
}

// reachedIn returns the variables whose decoys the program has tried to reach.
func (all decoys) reachedIn(refused []confine.Refusal) (variables []string) {
	for _, r := range refused {
		if variable := all[int(r.To.Address.Port())]; variable != "" && r.To.Address.Addr().IsLoopback() {
			variables = append(variables, variable)
		}
	}
	return variables
}
